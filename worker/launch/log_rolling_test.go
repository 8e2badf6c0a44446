package launch

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestLogRollingOfAnApplication(t *testing.T) {
	cfg := &Config{Logs: config.LogRolling{MaxSize: 1 << 20, MaxRetainedFiles: 7}}
	driver, executor := &preparation{cfg: cfg, driver: &driverInput{}}, &preparation{cfg: cfg}
	driver.command.Set(logRollingPrefix+"strategy", "size")
	driver.command.Set(logRollingPrefix+"maxSize", "200000")
	want := config.LogRolling{Strategy: config.RollBySize, MaxSize: 200000, MaxRetainedFiles: 7}
	for _, p := range []*preparation{driver, executor} {
		if err := chooseLogRolling(p); err != nil || p.logs == nil || *p.logs != want {
			t.Fatalf("rotation = %+v, %v; want %+v", p.logs, err, want)
		}
		executor.command.SetEnv(logRollingVariable, driver.command.Get("spark.executorEnv."+logRollingVariable))
	}
	for setting, want := range map[string]string{
		"strategy=weekly": "'weekly' in", "maxsize=1": "unknown setting", "maxSize=1m": "strategy is not set",
	} {
		p := &preparation{cfg: cfg}
		p.command.SetEnv(logRollingVariable, setting)
		if err := chooseLogRolling(p); err != nil || !strings.Contains(p.notice, want) {
			t.Errorf("%s: notice = %q, %v; want %q", setting, p.notice, err, want)
		}
	}
}

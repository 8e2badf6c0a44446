package launch

import (
	"fmt"
	"maps"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
)

const (
	logRollingPrefix = "spark.executor.logs.rolling."
	// logRollingVariable has an executor's settings without that prefix: "strategy=size,maxSize=1000000". Spark does
	// not send the properties themselves to the master.
	logRollingVariable = "FIRESTEEL_LOG_ROLLING"
)

// chooseLogRolling applies an application's log rotation over the worker's, and passes that of a driver on to
// its executors. Invalid settings do not fail the launch, because stock Spark ignores them.
func chooseLogRolling(p *preparation) error {
	own := p.logRollingProperties()
	if len(own) == 0 {
		return nil
	}
	rolling, err := p.cfg.Logs.Override(own)
	if err != nil {
		p.notice += fmt.Sprintf("Ignoring the application's %s* settings: %v.\n\n", logRollingPrefix, err)
		return nil
	}
	if rolling.Strategy == config.RollNever {
		p.notice += "Logs are not rolled, because " + logRollingPrefix + "strategy is not set.\n\n"
	}
	p.logs = &rolling
	if key := "spark.executorEnv." + logRollingVariable; p.driver != nil && p.command.Get(key) == "" {
		var items []string
		for _, name := range slices.Sorted(maps.Keys(own)) {
			items = append(items, strings.TrimPrefix(name, logRollingPrefix)+"="+own[name])
		}
		p.command.Set(key, strings.Join(items, ","))
	}
	return nil
}

func (p *preparation) logRollingProperties() map[string]string {
	own := map[string]string{}
	for _, item := range config.SplitList(p.command.Environment[logRollingVariable]) {
		name, value, _ := strings.Cut(item, "=")
		own[logRollingPrefix+name] = value
	}
	for key, value := range p.command.Properties() {
		if strings.HasPrefix(key, logRollingPrefix) {
			own[key] = value
		}
	}
	return own
}

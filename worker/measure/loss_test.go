package measure

import (
	"fmt"
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/lib/taskthread"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestLossOfAnExecutor(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		word    string
		threads taskthread.Reading
		want    clusterpb.ExecutorLoss
	}{
		{word: "none", want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE},
		{word: "barrier", want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_BARRIER},
		{word: "blocks", want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_BLOCKS},
		{word: "fixed", want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_FIXED_BLOCKS},
		{word: "stranded", want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_STRANDED_BLOCKS},
		{word: "", want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_UNSPECIFIED},
		{word: "blocks", threads: taskthread.Reading{Native: true}, want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_NONE},
		{threads: taskthread.Reading{Native: true, Once: true}, want: clusterpb.ExecutorLoss_EXECUTOR_LOSS_COMMAND},
	} {
		m := &Meter{cfg: Config{WorkDir: t.TempDir()}}
		dir := filepath.Join(m.cfg.WorkDir, "app", "3")
		if err := os.MkdirAll(dir, 0o700); err != nil {
			t.Fatal(err)
		}
		line := fmt.Appendf(nil, "%-15s\n", test.word)
		if err := os.WriteFile(filepath.Join(dir, serverjar.LossFile), line, 0o600); err != nil {
			t.Fatal(err)
		}
		if got := m.lossOf(Process{AppID: "app", ExecutorID: 3}, test.threads); got != test.want {
			t.Errorf("%q with the threads %+v: loss = %v, want %v", test.word, test.threads, got, test.want)
		}
	}
}

package atomicfile

import (
	"errors"
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestWriteSurvivesPowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	for _, text := range []string{"created", "replaced"} {
		scope.Must(t, Write(disk.Path("f"), []byte(text), 0o640))
		disk.Cut()
		disk.Holds("f", text)
		if info, err := os.Stat(disk.Path("f")); err == nil && info.Mode() != 0o640 {
			t.Errorf("mode = %v, want 0640", info.Mode())
		}
	}
	scope.Must(t, Remove(disk.Path("f")))
	disk.Cut()
	disk.Lacks("f")
	scope.Must(t, errors.Join(Remove(disk.Path("f")), Remove(disk.Path("missing/f"))))
}

func TestPowerLossLeavesNoPartialFile(t *testing.T) {
	t.Parallel()
	powerloss.AtEachSync(t, func(disk *powerloss.Disk) (func() error, func()) {
		path, content := disk.Path("f"), strings.Repeat("new", 10_000)
		disk.Prepare(func() error { return os.WriteFile(path, []byte("old"), 0o600) })
		return func() error { return Write(path, []byte(content), 0o600) }, func() {
			if got, _ := os.ReadFile(path); string(got) != "old" {
				disk.Holds("f", content)
			}
		}
	})
}

func TestDirectoriesSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	for _, dir := range []string{"a/b/c", "existing"} {
		scope.Must(t, os.Mkdir(disk.Path("existing"), 0o700))
		scope.Must(t, errors.Join(MkdirAll(disk.Path(dir)+"/", 0o700), Write(disk.Path(dir+"/f"), []byte(dir), 0o600)))
		disk.Cut()
		disk.Holds(dir+"/f", dir)
		disk.Prepare(func() error { return os.RemoveAll(disk.Path("existing")) })
	}
}

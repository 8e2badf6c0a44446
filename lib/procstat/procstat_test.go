package procstat

import (
	"os"
	"slices"
	"testing"
)

func TestReadFindsThisProcess(t *testing.T) {
	t.Parallel()
	s, err := Read(os.Getpid())
	if err != nil || s.PID != os.Getpid() || s.Parent != os.Getppid() || s.Resident < 1<<20 || s.Start == 0 {
		t.Errorf("got %+v, %v", s, err)
	}
	if !slices.ContainsFunc(All(), func(o Stat) bool { return o.PID == s.PID && o.Start == s.Start }) {
		t.Error("All does not list this process")
	}
}

func TestAlive(t *testing.T) {
	t.Parallel()
	const noProcess = 1 << 30 // above the kernel's limit for process ids
	if !Alive(os.Getpid()) || Alive(noProcess) {
		t.Errorf("this process: %t, no process: %t", Alive(os.Getpid()), Alive(noProcess))
	}
}

package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// growingJava is a java that allocates $FIRST MiB, and then as many MiB as it reads from the pipe $MORE. It
// opens the pipe when it has finished allocating.
const growingJava = `exec perl -e 'my @all; sub take { push @all, chr($_ % 100) x (1 << 20) for 1 .. $_[0] }
	take $ENV{FIRST}; while (open my $f, "<", $ENV{MORE}) { my $mib = <$f>; close $f; take $mib }'`

// memoryUser returns the environment for growingJava, and a function that allocates more.
func memoryUser(t *testing.T, firstMiB int) (env map[string]string, more func(mib int)) {
	pipe := filepath.Join(t.TempDir(), "more")
	if err := syscall.Mkfifo(pipe, 0o600); err != nil {
		t.Fatal(err)
	}
	return map[string]string{"FIRST": fmt.Sprint(firstMiB), "MORE": pipe}, func(mib int) {
		if err := os.WriteFile(pipe, fmt.Append(nil, mib), 0); err != nil {
			t.Fatal(err)
		}
	}
}

// At the limit, the kernel kills the borrowing executor and then the borrowing driver, although the driver has
// borrowed more, and the executor within its request is the largest and the one that allocates.
func TestBorrowersAreKilledFirst(t *testing.T) {
	t.Parallel()
	if testing.Short() {
		t.Skip("long test") // it allocates 2.5 GiB
	}
	limits := limited(t, 2600*config.MiB, config.MemorySize{})
	configure := func(c *Config) {
		lending(t, c)
		c.Memory.Groups, c.Memory.All, c.Memory.Ranker = limits.Groups, limits.All, limits.Ranker
	}
	f := newFixture(t, growingJava, func(c *ExecutorsConfig) { configure(&c.Config) })
	d := newDrivers(t, growingJava, func(c *DriversConfig) { configure(&c.Config) })
	borrower, within, driver := spec(t, 0), spec(t, 1), driverSpec(t)
	var settleBorrower, settleDriver, grow func(int)
	borrower.Command.Environment, settleBorrower = memoryUser(t, 750)
	driver.Command.Environment, settleDriver = memoryUser(t, 850)
	within.Command.Environment, grow = memoryUser(t, 0)
	within.MemoryMiB = 2100
	f.Start(borrower)
	f.expect(t, fsm.ExecutorRunning)
	settleBorrower(0)
	d.Start(driver)
	d.expect(fsm.DriverRunning)
	settleDriver(0)
	f.Start(within)
	f.expect(t, fsm.ExecutorRunning)
	if above := f.Running()[0].BorrowsAbove; above != (64+384+16)*config.MiB {
		t.Errorf("a loan begins at %d MiB", above/config.MiB)
	}
	if above := f.Running()[0].HeapBorrowsAbove; above != (64+16)*config.MiB {
		t.Errorf("a loan begins at a heap of %d MiB", above/config.MiB)
	}
	awaitScore(t, d.Running()[0].PID, 610) // it is ranked after the executor

	grow(1200)
	if r := f.expect(t, fsm.ExecutorExited); r.ExecID != 0 || !strings.Contains(r.Message, "while it was borrowing") ||
		!strings.Contains(r.Message, "raise spark.executor.memory") {
		t.Errorf("first kill: %+v", r)
	}
	settleDriver(0)
	grow(800)
	if r := d.expect(fsm.DriverFailed); !strings.Contains(r.Message, "raise spark.driver.memory") {
		t.Errorf("second kill: %+v", r)
	}
	grow(0)
	if running := f.Running(); len(running) != 1 {
		t.Errorf("running: %+v", running)
	}
}

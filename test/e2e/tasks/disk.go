package tasks

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// SmallDisk is a secured cluster with default settings, the users ana and ben, and one worker whose work and
// scratch space share a file system of 1 GiB in memory. It needs root.
type SmallDisk struct {
	*cluster.Cluster
	Dir string // the mount point

	control string
	tokens  map[string]string // by user; "" is the administrator
}

// ErrNoMount means that this process cannot mount a file system.
var ErrNoMount = errors.New("no small disk can be mounted")

// WithSmallDisk calls f with a running SmallDisk. binary and control are clusterd and clusterctl.
func WithSmallDisk(ctx context.Context, run *proc.Run, binary, control string, f func(*SmallDisk) error) (err error) {
	d := &SmallDisk{Dir: filepath.Join(run.Dir, "work"), control: control}
	if err := errors.Join(os.Chmod(run.Dir, 0o755), os.Mkdir(d.Dir, 0o755)); err != nil {
		return err
	}
	if err := syscall.Mount("tmpfs", d.Dir, "tmpfs", 0, "size=1g,mode=755"); err != nil {
		return fmt.Errorf("%w: %w", ErrNoMount, err)
	}
	defer func() {
		run.Sweep()
		err = errors.Join(err, syscall.Unmount(d.Dir, syscall.MNT_DETACH))
	}()
	if d.Cluster, err = cluster.New(cluster.Config{Binary: binary, Run: run, Secure: true, Masters: 1, Workers: 1,
		Cores: 4, Memory: 8192,
		Env: []string{"TMPDIR=", "SPARK_LOCAL_DIRS=" + filepath.Join(d.Dir, "local"),
			"XDG_DATA_HOME=" + filepath.Join(d.Dir, "share")}}); err != nil {
		return err
	}
	if err := d.Start(); err != nil {
		return err
	}
	if _, err := d.WaitWhole(ctx); err != nil {
		return err
	}
	d.tokens = map[string]string{"": d.Secrets.Admin}
	for _, name := range []string{"ana", "ben"} {
		var added struct{ Login struct{ Token string } }
		out, err := d.Command(ctx, "", "users", "add", name, "-o", "json").Output()
		if err := errors.Join(err, json.Unmarshal(out, &added)); err != nil {
			return fmt.Errorf("add user %s: %w", name, err)
		}
		d.tokens[name] = added.Login.Token
	}
	return f(d)
}

// Command returns clusterctl with the token of a user, or of the administrator for "".
func (d *SmallDisk) Command(ctx context.Context, user string, args ...string) *exec.Cmd {
	cmd := exec.CommandContext(ctx, d.control, args...)
	cmd.Env, cmd.WaitDelay = append(Env(d.Cluster, d.Masters[0]), "FIRESTEEL_TOKEN="+d.tokens[user]), time.Second
	return cmd
}

// Await repeats a command of the administrator until it prints a text, and returns its output.
func (d *SmallDisk) Await(ctx context.Context, text string, args ...string) (out string, err error) {
	err = client.Poll(ctx, text, func(ctx context.Context) error {
		printed, _ := d.Command(ctx, "", args...).CombinedOutput() // doctor fails if it finds a problem
		if out = string(printed); !strings.Contains(out, text) {
			return fmt.Errorf("clusterctl %s prints: %s", strings.Join(args, " "), out)
		}
		return nil
	})
	return out, err
}

// Filled is the outcome of SmallDisk.Fill.
type Filled struct {
	// Recovery is the time from the start of the job that fills the disk until a new task of the victim has run.
	Recovery time.Duration
	// LostTasks is how many of the victim's tasks failed or ran again.
	LostTasks int
	LeastFree int64  // bytes, sampled every millisecond
	Told      string // what the owner of the job saw
}

// victimTask stores a file, keeps writing until the signal file exists, and fails if a write fails or the
// first file has changed. Each attempt appends a line to the file of starts.
const victimTask = `set -e; seq 100000 >kept; echo >>"$SIGNALS/starts"
until [ -e "$SIGNALS/end" ]; do seq 10000 >step; sleep 0.02; done; seq 100000 | cmp - kept; echo intact`

// Fill has ben run a script that fills the disk, while two tasks of ana are writing to it.
func (d *SmallDisk) Fill(ctx context.Context, script string) (f Filled, err error) {
	const tasks = 2
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	signals, err := os.MkdirTemp(d.Run.Dir, "signals")
	if err := errors.Join(err, os.Chmod(signals, 0o777)); err != nil {
		return f, err
	}
	starts := func() int { text, _ := os.ReadFile(filepath.Join(signals, "starts")); return len(text) }
	var results strings.Builder
	victim := d.Command(ctx, "ana", "run", "-q", "--each", fmt.Sprint("1..", tasks), "--env", "SIGNALS="+signals,
		"--shell", "--", "true {}; "+victimTask)
	victim.Stdout, victim.Stderr = &results, &results
	if err := victim.Start(); err != nil {
		return f, err
	}
	if err := client.Poll(ctx, "the victim's tasks", func(context.Context) error {
		if n := starts(); n < tasks {
			return fmt.Errorf("%d have started", n)
		}
		return nil
	}); err != nil {
		return f, errors.Join(err, victim.Wait(), errors.New(results.String()))
	}
	began, leastFree := time.Now(), d.watchFreeSpace()
	told, _ := d.Command(ctx, "ben", "run", "-q", "--shell", "--", script).CombinedOutput()
	f.Told, f.LeastFree = strings.TrimSpace(string(told)), leastFree()
	if out, err := d.Command(ctx, "ana", "run", "-q", "--", "true").CombinedOutput(); err != nil {
		return f, fmt.Errorf("run a task after %q: %w: %s", f.Told, err, out)
	}
	f.Recovery = time.Since(began)
	if err := os.WriteFile(filepath.Join(signals, "end"), nil, 0o644); err != nil {
		return f, err
	}
	_ = victim.Wait() // a failure shows as lost tasks
	f.LostTasks = starts() - strings.Count(results.String(), "intact")
	return f, ctx.Err()
}

// watchFreeSpace returns a function that ends the sampling and returns the least free space.
func (d *SmallDisk) watchFreeSpace() func() int64 {
	least := make(chan int64)
	go func() {
		ticker := time.NewTicker(time.Millisecond)
		defer ticker.Stop()
		for free := int64(1 << 62); ; {
			select {
			case least <- free:
				return
			case <-ticker.C:
				if space, err := diskspace.Of(d.Dir); err == nil {
					free = min(free, space.Free)
				}
			}
		}
	}()
	return func() int64 { return <-least }
}

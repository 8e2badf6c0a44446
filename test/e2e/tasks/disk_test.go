package tasks

import (
	"context"
	"errors"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/proc"
)

type diskTest struct {
	*testing.T
	*SmallDisk
	ctx context.Context
}

func TestUserFillsTheWorkersDisk(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	ctx, cancel := context.WithTimeout(t.Context(), 6*time.Minute)
	defer cancel()
	run, err := proc.NewRun("")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if t.Failed() {
			t.Log("logs are in", run.Dir)
		} else {
			_ = os.RemoveAll(run.Dir)
		}
	})
	run.FailOnCrash(t)
	err = WithSmallDisk(ctx, run, filepath.Join(bin, "clusterd"), filepath.Join(bin, "clusterctl"),
		func(small *SmallDisk) error {
			d := &diskTest{t, small, ctx}
			d.victimLosesNothing()
			d.detachedJobIsNotRelaunched()
			d.otherFilesStopNothing()
			d.ownerFreesTheStorage()
			if events := d.await("WORKER_DISK_FREED", "events"); strings.Contains(events, "QUARANTINED") {
				t.Errorf("the worker was quarantined: %s", events)
			}
			return nil
		})
	if errors.Is(err, ErrNoMount) {
		t.Skip(err)
	} else if err != nil {
		t.Fatal(err)
	}
}

func (d *diskTest) await(text string, args ...string) string {
	d.Helper()
	out, err := d.Await(d.ctx, text, args...)
	if err != nil {
		d.Fatal(err)
	}
	return out
}

func (d *diskTest) detach(user, script string) (id string) {
	d.Helper()
	out, err := d.Command(d.ctx, user, "run", "-q", "--detach", "--shell", "--", script).CombinedOutput()
	if id = regexp.MustCompile(`driver-[-\d]+`).FindString(string(out)); err != nil || id == "" {
		d.Fatalf("%v: %s", err, out)
	}
	return id
}

// fill writes to file 3 until the disk is full. The last part is slow enough for a busy test machine.
const fill = `head -c 780M /dev/zero >&3
	for i in $(seq 62); do head -c 4M /dev/zero >&3; sleep 0.05; done; sleep 60`

func (d *diskTest) victimLosesNothing() {
	for _, open := range []string{`exec 3>"$TMPDIR/big"; `, `exec 3>big; rm big; `} {
		f, err := d.Fill(d.ctx, open+fill)
		d.Logf("%s%+v", open, f)
		if err != nil || f.LostTasks != 0 || f.Recovery > 30*time.Second || f.LeastFree == 0 ||
			!strings.Contains(f.Told, "disk almost full: ") {
			d.Fatalf("%s%+v, %v", open, f, err)
		}
	}
}

func (d *diskTest) detachedJobIsNotRelaunched() {
	id := d.detach("ben", `exec 3>big; rm big; `+fill)
	shown := d.await("KILLED", "driver", "show", id)
	if !strings.Contains(shown, "disk almost full: stopped as the largest consumer on worker w1") {
		d.Errorf("the job does not show the reason: %s", shown)
	}
}

// otherFilesStopNothing: if files of no application fill the disk, running work continues and new work waits.
func (d *diskTest) otherFilesStopNothing() {
	end := filepath.Join(d.Cluster.Run.Dir, "end")
	running := d.detach("ana", `head -c 5M /dev/zero >data; until [ -e `+end+` ]; do sleep 0.1; done`)
	apps := d.await("RUNNING", "app", "list")
	app := regexp.MustCompile(`(app-[-\d]+).*RUNNING`).FindStringSubmatch(apps)[1]
	d.await("Disk        5", "app", "show", app)

	filler, err := os.Create(filepath.Join(d.Dir, "filler"))
	if err == nil {
		err = errors.Join(syscall.Fallocate(int(filler.Fd()), 0, 0, 985<<20), filler.Close())
	}
	if err != nil {
		d.Fatal(err)
	}
	d.await("ALIVE (disk full)", "worker", "list")
	waiting := d.detach("ben", "true")
	d.await("insufficient disk space on 1 suitable worker; worker w1: work directory", "explain", waiting)
	d.await("the largest consumer is "+app, "doctor")
	if err := errors.Join(os.Remove(filler.Name()), os.WriteFile(end, nil, 0o644)); err != nil {
		d.Fatal(err)
	}
	d.await("FINISHED", "driver", "show", waiting)
	d.await("FINISHED", "driver", "show", running)
}

// ownerFreesTheStorage: if saved files fill the disk, doctor names their directory, and a member can delete them.
func (d *diskTest) ownerFreesTheStorage() {
	d.await("ben", "users", "update", "ben", "--add-group", "team")
	ben := func(args ...string) string {
		d.Helper()
		out, err := d.Command(d.ctx, "ben", args...).Output()
		if err != nil {
			d.Fatalf("%v: %v", args, err)
		}
		return strings.TrimSpace(string(out))
	}
	team := ben("run", "-q", "--", "printenv", "FIRESTEEL_STORAGE_DIR") + "/groups/team"
	if err := os.WriteFile(team+"/table", make([]byte, 1<<30), 0o660); !errors.Is(err, syscall.ENOSPC) {
		d.Fatalf("the disk is not full: %v", err)
	}
	d.await("ALIVE (disk full)", "worker", "list")
	d.await("the largest consumer is "+team+" with", "doctor", "--no-canary")
	ben("storage", "remove", "groups/team/table")
	ben("run", "-q", "--", "true")
}

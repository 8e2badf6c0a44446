package diskguard

import (
	"errors"
	"os"
	"os/exec"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/sandbox/usertmp"
)

// addUser lists running drivers that share a directory, in which an earlier one has left 20 MiB.
func (h *host) addUser(ids ...string) (tmp string) {
	dir, err := usertmp.Open([]string{h.scratch}, nil)
	must(h.t, err)
	write(h.t, dir.Tmp()+"/earlier/part", 20*mib)
	if _, known := creationTime(dir.Tmp()); !known {
		h.t.Skip("this kernel's tmpfs has no creation times")
	}
	for _, id := range ids {
		h.add(id).Temporary = dir
	}
	h.listed = append(h.listed, Consumer{Temporary: dir})
	h.measureAll()
	h.awaitFileClock()
	return dir.Tmp()
}

// awaitFileClock returns when new files are younger than the guard's last step.
func (h *host) awaitFileClock() {
	for now, at := time.Now(), (time.Time{}); !at.After(now); {
		write(h.t, h.work+"/clock", 0)
		at, _ = creationTime(h.work + "/clock")
		must(h.t, os.Remove(h.work+"/clock"))
	}
}

// startWriter returns the PID of a process that has run a command, and keeps running.
func startWriter(t *testing.T, dir, command string) int {
	writer := exec.CommandContext(t.Context(), "sh", "-c", command+"; echo; exec sleep 600")
	writer.Dir, writer.SysProcAttr = dir, &syscall.SysProcAttr{Setsid: true}
	written, err := writer.StdoutPipe()
	must(t, errors.Join(err, writer.Start()))
	_, err = written.Read(make([]byte, 1))
	must(t, err)
	return writer.Process.Pid
}

func wantFiles(t *testing.T, dir string, want map[string]bool) {
	t.Helper()
	for name, want := range want {
		if exists(dir+"/"+name) != want {
			t.Errorf("%s exists: %t", name, !want)
		}
	}
}

func TestLimitCountsOnlyOwnTemporaryFiles(t *testing.T) {
	h := newHost(t, config.Disk{AppLimit: 10 * mib})
	tmp := h.addUser("d")
	write(t, tmp+"/checkpoint/offsets", 100)
	h.measureAll()
	h.wantStopped("", "")
	if got := h.Largest(h.scratch); !strings.HasPrefix(got, strings.TrimSuffix(tmp, "/tmp")+" with 20") {
		t.Errorf("the largest consumer is %q", got)
	}
	write(t, tmp+"/big/part", 11*mib)
	h.measureAll()
	h.wantStopped("d", "disk limit exceeded: stopped with 11")
	wantFiles(t, tmp, map[string]bool{"earlier/part": true, "checkpoint/offsets": true, "big": false})
}

func TestStopsOnlyTheWriterOfATemporaryFile(t *testing.T) {
	h := newHost(t, config.Disk{})
	tmp := h.addUser("hog", "sibling")
	write(t, tmp+"/big/part", 77*mib)
	f, err := os.OpenFile(tmp+"/big/part", os.O_WRONLY, 0)
	must(t, err)
	writer := exec.CommandContext(t.Context(), "sleep", "600")
	writer.Stdout, writer.SysProcAttr = f, &syscall.SysProcAttr{Setsid: true}
	must(t, errors.Join(writer.Start(), f.Close()))
	h.listed[0].PIDs = []int{writer.Process.Pid}
	h.settle()
	h.wantStopped("hog", "with 77")
	wantFiles(t, tmp, map[string]bool{"earlier/part": true, "big": false})
}

func TestStopsTheUserIfTheWriterIsUnknown(t *testing.T) {
	for file, remains := range map[string]bool{"big": false, "earlier/more": true} {
		t.Run(file, func(t *testing.T) {
			h := newHost(t, config.Disk{})
			write(t, h.add("neighbor").ScratchDirs[0]+"/data", 18*mib)
			tmp := h.addUser("a", "b")
			write(t, tmp+"/"+file, 58*mib)
			h.settle()
			if len(h.stopped) != 2 || h.stopped["a"] == "" || !strings.Contains(h.stopped["b"], "temporary directory") {
				t.Errorf("stopped %q", h.stopped)
			}
			wantFiles(t, tmp, map[string]bool{"earlier/part": true, file: remains})
		})
	}
}

func TestTemporaryOutputOfACompletedDriverIsRetained(t *testing.T) {
	h := newHost(t, config.Disk{})
	tmp := h.addUser("done", "server")
	write(t, tmp+"/output", 50*mib)
	h.measureAll()
	h.listed[0].Running, h.listed[0].Completed = false, true
	write(t, h.add("shuffle").ScratchDirs[0]+"/data", 26*mib)
	h.settle()
	h.wantStopped("shuffle", "disk almost full")
	wantFiles(t, tmp, map[string]bool{"output": true})
}

func TestDirectorySharedWithACompletedDriverIsRetained(t *testing.T) {
	h := newHost(t, config.Disk{AppLimit: 10 * mib})
	tmp := h.addUser("server")
	write(t, tmp+"/out/server", 100)
	h.measureAll()
	h.add("job").Temporary = h.listed[0].Temporary
	h.measureAll()
	write(t, tmp+"/out/job", 11*mib)
	h.listed[2].Running, h.listed[2].Completed = false, true
	h.measureAll()
	h.wantStopped("", "")
	wantFiles(t, tmp, map[string]bool{"out/job": true})
}

func TestSparesMembersThatHaveWrittenLittle(t *testing.T) {
	h := newHost(t, config.Disk{})
	tmp := h.addUser("hog", "sibling")
	h.listed[0].PIDs = []int{startWriter(t, tmp, "head -c 77M /dev/zero >big")}
	h.settle()
	h.wantStopped("hog", "temporary directory")
}

func TestStopDeletesNothingOfSparedMembers(t *testing.T) {
	h := newHost(t, config.Disk{})
	write(t, h.add("neighbor").ScratchDirs[0]+"/data", 18*mib)
	tmp := h.addUser("hog", "sibling")
	write(t, tmp+"/position", 100)
	h.listed[1].PIDs = []int{startWriter(t, tmp, "head -c 58M /dev/zero >earlier/more")}
	h.settle()
	h.wantStopped("hog", "temporary directory")
	wantFiles(t, tmp, map[string]bool{"position": true})
}

func TestStopRetainsSavedData(t *testing.T) {
	for _, c := range []struct {
		file          string
		size, scratch int
	}{
		{"job/checkpoint/offsets/0", 11 * mib, 0},
		{"job/checkpoint/offsets/0", 97 * mib / 2, 29 * mib},
		{"table/_SUCCESS", 11 * mib, 0},
		{"state.json", 2 * mib, 9 * mib},
	} {
		t.Run(c.file, func(t *testing.T) {
			h := newHost(t, config.Disk{AppLimit: 10 * mib})
			tmp := h.addUser("d")
			write(t, tmp+"/"+c.file, c.size)
			write(t, h.listed[0].ScratchDirs[0]+"/spill", c.scratch)
			h.measureAll()
			h.wantStopped("d", "stopped")
			wantFiles(t, tmp, map[string]bool{c.file: true})
		})
	}
}

func TestMembersShareTheirLimitsForFilesOfAnUnknownWriter(t *testing.T) {
	h := newHost(t, config.Disk{AppLimit: 10 * mib})
	tmp := h.addUser("driver", "executors")
	for _, step := range []struct{ size, stopped int }{{19 * mib, 0}, {21 * mib, 2}} {
		write(t, tmp+"/download", step.size)
		for range 3 {
			h.measureAll()
		}
		if len(h.stopped) != step.stopped {
			t.Fatalf("with %d bytes, stopped %q", step.size, h.stopped)
		}
	}
	if got := h.stopped["driver"]; !strings.HasPrefix(got, "disk limit exceeded: stopped with 21") ||
		!strings.Contains(got, "the limit is 20") {
		t.Errorf("the reason is %q", got)
	}
	wantFiles(t, tmp, map[string]bool{"earlier/part": true, "download": false})
}

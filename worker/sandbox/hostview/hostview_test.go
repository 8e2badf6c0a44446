package hostview

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/worker/sandbox/account"
	"golang.org/x/sys/unix"
)

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

// hostDir returns a new directory in one of the host's shared directories.
func hostDir(t *testing.T, parent string) string {
	t.Helper()
	if err := Check(t.TempDir()); err != nil {
		t.Skip(err)
	}
	dir, err := os.MkdirTemp(parent, "hostview-")
	must(t, err)
	t.Cleanup(func() { os.RemoveAll(dir) })
	must(t, os.Chmod(dir, 0o777))
	return dir
}

func open(t *testing.T, v View, dir string) *os.File {
	t.Helper()
	namespace, err := v.Open(dir)
	must(t, err)
	must(t, (&account.Account{UID: 61001}).Do(func() error { v.MakeDirs(dir); return nil }))
	t.Cleanup(func() { namespace.Close() })
	return namespace
}

// run runs a script in a namespace, as an account without privileges.
func run(t *testing.T, namespace *os.File, script string, args ...string) {
	t.Helper()
	cmd := exec.Command("/bin/sh", append([]string{"-exc", script, "sh"}, args...)...)
	cmd.SysProcAttr = &syscall.SysProcAttr{Credential: &syscall.Credential{Uid: 61001}} // in group 0
	var out strings.Builder
	cmd.Stderr = &out
	if err := OnOwnThread(func() error { return Within(namespace, cmd.Run) }); err != nil {
		t.Errorf("%v:\n%s", err, &out)
	}
}

func TestViewHidesSharedDirectoriesAndProcesses(t *testing.T) {
	for _, parent := range []string{"/tmp", "/var/tmp", "/dev/shm"} {
		hidden, kept, private := hostDir(t, parent), hostDir(t, parent), hostDir(t, parent)
		link := kept + "-link"
		must(t, os.Symlink(hidden, link))
		defer os.Remove(link)
		view := View{Keep: []string{kept + "/work", link, parent + "/hostview-missing", "/usr"},
			Make: []string{hidden + "-made/tmp", kept + "/not-made"}}
		run(t, open(t, view, private), `[ ! -e $1 ]; [ -L $2-link ]; [ ! -e $2-link ]; [ ! -e $2/not-made ]
			echo >$1; echo >$2/output; echo >$1-made/tmp/file
			[ -e /proc/$$/status ]; [ ! -e /proc/$3 ]; [ ! -e /proc/1 ]`, hidden, kept, strconv.Itoa(os.Getpid()))
		if _, err := os.Stat(kept + "/output"); err != nil {
			t.Errorf("a kept directory is not the host's: %v", err)
		}
		onDisk, _ := filepath.Glob(filepath.Join(private, "*", filepath.Base(hidden)))
		if (len(onDisk) == 1) != (parent != "/dev/shm") {
			t.Errorf("the private directory has %q of %s", onDisk, parent)
		}
		run(t, open(t, View{}, t.TempDir()), `[ -z "$(ls -A $1)" ]`, parent)
	}
}

func TestViewsOfOneDirectoryAgree(t *testing.T) {
	warehouse, own, linked, private := hostDir(t, "/tmp"), hostDir(t, "/tmp"), hostDir(t, "/tmp"), t.TempDir()
	run(t, open(t, View{Keep: []string{warehouse}}, private), `echo >$1/table; mkdir $2; echo >$2/file; ln -s /usr $3`,
		warehouse, own, linked)
	run(t, open(t, View{Keep: []string{own, linked}}, private), `[ -e $1/table ]; [ -e $2/file ]; [ -e /usr/bin ]`,
		warehouse, own)
	must(t, os.RemoveAll(warehouse))
	run(t, open(t, View{}, private), `mkdir $1`, warehouse)
}

// The host is a namespace of the test's own, whose mounts are shared as under systemd.
func TestMountsArriveButDoNotLeak(t *testing.T) {
	kept, private := hostDir(t, "/tmp"), t.TempDir()
	var namespace *os.File
	must(t, OnOwnThread(func() error {
		if err := unix.Unshare(unix.CLONE_NEWNS); err != nil {
			return err
		}
		for _, propagation := range []uintptr{unix.MS_PRIVATE, unix.MS_SHARED} {
			if err := mount("", "/", "", propagation|unix.MS_REC, ""); err != nil {
				return err
			}
		}
		if err := mount("/dev/null", "/proc/uptime", "", unix.MS_BIND, ""); err != nil { // as a container masks it
			return err
		}
		host, err := os.Open(ownNamespace)
		if err != nil {
			return err
		}
		defer host.Close()
		before, _ := os.ReadFile("/proc/thread-self/mountinfo")
		if err := (&View{Keep: []string{kept}}).build(private); err != nil {
			return err
		}
		if namespace, err = os.Open(ownNamespace); err != nil {
			return err
		}
		return Within(host, func() error {
			if after, _ := os.ReadFile("/proc/thread-self/mountinfo"); string(after) != string(before) {
				t.Errorf("the host's mounts have changed from\n%s\nto\n%s", before, after)
			}
			if err := mount("tmpfs", kept, "tmpfs", 0, "size=64k"); err != nil {
				return err
			}
			t.Cleanup(func() { namespace.Close() })
			return os.WriteFile(kept+"/later", nil, 0o644)
		})
	}))
	run(t, namespace, `[ -e $1/later ]; [ -c /proc/uptime ]`, kept)
}

func TestCheckNamesMissingCapabilities(t *testing.T) {
	dir := t.TempDir()
	err := OnOwnThread(func() error {
		var none [2]unix.CapUserData
		if err := unix.Capset(&unix.CapUserHeader{Version: unix.LINUX_CAPABILITY_VERSION_3}, &none[0]); err != nil {
			return err
		}
		return Check(dir)
	})
	if err == nil || !strings.Contains(err.Error(), "give it CAP_SYS_ADMIN, CAP_SYS_CHROOT") {
		t.Errorf("got %v", err)
	}
}

func TestHidden(t *testing.T) {
	got := Hidden("/tmp/a/b", "///var/tmp/c/../d", "/tmp", "/tmpfile", "/tmp/../etc", "tmp/e", "/opt")
	if want := []string{"/tmp/a", "/var/tmp/d"}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

func FuzzMountsOnProc(f *testing.F) {
	const table = "1 0 0:1 / /proc rw\n2 1 0:2 / /proc/sys/fs rw\n3 1 0:1 /sys /proc/sys ro\n4 1 0:3 / /proc/sysrq ro\n"
	if got := mountsOnProc(table); !slices.Equal(got, []string{"sys", "sysrq"}) {
		f.Errorf("got %q", got)
	}
	f.Add(table)
	f.Fuzz(func(t *testing.T, table string) {
		for _, name := range mountsOnProc(table) {
			if !strings.Contains(table, "/proc/"+name) {
				t.Errorf("%q is not in the table", name)
			}
		}
	})
}

package launch

import (
	"errors"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestUnusableHomes(t *testing.T) {
	t.Parallel()
	for name, dirs := range map[string][]string{
		"no jars":       {t.TempDir()},
		"no spark-core": {workertest.FakeHome(t)},
		"absent":        {"/nowhere/spark"},
	} {
		_, err := NewSparkHomes(dirs)
		if !errors.Is(err, ErrBadHome) || strings.Contains(err.Error(), "\n") {
			t.Errorf("%s: want one clear line, got %v", name, err)
		}
	}
	if none, err := NewSparkHomes(nil); err != nil {
		t.Errorf("a worker without Spark runs native programs: %v", err)
	} else if _, err := none.ForShuffleService(""); !errors.Is(err, ErrBadHome) {
		t.Errorf("a shuffle service without Spark: %v", err)
	}
	if _, err := NewSparkHomes([]string{"/nowhere/a", "/nowhere/b"}); err == nil ||
		strings.Count(err.Error(), "\n") != 1 {
		t.Errorf("two bad homes want two lines: %v", err)
	}
}

// The home may be in a directory that the worker's user may not enter.
func TestHomeOfAnotherUser(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "theirs")
	if err := os.MkdirAll(filepath.Join(dir, "jars"), 0o700); err != nil {
		t.Fatal(err)
	}
	if os.Geteuid() == 0 {
		runtime.LockOSThread()
		defer runtime.UnlockOSThread()
		if err := syscall.Setfsuid(65534); err != nil {
			t.Fatal(err)
		}
		defer func() {
			if err := syscall.Setfsuid(0); err != nil {
				t.Fatal(err)
			}
		}()
	} else if err := os.Chmod(dir, 0); err != nil {
		t.Fatal(err)
	}
	_, err := inspect(dir)
	if !errors.Is(err, ErrBadHome) || !strings.Contains(err.Error(), "may not read it") {
		t.Errorf("got %v", err)
	}
	if os.Geteuid() != 0 {
		if err := os.Chmod(dir, 0o700); err != nil {
			t.Error(err)
		}
	}
}

func TestPickHome(t *testing.T) {
	t.Parallel()
	h := &SparkHomes{list: []releases.Home{
		{Dir: "/a", Version: "3.5.7", Scala: "2.12", Build: "3.5/2.12"},
		{Dir: "/b", Version: "3.5.9", Scala: "2.12", Build: "3.5/2.12"},
		{Dir: "/c", Version: "4.1.4", Scala: "2.13", Build: "4.1/2.13"},
	}}
	for want, app := range map[string]releases.App{
		"/b": {Build: "3.5/2.12"}, "/a": {Build: "3.5/2.12", Wish: "3.5.7"}, "/c": {Build: "4.1/2.13"},
	} {
		if home, err := h.Pick(app); err != nil || home.Dir != want {
			t.Errorf("%+v: got %s, %v", app, home.Dir, err)
		}
	}
	_, err := h.Pick(releases.App{Build: "4.1/2.13", Wish: "4.0.0"})
	if !errors.Is(err, ErrNoHome) || !strings.Contains(err.Error(), "Spark 4.0.0") ||
		!strings.Contains(err.Error(), "3.5.9 (Scala 2.12) in /b") {
		t.Errorf("got %v", err)
	}
}

// TestRealHomes needs Spark installations in FIRESTEEL_SPARK_HOMES (a path list). Each must be
// chosen for an application of its own build.
func TestRealHomes(t *testing.T) {
	t.Parallel()
	dirs := filepath.SplitList(os.Getenv("FIRESTEEL_SPARK_HOMES"))
	if len(dirs) == 0 {
		t.Skip("FIRESTEEL_SPARK_HOMES is not set")
	}
	h, err := NewSparkHomes(append(dirs, dirs[0]))
	if err != nil {
		t.Fatal(err)
	}
	if len(h.List()) != len(dirs) {
		t.Errorf("%d homes for %d directories", len(h.List()), len(dirs))
	}
	for _, home := range h.List() {
		got, err := h.Pick(releases.App{Build: home.Build, JavaOpts: home.ModuleOptions, ProbeSUID: home.ProbeSUID})
		if err != nil || got.Build != home.Build {
			t.Errorf("%s: got %s, %v", home.Dir, got.Dir, err)
		}
	}
}

func homesOf(versions ...string) *SparkHomes {
	h := &SparkHomes{}
	for _, v := range versions {
		h.list = append(h.list, releases.Home{Dir: "/spark-" + v, Version: v})
	}
	return h
}

func TestShuffleHome(t *testing.T) {
	t.Parallel()
	if h, err := homesOf("3.5.9", "4.1.4", "4.0.12").ForShuffleService(""); err != nil || h != "/spark-4.1.4" {
		t.Errorf("%s, %v", h, err)
	}
	if _, err := homesOf("4.1.4").ForShuffleService("/no/such"); !errors.Is(err, ErrBadHome) {
		t.Errorf("%v", err)
	}
}

package pyenv

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/worker/workertest"
)

func (f *fixture) trySelect(need Need) (Environment, error) {
	r := f.request("app", "")
	r.Env["PIP_NO_INDEX"], r.Env["UV_OFFLINE"] = "1", "1"
	need.Default, need.Path = r.Python, f.path
	return f.Select(f.t.Context(), *r, need)
}

func (f *fixture) mustSelect(need Need) Environment {
	f.t.Helper()
	env, err := f.trySelect(need)
	if err != nil {
		f.t.Fatal(err)
	}
	return env
}

func TestOtherWorkerGetsTheSameVersions(t *testing.T) {
	eachInstaller(t, func(t *testing.T, f *fixture, _ *index) {
		f.wheels = workertest.Wheels(t, "one", "two")
		need := Need{Requirements: f.wheels + "one"}
		first := f.mustSelect(need)
		need.Pins = first.Pins
		if again := f.mustSelect(need); again != first {
			t.Errorf("the same worker has built %v beside %v", again, first)
		}
		workertest.WriteZip(t, strings.Fields(f.wheels)[2]+"/one-2.0-py3-none-any.whl", map[string]string{
			"one-2.0.dist-info/METADATA": "Metadata-Version: 2.1\nName: one\nVersion: 2.0\n",
			"one-2.0.dist-info/WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
			"one-2.0.dist-info/RECORD":   ""})
		f.cfg.Dir += "-of-another-worker"
		if newer := f.mustSelect(Need{Requirements: need.Requirements}); !strings.Contains(newer.Pins, "2.0") {
			t.Fatalf("versions without pins = %s, want the new one", newer.Pins)
		}
		if got := f.mustSelect(need); got.Pins != first.Pins {
			t.Errorf("versions = %s, want %s", got.Pins, first.Pins)
		}
	})
}

func TestLongerResolvedListSharesTheFilesOfTheShorterOne(t *testing.T) {
	eachInstaller(t, func(t *testing.T, f *fixture, _ *index) {
		f.wheels = workertest.Wheels(t, "one", "two")
		dirOf := func(lines string) string {
			return f.mustSelect(Need{Requirements: f.wheels + lines, Resolved: true}).Dir
		}
		short, long, other := dirOf("one==1.0"), dirOf("one==1.0\ntwo==1.0"), dirOf("two==1.0")
		a, _ := os.Stat(filepath.Join(sitePackages(short), "one.py"))
		b, _ := os.Stat(filepath.Join(sitePackages(long), "one.py"))
		if !os.SameFile(a, b) {
			t.Error("the first package was installed again")
		}
		if f.imports(short, "two") || f.imports(other, "one") {
			t.Error("an environment has a package that it has not asked for")
		}
		if err := os.RemoveAll(short); err != nil || !f.imports(long, "one, two") {
			t.Errorf("the longer one does not outlast the shorter one (%v)", err)
		}
	})
}

func TestUnrequestedDownloads(t *testing.T) {
	f := newFixture(t, "pip")
	if _, err := f.trySelect(Need{Version: "3.99", ForConnect: true}); err == nil ||
		!strings.Contains(err.Error(), "set spark.firesteel.python.version=3.99") {
		t.Errorf("without downloads: got %v, want the remedy", err)
	}
	// This is the program that the default could break: its functions need no package, and the site has no index.
	f.cfg.Downloads = true
	if env := f.mustSelect(Need{ForConnect: true}); env.Dir != "" {
		t.Errorf("got %s, want the worker's own Python", env.Dir)
	}
	if env := f.mustSelect(Need{Interpreter: "python3", Version: "3.99", ForConnect: true}); env.Dir != "" {
		t.Errorf("got %s, want the explicit interpreter", env.Dir)
	}
	if _, err := f.trySelect(Need{Version: "3.13 --evil"}); err == nil || !strings.Contains(err.Error(), "invalid") {
		t.Errorf("got %v, want an invalid version", err)
	}
}

func TestHomeOfMicromambaIsWritable(t *testing.T) {
	e, writable := entry(t.TempDir()), t.TempDir()
	for home, want := range map[string]string{writable: writable, "/proc": e.path("tmp"), "": e.path("tmp")} {
		r := runner{entry: e, request: &Request{}, env: map[string]string{"HOME": home}}
		if r.replaceReadOnlyHome(); r.env["HOME"] != want {
			t.Errorf("%q is replaced with %q, want %q", home, r.env["HOME"], want)
		}
	}
}

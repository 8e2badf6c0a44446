package launch

import (
	"context"
	"flag"
	"fmt"
	"io/fs"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/fetch/ivycache"
	"github.com/firesteel/firesteel/worker/workertest"
)

var writeGolden = flag.Bool("write", false, "write the golden command lines again")

// goldenDir has the descriptions that masters store, see TestGoldenDescriptions in package master.
const goldenDir = "../../internal/job/driverspec/testdata/"

// printLaunch is a java that prints its arguments and environment, each terminated by a null byte.
const printLaunch = `printf '%s\0' "$@" ENVIRONMENT; cat /proc/$$/environ`

// goldenWorker configures a worker with every launch feature. Its Python creates empty environments.
func goldenWorker(t *testing.T, c *Config) (places []string) {
	bin := t.TempDir()
	for _, name := range []string{"python3", "python3.12"} {
		workertest.WriteFile(t, filepath.Join(bin, name),
			"#!/bin/sh\nif [ \"$1\" = -I ]; then mkdir \"$4/bin\" && ln -s \"$0\" \"$4/bin/python3\"; fi\n", 0o755)
	}
	withPython(t, c)
	c.Packages = &ivycache.Cache{Dir: t.TempDir(), Log: c.Logger}
	c.Env["HOME"], c.Env["PATH"] = "/home/spark", bin+":/usr/bin:/bin"
	c.Auth, c.Migrate = auth.New(auth.Settings{Secrets: []string{"of-the-cluster"}}), true
	return []string{c.WorkDir, "WORK", c.Env["JAVA_HOME"], "JAVA", bin, "BIN"}
}

func goldenHome(t *testing.T) string {
	return workertest.FakeHome(t, "spark-core_2.13-4.1.4.jar", "slf4j-api-2.0.jar")
}

// TestGoldenCommandLines compares the arguments, environment and files of each kind of driver with golden
// files, which -write replaces.
func TestGoldenCommandLines(t *testing.T) {
	t.Parallel()
	const upload = "upload://0123456789abcdef0123456789abcdef0123456789abcdef0123456789abcdef/"
	for name, change := range map[string]func(*DriverSpec){
		"java":              func(s *DriverSpec) { s.Resources = map[string][]string{"gpu": {"1"}} },
		"java-rpc":          func(s *DriverSpec) { s.UIToken = "" },
		"python-shared-log": func(*DriverSpec) {},
		"r":                 func(*DriverSpec) {},
		"python": func(s *DriverSpec) {
			const files = "spark.files=" + upload + "a.txt,hdfs://nn/b.txt"
			s.Resource = upload + "etl.py"
			s.Command.JavaOpts = append(s.Command.JavaOpts, "-D"+files)
			s.Command.Arguments = slices.Insert(s.Command.Arguments, 3, "--conf", files)
		},
		"connect": func(s *DriverSpec) { s.Server = &ServerSpec{Kind: "connect", Token: "t0ken", Bind: "w1"} },
		"history": func(s *DriverSpec) { s.Server = &ServerSpec{Kind: "history", Token: "t0ken", Bind: "w1"} },
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			d, err := messages.DecodeDriverDescription([]byte(workertest.ReadFile(t, goldenDir+name+".ser")),
				javaser.DefaultLimits())
			if err != nil {
				t.Fatal(err)
			}
			s := DriverSpec{ID: "driver-1", RunID: "driver-1", Attempt: 1, Resource: d.JarURL, Cores: d.Cores,
				MemoryMiB: d.MemoryMB, Supervise: d.Supervise, Command: d.Command, SparkHome: goldenHome(t),
				ModuleOptions: []string{"--add-opens=a/b=ALL-UNNAMED"}, OwnerSecret: "of-ana", UIToken: "ui-t0ken"}
			change(&s)
			var places []string
			f := newDrivers(t, printLaunch, func(c *DriversConfig) {
				places, c.EventLogs = goldenWorker(t, &c.Config), true
				c.Fetch = func(_ context.Context, url, dir string, _ map[string]string) (string, error) {
					file := filepath.Join(dir, path.Base(url))
					workertest.WriteZip(t, file, map[string]string{"part": ""})
					return file, nil
				}
			})
			before := fmt.Sprint(s.Command)
			f.Start(s)
			f.expect(fsm.DriverRunning)
			f.expect(fsm.DriverFinished)
			checkLaunch(t, name, filepath.Join(f.work, s.RunID), append(places, s.SparkHome, "SPARK"))
			if after := fmt.Sprint(s.Command); after != before {
				t.Errorf("the command that the worker's web UI shows has changed to %s", after)
			}
		})
	}
}

func TestGoldenExecutor(t *testing.T) {
	t.Parallel()
	var places []string
	f := newFixture(t, printLaunch, func(c *ExecutorsConfig) { places = goldenWorker(t, &c.Config) })
	s := spec(t, 0)
	s.SparkHome, s.OwnerSecret, s.Resources = goldenHome(t), "of-ana", map[string][]string{"gpu": {"1"}}
	s.Command.Environment = map[string]string{requirementsVariable: "requests"}
	s.Command.JavaOpts = []string{"-Dspark.authenticate.secret=s3cr3t", "-Xlog:gc:{{APP_ID}}.log"}
	f.Start(s)
	f.expect(t, fsm.ExecutorRunning)
	f.expect(t, fsm.ExecutorExited)
	checkLaunch(t, "executor", filepath.Join(f.work, "app-1", "0"),
		append(places, s.SparkHome, "SPARK", f.local, "LOCAL"))
}

// randomParts are the parts of a launch that differ in every run, with their replacements.
var randomParts = map[string]string{
	`resource-executor-\d+`:       "resource-executor-N",
	`/[^\s:=]*/python/[0-9a-f]+/`: "PYTHON/",
	`(?m)LOCAL/[^/\s]+/[^/\s]+$`:  "LOCAL/APP",
}

// checkLaunch compares what printLaunch has written in dir, and the files there, with a golden file. places
// are pairs of a directory and its name in that file.
func checkLaunch(t *testing.T, name, dir string, places []string) {
	t.Helper()
	got := strings.NewReplacer("\n", `\n`, "\x00", "\n").Replace(workertest.ReadFile(t, filepath.Join(dir, "stdout")))
	got += "FILES\n"
	if err := fs.WalkDir(os.DirFS(dir), ".", func(file string, _ fs.DirEntry, err error) error {
		if got += file + "\n"; strings.HasPrefix(file, argumentsPrefix) {
			got += workertest.ReadFile(t, filepath.Join(dir, file))
		}
		return err
	}); err != nil {
		t.Fatal(err)
	}
	got = strings.NewReplacer(places...).Replace(got)
	for pattern, replacement := range randomParts {
		got = regexp.MustCompile(pattern).ReplaceAllString(got, replacement)
	}
	file := "testdata/" + name + ".txt"
	if *writeGolden {
		workertest.WriteFile(t, file, got, 0o644)
	}
	if want := workertest.ReadFile(t, file); got != want {
		t.Errorf("%s differs:\n%s", file, got)
	}
}

//go:build realspark

package compat

import (
	"cmp"
	"context"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/chaos/gray"
	"github.com/firesteel/firesteel/test/harness/pythons"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/released"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// firstWithProjects is release 0.7.0, which introduced projects, the wheel and clusterd setup.
const firstWithProjects = "f91cbdd120b42b0cc2cf623a5dbdef4ce73b2450"

// A release sets up the hosts of the reference deployment, and stores a project for a held driver and for two
// schedules. After the upgrade and a restart of every service, each runs its own copy of the project. Ana keeps that
// release's wheel and login throughout. The current clusterd setup changes no host, and adds another.
func TestProjectsWheelAndSetupSurviveAnUpgrade(t *testing.T) {
	for _, commit := range []string{firstWithProjects, released.Latest()} {
		t.Run(released.Short(commit), func(t *testing.T) { testProjectsWheelAndSetup(t, commit) })
	}
}

func testProjectsWheelAndSetup(t *testing.T, commit string) {
	old, current := versions(t, commit)
	s := startProjectSite(t, old)
	s.expectResult(withWord("box", "clusterctl submit --project . job.py"), "boxes")
	const create = "clusterctl schedule create --cron '0 0 29 2 *' --project . "
	s.onLaptop(withWord("city", create+"in-cluster-mode job.py"))
	s.onLaptop(withWord("mouse", create+"--connect over-connect job.py"))
	s.Admin.Output("clusterctl worker drain w1 w2 --wait") // until their restart
	held := s.onLaptop(withWord("wolf", "clusterctl submit --follow=false --project . job.py"))
	s.onLaptop(withWord("unused", "clusterctl app hold "+held))
	files := s.setupFiles()

	s.upgrade(old, current)
	joinCommand := s.repeatSetup(files)
	s.expectText(s.onLaptop("clusterctl -o json driver show "+held), `"state": "SUBMITTED"`)
	s.expectResult("clusterctl app resume "+held+"; clusterctl driver wait "+held+"; clusterctl logs "+held, "wolves")
	s.expectResult("clusterctl schedule run --follow in-cluster-mode", "cities")
	s.expectResult("clusterctl schedule run --follow over-connect", "mice")

	s.expectText(s.onLaptop("clusterctl --version"), old.name)
	s.expectResult(withWord("child", "python job.py"), "children")
	s.expectResult(withWord("fox", "clusterctl submit --project . --connect job.py"), "foxes")

	// The token is from the first host's setup.json, and the Spark home is from the masters' credentials.
	added := s.AddInstalledHost("w3")
	s.RunAsRoot(added, joinCommand)
	_, err := s.WaitCluster(s.ctx, len(s.Masters), len(s.Workers)+1)
	scope.Must(t, err)
	s.expectText(s.RunAsRoot(added, "grep ^SPARK_HOMES= /etc/firesteel/worker.conf"), added.SparkHome(s.spark))
	scope.Must(t, s.WaitSameState(s.ctx))
}

// projectSite is a reference deployment on which ana has a wheel and the project of testdata/words.
type projectSite struct {
	*gray.Site
	t     *testing.T
	ctx   context.Context
	spark spark.Release
}

func startProjectSite(t *testing.T, v version) *projectSite {
	t.Helper()
	mirrors := pythons.Find(t)
	s := startReference(t, v)
	s.UseMirrors(mirrors)
	s.RemovePythonPackages()
	project := filepath.Join(s.Run.Dir, "words")
	scope.Must(t, os.CopyFS(project, os.DirFS("testdata/words")))
	s.Ana.Output(reference.Quote("cp", "-r", project, "."))
	s.onLaptop("uv lock --python ../venv")
	return s
}

// withWord returns a script that first replaces the project's data file, so that a result identifies its copy.
func withWord(word, script string) string { return "echo " + word + " >word.txt; " + script }

// onLaptop runs a script in ana's project, with the wheel's clusterctl, and returns its standard output.
func (s *projectSite) onLaptop(script string) string {
	s.t.Helper()
	out, err := s.Ana.Try(s.ctx, ". venv/bin/activate; cd words; "+script)
	if err != nil {
		s.t.Fatalf("%s: %v", script, err)
	}
	return out
}

// expectResult checks that both job.py and its UDF have computed a plural with the laptop's Python version.
func (s *projectSite) expectResult(script, plural string) {
	s.t.Helper()
	result := plural + " " + pythons.Laptop
	s.expectText(s.onLaptop(script), "RESULT "+result+" and "+result)
}

func (s *projectSite) expectText(out, want string) {
	s.t.Helper()
	if !strings.Contains(out, want) {
		s.t.Errorf("want %q in:\n%s", want, out)
	}
}

// upgrade installs a version's programs, restarts every service, and finishes the upgrade.
func (s *projectSite) upgrade(from, to version) {
	s.t.Helper()
	s.Install("clusterd", to.clusterd)
	s.Install("clusterctl", to.clusterctl)
	if from.rolls() {
		for _, m := range s.Masters {
			s.Restart(m)
			s.AwaitHealthy()
		}
	} else {
		s.restartAllMasters()
	}
	s.restartWorkers()
	s.RunAsRoot(s.Host("m1"), "clusterctl masters finish-upgrade") // with the login that setup has stored
}

func (s *projectSite) restartWorkers() {
	s.t.Helper()
	for _, w := range s.Workers {
		s.RunAsRoot(s.Host(w.ID), "systemctl restart firesteel-worker")
	}
	_, err := s.WaitWhole(s.ctx)
	scope.Must(s.t, err)
}

// restartAllMasters stops the workers and the masters, and starts the masters.
func (s *projectSite) restartAllMasters() {
	s.t.Helper()
	for _, w := range s.Workers {
		s.RunAsRoot(s.Host(w.ID), "systemctl stop firesteel-worker")
	}
	for _, m := range s.Masters {
		scope.Must(s.t, m.Term(s.ctx))
	}
	for _, m := range s.Masters {
		scope.Must(s.t, m.Start())
	}
}

// setupRoles has what clusterd setup reports for each host.
var setupRoles = map[string]string{"m1": "master m1", "m2": "master m2", "m3": "master m3",
	"w1": "a worker", "w2": "a worker"}

// setupFiles returns the checksums of the files that clusterd setup writes, by host.
func (s *projectSite) setupFiles() map[string]string {
	s.t.Helper()
	files := map[string]string{}
	for name := range setupRoles {
		files[name] = s.RunAsRoot(s.Host(name), "sha256sum /var/lib/firesteel/setup.json "+
			"$(find /etc/firesteel /etc/systemd/system -type f -path '*firesteel*' | sort)")
	}
	return files
}

// repeatSetup checks that clusterd setup recognizes each host, and retains its files. It returns the command that the
// first host prints for a new worker.
func (s *projectSite) repeatSetup(before map[string]string) string {
	s.t.Helper()
	for name, role := range setupRoles {
		h := s.Host(name)
		want := "Nothing to change: this host has " + role + " at " + cmp.Or(h.DNSName, h.IP) + "."
		s.expectText(s.RunAsRoot(h, "clusterd setup"), want)
	}
	first := s.Host("m1")
	out := s.RunAsRoot(first, "clusterd setup "+reference.Quote(s.MasterNames...)+" --spark-home "+
		first.SparkHome(s.spark))
	s.expectText(out, "Nothing to change")
	for name, after := range s.setupFiles() {
		if after != before[name] {
			s.t.Errorf("files of %s:\n%swant:\n%s", name, after, before[name])
		}
	}
	command := regexp.MustCompile(`clusterd setup --join '?fs-worker-.*`).FindString(out)
	if command == "" {
		s.t.Fatalf("join command for workers not found in:\n%s", out)
	}
	return command
}

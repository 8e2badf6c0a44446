//go:build realspark && recipes

package libraryhome

import (
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const driverJar = "postgresql-42.7.15.jar"

// site is a host with a copy of a Spark home, and a Maven repository on loopback. The first element
// of a request's path selects whether the repository is "good", "corrupt", "hung" or "empty".
type site struct {
	*testing.T
	dir, home, jars, repository string
	hung                        chan struct{} // receives a value for each request that hangs
	env                         []string
}

func newSite(t *testing.T, r spark.Release) *site {
	s := &site{T: t, dir: t.TempDir(), jars: filepath.Join(filepath.Dir(r.Venv), "libraries"),
		hung: make(chan struct{}, 10)}
	s.home = filepath.Join(s.dir, "spark")
	server := httptest.NewServer(s)
	t.Cleanup(server.Close)
	s.repository = server.URL
	clusterctl, errBuild := cluster.BuildControl(t.Context(), s.dir)
	java, errJava := spark.JavaHome()
	scope.Must(t, errors.Join(errBuild, errJava))
	s.env = []string{"PATH=" + s.dir + ":" + filepath.Dir(clusterctl) + ":" + os.Getenv("PATH"), "JAVA_HOME=" + java,
		"SPARK_HOME=" + s.home, "FIRESTEEL_CONF_DIR=" + s.dir,
		"DEFAULT_ARTIFACT_REPOSITORY=" + s.repository + "/empty/"} // Spark's replacement for Maven Central
	s.run("", fmt.Sprintf("cp -rs '%s' spark", r.Home))
	return s
}

func (s *site) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	mode, name := strings.Split(r.URL.Path, "/")[1], path.Base(r.URL.Path)
	switch {
	case mode != "empty" && name == "postgresql-42.7.15.pom":
		fmt.Fprint(w, `<project><modelVersion>4.0.0</modelVersion><groupId>org.postgresql</groupId>
<artifactId>postgresql</artifactId><version>42.7.15</version></project>`)
	case mode == "empty" || name != driverJar:
		http.NotFound(w, r)
	case mode == "corrupt":
		fmt.Fprint(w, "another jar")
	case mode == "hung":
		s.hung <- struct{}{}
		<-r.Context().Done()
	default:
		http.ServeFile(w, r, filepath.Join(s.jars, name))
	}
}

func (s *site) command(script string) *exec.Cmd {
	cmd := exec.CommandContext(s.Context(), "sh", "-ec", script)
	cmd.Dir, cmd.Env = s.dir, s.env
	return cmd
}

// run runs a script that must succeed and print a text.
func (s *site) run(want, script string) string {
	s.Helper()
	out, err := s.command(script).CombinedOutput()
	if err != nil || !strings.Contains(string(out), want) {
		s.Fatalf("%s: %v, want %q in:\n%s", script, err, want, out)
	}
	return string(out)
}

func (s *site) write(name, text string) {
	scope.Must(s, os.WriteFile(filepath.Join(s.dir, name), []byte(text), 0o755))
}

func (s *site) useRepository(mode string) {
	s.write("spark-defaults.conf", "spark.jars.repositories "+s.repository+"/"+mode)
}

func TestRecipeLibrariesCommand(t *testing.T) {
	all, err := spark.Default()
	scope.Must(t, err)
	for _, r := range all {
		t.Run(r.Version, func(t *testing.T) {
			s := newSite(t, r)
			const add, unchanged = "clusterctl libraries add postgresql", "find spark | sort | diff original -"
			s.run("", "find spark | sort >original")

			s.useRepository("empty")
			s.run("cannot download org.postgresql:postgresql:42.7.15", "! "+add)
			s.useRepository("corrupt")
			s.run("checksum mismatch", "! "+add)
			s.useRepository("hung")
			interrupted := s.command("exec " + add)
			scope.Must(t, interrupted.Start())
			exited := make(chan error, 1)
			go func() { exited <- interrupted.Wait() }()
			select {
			case <-s.hung:
				scope.Must(t, interrupted.Process.Signal(os.Interrupt))
			case err := <-exited:
				t.Fatalf("the command has not waited for the jar: %v", err)
			}
			if <-exited == nil {
				t.Error("the interrupted command has succeeded")
			}
			s.run("", unchanged)

			s.useRepository("good")
			s.run("[1/1] Downloading org.postgresql:postgresql:42.7.15", add)
			s.run("postgresql 42.7.15 42.7.15", "clusterctl libraries list | tr -s ' '")
			s.run("removed", "clusterctl libraries remove postgresql; "+unchanged)

			s.write("ivy.xml", fmt.Sprintf(`<ivysettings><settings defaultResolver="mirror"/><resolvers>
<ibiblio name="mirror" m2compatible="true" root="%s/good"/></resolvers></ivysettings>`, s.repository))
			s.write("spark-defaults.conf", "spark.jars.ivySettings "+filepath.Join(s.dir, "ivy.xml"))
			s.run("saved", "clusterctl libraries download postgresql --to saved; "+unchanged)
			s.run("installed", "JAVA_HOME=/nonexistent "+add+" --from saved; test -s spark/jars/"+driverJar)
		})
	}
}

// TestRecipeLibrariesEntrypoint adds a set at the start of a container whose image has another set.
func TestRecipeLibrariesEntrypoint(t *testing.T) {
	r, err := spark.Find(spark.DefaultVersions[0])
	scope.Must(t, err)
	entrypoint, err := filepath.Abs("../../../packaging/container/entrypoint")
	scope.Must(t, err)
	s := newSite(t, r)
	s.useRepository("good")
	s.write("clusterd", "#!/bin/sh\nclusterctl libraries list | tr -s ' '") // shows the home that it is given
	s.run("", fmt.Sprintf("clusterctl libraries add s3 --from '%s'; ls -lA spark/jars >original", s.jars))
	out := s.run("postgresql 42.7.15 42.7.15", fmt.Sprintf("FIRESTEEL_LIBRARIES='s3 postgresql' sh '%s'", entrypoint))
	if !strings.Contains(out, "s3 3.3.4 3.3.4") {
		t.Errorf("the image's set is missing:\n%s", out)
	}
	s.run("", "ls -lA spark/jars | diff original -")
}

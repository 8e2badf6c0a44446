package installation

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/workertest"
)

// newHost returns a Set of a copy of a real Spark home and JDK, and a shell in their parent directory.
func newHost(t *testing.T) (s *Set, sh func(script string)) {
	t.Parallel()
	homes := filepath.SplitList(os.Getenv("FIRESTEEL_SPARK_HOMES"))
	if len(homes) == 0 {
		t.Skip("FIRESTEEL_SPARK_HOMES is not set")
	}
	dir := t.TempDir()
	sh = func(script string) {
		t.Helper()
		cmd := exec.Command("sh", "-ec", script, "sh", homes[0])
		cmd.Dir = dir
		if out, err := cmd.CombinedOutput(); err != nil {
			t.Fatalf("%s: %v: %s", script, err, out)
		}
	}
	// The JVM finds its home by the real paths of the copied files.
	sh(`mkdir -p old/jars; ln -s "$1"/jars/*.jar old/jars; ln -s old spark
		java=$(readlink -f "$(PATH=${JAVA_HOME:-/none}/bin:$PATH; command -v java)"); home=${java%/bin/java}
		cp -rs --no-preserve=mode "$home" jdk
		for f in bin/java lib/libjli.so lib/server/libjvm.so; do rm jdk/$f; cp "$home/$f" jdk/$f; done`)
	home, err := releases.InspectHome(dir + "/spark")
	if err != nil {
		t.Fatal(err)
	}
	return New(Deps{Log: workertest.Silent(), Homes: []releases.Home{home}, OnChange: func(*clusterpb.Installations) {},
		Env:      func(string) config.Env { return nil },
		FindJava: func(config.Env) (string, error) { return dir + "/jdk/bin/java", nil }}), sh
}

func TestDamageAndRepair(t *testing.T) {
	for name, c := range map[string]struct{ damage, problem string }{
		"no JVM":          {"rm jdk/lib/server/libjvm.so", "java -version failed"},
		"corrupt modules": {"rm jdk/lib/modules; echo x >jdk/lib/modules", "java -version failed"},
		"no library":      {"rm jdk/lib/libnet.so", "libnet.so is missing"},
		"old Java":        {`rm jdk/release; echo 'JAVA_VERSION="1.7.0"' >jdk/release`, "is Java 7"},
		"missing jar":     {"rm old/jars/log4j-core-*", "log4j-core-*.jar is missing"},
		"truncated jar":   {"f=$(ls old/jars/py4j-*); rm $f; echo PK >$f", "cannot read jars/py4j-"},
		"two versions":    {"cp -P old/jars/spark-core_* old/jars/spark-core_2.13-4.9.0.jar", "are mixed"},
		"other conf": {"cp -a old new; mkdir new/conf; echo A=1 >new/conf/spark-env.sh; ln -sfn new spark",
			"restart the worker"},
		"optional jar": {damage: "rm old/jars/spark-graphx_*"},
	} {
		t.Run(name, func(t *testing.T) {
			s, sh := newHost(t)
			in, found, err := s.Select(t.Context(), releases.AnySpark, releases.AppOf(releases.AnySpark))
			if !found {
				t.Fatal("no usable installation:", err)
			}
			sh("mkdir saved; cp -a jdk old spark saved; " + c.damage)
			err = s.Verify(t.Context(), in.ID(), true)
			problem := s.Report().GetProblem()
			if errors.Is(err, ErrUnavailable) != (c.problem != "") || !strings.Contains(problem, c.problem) {
				t.Errorf("error = %v, reported problem = %q; want %q", err, problem, c.problem)
			}
			sh("rm -r jdk old spark; mv saved/* .")
			if err := s.Verify(t.Context(), in.ID(), false); err != nil {
				t.Error("after the repair:", err)
			}
		})
	}
}

func TestBrokenHomeAffectsOnlyItsBuilds(t *testing.T) {
	for broken := range 2 {
		all := []Installation{{Home: releases.Home{Dir: "/old", Version: "3.5.9", Build: "a"}},
			{Home: releases.Home{Dir: "/new", Version: "4.3.0", Build: "b"}}}
		all[broken].Problem = errors.New("gone")
		want := all[broken].Labels()
		if broken == 1 {
			want = append(want, releases.AnySpark)
		}
		if got := reportOf(all).GetBrokenBuilds(); !slices.Equal(got, want) {
			t.Errorf("broken builds = %q, want %q", got, want)
		}
	}
}

type savedHomes map[string]loadedHome

func (s savedHomes) Save(key string, v any) { s[key] = v.(loadedHome) }

func (s savedHomes) Load(key string, v any) (found bool) {
	*v.(*loadedHome), found = s[key]
	return found
}

func TestReloadDoesNotAcceptAnotherSparkEnv(t *testing.T) {
	first, sh := newHost(t)
	saved := savedHomes{}
	first.Resume(saved)
	sh("cp -a old other; mkdir -p other/conf; echo A=2 >other/conf/spark-env.sh; ln -sfn other spark")
	reloaded := New(first.deps)
	reloaded.Resume(saved)
	reloaded.check(t.Context(), 0, false)
	if problem := reloaded.Report().GetProblem(); !strings.Contains(problem, "restart the worker") {
		t.Errorf("problem = %q, want the advice to restart", problem)
	}
}

func TestJavaThatCorruptsDataIsUnusableUntilItIsUpgraded(t *testing.T) {
	t.Parallel()
	java := filepath.Join(t.TempDir(), "java")
	c := newChecker(releases.Home{}, nil, func(config.Env) (string, error) { return java, nil })
	steps := []struct{ version, problem string }{{"25.0.2", "upgrade to Java 25.0.3"}, {"25.0.3", "<nil>"}}
	for _, step := range steps {
		workertest.WriteFile(t, java, "#!/bin/sh\necho 'openjdk version \""+step.version+"\"' >&2\n", 0o755)
		c.check(false)
		if !strings.Contains(fmt.Sprint(c.javaProblem), step.problem) {
			t.Errorf("Java %s: problem = %v, want %s", step.version, c.javaProblem, step.problem)
		}
	}
}

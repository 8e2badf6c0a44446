package tasks

import (
	"os"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// recordingJava stands in for the JVM, and is broken while a file says so. A driver records its name and its Spark
// home, and exits with the code in the file of its name.
const recordingJava = `#!/bin/sh
if [ -e "$JAVA_HOME/broken" ]; then exit 1; fi
if [ "$1" = -version ]; then echo 'openjdk version "17.0.9"' >&2; exit; fi
echo $NAME ${SPARK_HOME##*/} >>$OUT/ran
until test -s $OUT/$NAME; do sleep 0.1; done
code=$(cat $OUT/$NAME); rm $OUT/$NAME; exit $code
`

// submitFunction defines a shell function with the arguments NAME [FLAG...].
const submitFunction = `touch app.jar
submit() { clusterctl driver submit --class Main --env OUT=$PWD --env NAME="$@" local:$PWD/app.jar >/dev/null; }
`

// newestSpark returns the only Spark release that scripts/test installs without options.
func newestSpark(t *testing.T) spark.Release {
	t.Helper()
	version := spark.DefaultVersions[len(spark.DefaultVersions)-1]
	cache, err := spark.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	testtool.File(t, filepath.Join(cache, "spark-"+version))
	release, err := spark.Find(version)
	if err != nil {
		t.Fatal(err)
	}
	return release
}

// withLinkedHome starts workers whose JDK is $OPT, and whose Spark home $OPT/spark is a link to $OPT/old. A driver
// fails at the first launch that counts.
func withLinkedHome(t *testing.T) *user {
	opt, release := t.TempDir(), newestSpark(t)
	setup := &user{T: t, ctx: t.Context(), dir: opt, env: append(os.Environ(), "JARS="+release.Home+"/jars")}
	setup.expect(`mkdir -p bin old/jars; ln -s "$JARS"/*.jar old/jars; ln -s old spark`, "")
	writeProgram(t, filepath.Join(opt, "bin", "java"), recordingJava)
	release.Home = filepath.Join(opt, "spark")
	u := newUser(t, cluster.Config{Homes: []spark.Release{release}, Cores: 4,
		Env: []string{"JAVA_HOME=" + opt, "SPARK_DAEMON_JAVA_OPTS=-Dspark.deploy.maxExecutorRetries=1"}})
	u.env = append(u.env, "OPT="+opt, "VERSION="+release.Version)
	return u
}

// All workers break at once. Drivers wait for the repair, across a restart of the masters and crashes of the agents.
func TestBrokenInstallation(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	for name, c := range map[string]struct{ damage, repair, reason string }{
		"java exits":    {"touch broken", "rm broken", "java -version failed: exit status 1"},
		"no java":       {"mv bin away", "mv away bin", "no java found"},
		"dangling link": {"ln -sfn none spark", "ln -sfn old spark", "none: no such file"},
		"missing jars":  {"mv old/jars/spark-*.jar .", "mv *.jar old/jars", "spark-core_"},
	} {
		t.Run(name, func(t *testing.T) {
			u := withLinkedHome(t)
			u.sh(submitFunction + `submit running; submit failing; submit supervised --supervise
				await 'test $(wc -l <ran) = 3'; (cd $OPT; ` + c.damage + `)
				echo 1 | tee failing supervised; submit new
				clusterctl schedule create --cron '0 0 29 2 *' --env NAME=scheduled --class Main --env OUT=$PWD \
					job local:$PWD/app.jar
				clusterctl schedule run job
				await 'test $(clusterctl status | grep -c "broken installation on 2 suitable workers") = 3'`)
			u.expect(`clusterctl status | grep -c 'broken installation for.*`+c.reason+`'
				run -- echo tasks run`, "2|tasks run")
			u.killMasters()
			for _, w := range u.Workers {
				u.must(w.KillAgent(u.ctx))
			}
			u.startMasters()
			for _, w := range u.Workers {
				_, err := u.WaitAgent(u.ctx, w, 1)
				u.must(err)
			}
			u.expect(`await 'test $(clusterctl worker list | grep -c "ALIVE (broken installation)") = 2'
				(cd $OPT; `+c.repair+`); echo 0 | tee running supervised new >scheduled
				await '! clusterctl driver list | grep -E "RUNNING|SUBMITTED|RELAUNCHING"'
				await '! clusterctl worker list | grep broken'
				cut -d' ' -f1 ran | sort; clusterctl driver list --state finished | grep -c FINISHED
				clusterctl schedule show job | grep -c SUCCEEDED`,
				"failing|new|running|scheduled|supervised|supervised|4|1")
		})
	}
}

// A driver that requests the previous version does not run with the new version, even right after the switch.
func TestSwitchedSparkHome(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	u := withLinkedHome(t)
	u.expect(submitFunction+`next=${VERSION%.*}.99; cp -a $OPT/old $OPT/new; echo Spark $next >$OPT/new/RELEASE
		submit supervised --supervise; await 'test -s ran'
		ln -sfn new $OPT/spark; submit previous --spark-version $VERSION
		await "test \$(clusterctl worker list -o wide | grep -cF $next) = 2"
		submit next --spark-version $next; await 'grep next ran'
		echo 1 >supervised; await 'test $(wc -l <ran) = 3 || clusterctl driver list --state error | grep ERROR'
		ln -sfn old $OPT/spark; await 'grep previous ran'; cat ran`,
		"supervised old|next new|supervised new|previous old")
}

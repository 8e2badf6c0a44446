package setup

import (
	"os"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/spark/libraries"
)

// providePip makes python3 create an environment whose pip runs a script, and saves its
// requirements in /required.
func (f *fixture) providePip(script string) {
	f.program("pip", `cat "$TMPDIR/requirements.txt" >>'`+f.root+"/required'\n"+script)
	f.program("python3", `if [ "$2" = venv ]; then mkdir -p "$4/bin"; cp '`+f.root+`/bin/pip' "$4/bin"; fi`)
	f.write(softwareDir+"/python/bin/pip", f.read("/bin/pip"))
}

func TestInterruptedInstallationLeavesNothingThatLooksComplete(t *testing.T) {
	const unpack = `[ "$3" != --target ] || mkdir -p "$4/pyspark/jars"`
	f := newMember(t, authority.Worker)
	f.changeRecord(func(r *record) { r.Site.Pins.Packages = "numpy==1\n" })
	f.remove(softwareDir + "/python")
	f.plans(Config{}) // only a download needs it
	f.remove(spark43)
	f.breaks("python3", "--clear")
	f.fails(Config{}, "python3 failed")
	f.providePip("exit 1")
	f.fails(Config{}, "if this host cannot reach PyPI")
	f.plans(Config{}, "python", "spark 4.3.0")
	f.providePip(unpack + `; [ "$3" != --target ]`)
	f.fails(Config{}, "pip failed")
	f.ran("venv", "venv", "pip install", "venv", "pip install --only-binary=:all: --no-deps", "--target")
	f.contains(f.read("/required"), "numpy==1\n", "pyspark==4.3.0 --hash=sha256:"+pinned.SHA256)

	f.providePip(unpack)
	f.write(softwareDir+"/.spark/pyspark/incomplete", "")
	f.plans(Config{}, "spark 4.3.0")(1)
	for dir, want := range map[string]string{softwareDir: "[d libraries/ d python/ d spark-4.3.0/]",
		spark43: "[d jars/]"} {
		entries, err := os.ReadDir(f.root + dir)
		f.must(err)
		f.equal(dir, entries, want)
	}
}

func TestSourcesOfPip(t *testing.T) {
	f := newHost(t)
	f.providePip(`stat -c %a "$TMPDIR" "$TMPDIR/requirements.txt"; exit 1`)
	for want, cfg := range map[string]Config{
		"--no-index --find-links /files":                              {From: "/files"},
		"--index-url https://a.example":                               {IndexURL: "https://a.example"},
		"--index-url http://a.example:81 --trusted-host a.example:81": {IndexURL: "http://a.example:81"},
		"--index-url %": {IndexURL: "%"},
	} {
		f.out.Reset()
		i := installer{host: f.host(cfg), dir: f.root + softwareDir}
		f.equal("error", i.pip("numpy==1", "install"), "pip failed: exit status 1")
		f.ran("requirements.txt " + want + "\n")
		f.equal("modes of the temporary files", f.out.String(), "700\n600\n")
	}
}

func TestOfflineSourceMustHaveSpark(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.remove(spark43)
	cfg := Config{From: f.root + "/files"}
	f.rejects(cfg, "pyspark-4.3.0.tar.gz not found")
	f.write("/files/pyspark-4.3.0.tar.gz", "")
	f.plans(cfg, "spark 4.3.0")
}

func TestInstallationOfLibrarySets(t *testing.T) {
	const name = "libraries of " + spark43
	f := newMember(t, authority.Worker)
	f.rejects(Config{Libraries: []string{"iceberg"}}, "not available for Spark 4.3")
	f.store(config.KeyLibraries, "iceberg")
	cfg := Config{Libraries: []string{"delta"}, From: f.root + "/files"}
	f.rejects(cfg, "add --libraries delta to clusterd setup --download")
	set, err := libraries.For("delta", "4.3.0", "2.13")
	f.must(err)
	f.write("/files/"+set.Jars[0].File(), "")
	f.notes(cfg, "settings set "+config.KeyLibraries+"=iceberg,delta")
	f.plans(cfg, name)(0)

	f.write(spark43+"/jars/"+set.Jars[0].File(), "") // the interrupted run has added only this jar
	f.edit("worker.conf", "JAVA_HOME=/jdk")
	f.program("clusterctl", `echo "Java is $JAVA_HOME"`)
	f.contains(f.succeeds(cfg), "Java is /jdk")
	f.ran("libraries add --spark-home " + spark43 + " --from=/files delta\n")
	f.plans(cfg)
	f.edit("worker.conf", "JAVA_HOME=")
	f.remove(workerDir + "/" + workerIDFile)
	f.notes(cfg, "applies only to this host", "has no library set iceberg")
}

func TestJavaOfANewWorker(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.program("java", `echo 'openjdk version "11.0.2"'`)
	f.rejects(cfg, "unusable Java: Spark 4.3.0 needs Java 17")
	f.write("/jdk/bin/java", "#!/bin/sh\necho 'openjdk version \"22.0.1\"'") // unsupported, but new enough
	f.edit("worker.conf", "JAVA_HOME="+f.root+"/jdk")
	f.plans(cfg, "privileges", configureWorker, startWorker)
	f.remove("/jdk")
	f.rejects(cfg, "unusable Java")
}

func TestSystemPackages(t *testing.T) {
	const packages = "openjdk-17-jre-headless | openjdk-21-jre-headless"
	f := newMember(t, authority.Worker)
	for _, name := range []string{"java", "ps", "git"} {
		f.remove("/bin/" + name)
	}
	f.plans(Config{}) // they are checked only for a new Spark
	f.write(spark41+"/jars/spark-core_2.13-4.1.4.jar", "")
	f.store(config.KeySparkVersions, "4.1.4")
	f.program("apt-get", `echo "$2 in the locale $LC_ALL"`)
	f.plans(Config{}, "system packages", configureWorker, startWorker)(1)
	f.ran("dpkg --configure --pending", "update",
		"--no-remove --option=DPkg::Lock::Timeout=600 satisfy "+packages+" procps\n")
	f.contains(f.out.String(), "update in the locale C\n")
	f.must(f.host(Config{}).installSystemPackages(nil))
	f.ran("dpkg --configure --pending", "update")
	f.remove("/bin/apt-get")
	f.rejects(Config{}, "install your distribution's packages for "+packages+", procps")
}

func TestHostThatLacksOnlyGitNeedsNoApt(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.remove("/bin/git")
	f.remove("/bin/apt-get")
	f.notes(cfg, "Git is not installed", "Your PATH")
}

func TestAdministratorsPythonIsUsed(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	f.remove(softwareDir + "/python")
	f.edit("worker.conf", "PYSPARK_PYTHON="+f.root+"/bin/python-own")
	f.breaks("python-own", "version_info")
	f.rejects(cfg, "unsupported Python")
	f.program("python-own", "")
	f.plans(cfg, "python", "privileges", configureWorker, startWorker)
}

func TestDownloadOfAnUnknownVersionCreatesNothing(t *testing.T) {
	f := newHost(t)
	cfg := Config{SparkVersions: []string{"2.4"}, From: f.root, Out: &f.out}
	f.isError(Download(t.Context(), cfg, f.root+"/files"), "unknown Spark version")
	f.equal("the directory exists", exists(f.root+"/files"), false)
}

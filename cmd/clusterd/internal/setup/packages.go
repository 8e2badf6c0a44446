package setup

import (
	"cmp"
	"errors"
	"fmt"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/spark/jdk"
)

// program returns the path of a program on the worker's PATH, which is not that of this process, or "".
func (h *host) program(name string) string {
	if filepath.IsAbs(name) {
		return name
	}
	for _, dir := range filepath.SplitList(cmp.Or(h.workerConf.edited("PATH"), servicePath)) {
		if path, err := exec.LookPath(filepath.Join(dir, name)); err == nil {
			return path
		}
	}
	return ""
}

// These are the versions of Python for which all of packages.txt has wheels.
const supportedPython = "import sys; assert (3, 11) <= sys.version_info < (3, 15)"

var pythonNames = []string{"python3.14", "python3.13", "python3.12", "python3.11"}

// python returns the worker's interpreter, or a supported one that is installed beside another python3. It is "" if
// there is none.
func (h *host) python() string {
	if chosen := h.workerConf.get("PYSPARK_PYTHON"); chosen != "" {
		return h.program(chosen)
	}
	for _, name := range append([]string{"python3"}, pythonNames...) {
		if path := h.program(name); h.command(path, "-IBc", supportedPython).Run() == nil {
			return path
		}
	}
	return h.program("python3")
}

func (h *host) pythonAccepts(code string, args ...string) bool {
	return h.command(h.python(), append([]string{"-IBc", code}, args...)...).Run() == nil
}

func (h *host) hasSparkPackages() bool {
	return h.pythonAccepts("import importlib.metadata as m, sys; list(map(m.version, sys.argv[1:]))",
		driverspec.SparkPackages...)
}

// missingSystemPackages returns dependencies in Debian's syntax. sparkVersions is empty if the worker gets no
// new Spark.
func (h *host) missingSystemPackages(sparkVersions []string, installsPython bool) (missing []string, err error) {
	if len(sparkVersions) > 0 {
		java, err := h.missingJava(sparkVersions)
		if err != nil {
			return nil, err
		}
		if java != "" {
			missing = append(missing, java)
		}
		if h.program("ps") == "" { // Spark's scripts run it
			missing = append(missing, "procps")
		}
	}
	if installsPython {
		python, err := h.missingPython()
		if err != nil {
			return nil, err
		}
		missing = append(missing, python...)
	}
	if h.mountsNFS && !exists(h.path("/sbin/mount.nfs")) {
		missing = append(missing, "nfs-common")
	}
	if len(missing) > 0 && h.program("apt-get") == "" {
		return nil, fmt.Errorf("apt-get not found: install your distribution's packages for %s",
			strings.Join(missing, ", "))
	}
	switch lacksGit := h.addsWorker() && h.program("git") == ""; {
	case lacksGit && len(missing) > 0:
		missing = append(missing, "git")
	case lacksGit: // a host that needs nothing else may have no mirror
		h.note("Git is not installed. Python dependencies from Git repositories need it.")
	}
	return missing, nil
}

// missingPython returns the packages without which no supported Python can create a virtual environment.
func (h *host) missingPython() ([]string, error) {
	const printName = `; print("python%d.%d" % sys.version_info[:2])`
	name, unsupported := output(h.command(h.python(), "-IBc", supportedPython+printName))
	switch {
	case unsupported == nil && h.pythonAccepts("import ensurepip, venv"):
		return nil, nil
	case unsupported == nil:
		return []string{name + "-venv", "ca-certificates"}, nil
	case h.workerConf.get("PYSPARK_PYTHON") != "":
		return nil, fmt.Errorf("unsupported Python: set PYSPARK_PYTHON in %s to one of %s, or remove it",
			h.workerConf.path, strings.Join(pythonNames, ", "))
	}
	return []string{strings.Join(pythonNames, "-venv | ") + "-venv", "ca-certificates"}, nil
}

// missingJava returns the alternative packages of a Java for all Spark versions, or "" if the worker has one.
func (h *host) missingJava(sparkVersions []string) (string, error) {
	java, home := h.program("java"), h.workerConf.get("JAVA_HOME")
	if home != "" {
		java = filepath.Join(home, "bin", "java")
	}
	printed, problem := h.command(java, "-version").CombinedOutput()
	runtime := jdk.ParseVersion(string(printed))
	problem = cmp.Or(problem, runtime.CheckDefects(java).Err())
	majors := []int{17, 21, 25}
	for _, version := range sparkVersions {
		if p := runtime.CheckSpark(java, version); p != nil && p.Fatal {
			problem = errors.New(p.Text)
		}
		majors = slices.DeleteFunc(majors, func(n int) bool { return !slices.Contains(jdk.SupportedBy(version), n) })
	}
	switch {
	case problem == nil:
		return "", nil
	case java != "": // another package could change the default Java of this host's other programs
		return "", fmt.Errorf("unusable Java: %w; set JAVA_HOME in %s to a suitable one", problem, h.workerConf.path)
	}
	var packages []string
	for _, major := range majors {
		packages = append(packages, fmt.Sprintf("openjdk-%d-jre-headless", major))
	}
	return strings.Join(packages, " | "), nil
}

// aptLockTimeout is how long setup waits for another program that uses apt, as unattended-upgrades does at first boot.
const aptLockTimeout = 10 * time.Minute

func (h *host) installSystemPackages(dependencies []string) error {
	// This completes an interrupted installation. The next one reports any problem that matters.
	_ = h.show(h.command("dpkg", "--configure", "--pending"))
	h.updatePackageLists()
	if len(dependencies) == 0 {
		return nil
	}
	wait := fmt.Sprintf("--option=DPkg::Lock::Timeout=%.0f", aptLockTimeout.Seconds())
	return h.show(h.command("apt-get", append([]string{"--quiet", "--yes", "--no-install-recommends", "--no-remove",
		wait, "satisfy"}, dependencies...)...))
}

// updatePackageLists waits for the lock of the lists, to which DPkg::Lock::Timeout does not apply. After another error,
// the present lists may still suffice.
func (h *host) updatePackageLists() {
	deadline := time.Now().Add(aptLockTimeout)
	for backoff := (delay.Backoff{First: 100 * time.Millisecond, Max: 10 * time.Second}); ; {
		update := h.command("apt-get", "--quiet", "update")
		update.Env = append(update.Env, "LC_ALL=C")
		printed, _ := update.CombinedOutput()
		h.printf("%s", printed)
		isLocked := strings.Contains(string(printed), "Could not get lock")
		if !isLocked || time.Now().After(deadline) || !backoff.Wait(h.ctx) {
			return
		}
	}
}

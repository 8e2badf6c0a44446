package setup

import (
	"context"
	_ "embed"
	"errors"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"syscall"
)

// pins identify the software that setup downloads. All hosts use those of the first, whatever their own version.
type pins struct {
	Spark string `json:"spark"`
	// SHA256 is that of the source archive of PySpark, which is a whole Spark home.
	SHA256 string `json:"sha256"`
	// Packages is a requirements file.
	Packages string `json:"packages"`
}

//go:embed packages.txt
var pinnedPackages string

const pinnedScala = "2.13"

var pinned = pins{Spark: "4.3.0", SHA256: "e8c517948eff7088a7aa07449aa8eafa4a15a8d50319de2525a6fd26622476c6",
	Packages: pinnedPackages}

func (p pins) sparkRequirement() string { return "pyspark==" + p.Spark + " --hash=sha256:" + p.SHA256 }

// installer puts a Python environment and Spark into a directory.
type installer struct {
	*host
	dir  string
	pins pins
}

func (i installer) pythonDir() string { return filepath.Join(i.dir, "python") }
func (i installer) sparkHome() string { return filepath.Join(i.dir, "spark-"+i.pins.Spark) }

// stamp is written when the environment is complete. A virtual environment cannot be renamed into its place.
func (i installer) stamp() string   { return filepath.Join(i.pythonDir(), "packages.txt") }
func (i installer) hasPython() bool { return exists(i.stamp()) }

func (i installer) installPython() error {
	if err := i.show(i.command(i.python(), "-Im", "venv", "--clear", i.pythonDir())); err != nil {
		return err
	}
	if err := i.pip(i.pins.Packages, "install", "--only-binary=:all:"); err != nil {
		return err
	}
	syscall.Sync()
	return os.WriteFile(i.stamp(), []byte(i.pins.Packages), 0o644)
}

func (i installer) installSpark() error {
	staged := filepath.Join(i.dir, ".spark")
	if err := os.RemoveAll(staged); err != nil {
		return err
	}
	defer os.RemoveAll(staged)
	if err := i.pip(i.pins.sparkRequirement(), "install", "--no-build-isolation", "--target", staged); err != nil {
		return err
	}
	syscall.Sync()
	return os.Rename(filepath.Join(staged, "pyspark"), i.sparkHome())
}

// pip runs a command of pip for exactly the given requirements.
func (i installer) pip(requirements string, args ...string) error {
	temporary := filepath.Join(i.dir, ".tmp") // /tmp may be a small tmpfs
	file := filepath.Join(temporary, "requirements.txt")
	defer os.RemoveAll(temporary)
	if err := errors.Join(os.RemoveAll(temporary), os.Mkdir(temporary, 0o700),
		os.WriteFile(file, []byte(requirements), 0o600)); err != nil {
		return err
	}
	args = append(args, "--no-deps", "--no-cache-dir", "--no-input", "--disable-pip-version-check", "--use-pep517",
		"--requirement", file)
	if i.From != "" {
		args = append(args, "--no-index", "--find-links", i.From)
	} else if i.IndexURL != "" {
		args = append(args, "--index-url", i.IndexURL)
		if u, err := url.Parse(i.IndexURL); err == nil && u.Scheme == "http" { // pip would ignore the index
			args = append(args, "--trusted-host", u.Host)
		}
	}
	cmd := i.command(filepath.Join(i.pythonDir(), "bin", "pip"), args...)
	cmd.Env = append(cmd.Env, "TMPDIR="+temporary)
	return i.show(cmd)
}

// libraries runs a command of clusterctl libraries with the worker's Java.
func (i installer) libraries(verb, home string, sets []string, flag string) error {
	cmd := i.command(clusterctl(), slices.Concat([]string{"libraries", verb, "--spark-home", home, flag}, sets)...)
	if java := i.workerConf.get("JAVA_HOME"); java != "" {
		cmd.Env = append(cmd.Env, "JAVA_HOME="+java)
	}
	return i.show(cmd)
}

func (h *host) installSystemPackages(dependencies []string) error {
	// The first completes an interrupted installation. Either fails while another program, such as
	// unattended-upgrades, holds its lock. The installation waits for that, and reports any problem that matters.
	_ = h.show(h.command("dpkg", "--configure", "--pending"))
	_ = h.show(h.command("apt-get", "--quiet", "update"))
	if len(dependencies) == 0 {
		return nil
	}
	return h.show(h.command("apt-get", append([]string{"--quiet", "--yes", "--no-install-recommends", "--no-remove",
		"--option=DPkg::Lock::Timeout=600", "satisfy"}, dependencies...)...))
}

// Download saves Spark, the Python packages and cfg.Libraries in a directory, for Config.From on hosts with the same
// processor type and Python version.
func Download(ctx context.Context, cfg Config, dir string) error {
	h := &host{Config: cfg, ctx: ctx, workerConf: &envFile{}, record: record{
		Site: site{Libraries: cfg.Libraries, Pins: pinned}}}
	if err := h.checkWithoutWorker(); err != nil {
		return err
	}
	if !h.pythonAccepts("import ensurepip, venv") {
		return errors.New("python3 with the module venv not found: on Debian, install python3-venv")
	}
	if err := errors.Join(checkSpace(dir, softwareSpace), os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	i := installer{host: h, dir: filepath.Join(dir, ".firesteel-download"), pins: pinned}
	defer os.RemoveAll(i.dir)
	steps := []func() error{
		func() error { return os.RemoveAll(i.dir) },
		i.installPython,
		func() error { return i.pip(pinned.Packages, "download", "--only-binary=:all:", "--dest", dir) },
		func() error {
			return i.pip(pinned.sparkRequirement(), "download", "--no-build-isolation", "--dest", dir)
		},
	}
	if len(cfg.Libraries) > 0 { // Spark's own Ivy downloads them
		steps = append(steps, func() error { h.From = dir; return i.installSpark() },
			func() error { return i.libraries("download", i.sparkHome(), cfg.Libraries, "--to="+dir) })
	}
	for _, run := range steps {
		if err := run(); err != nil {
			return err
		}
	}
	h.printf("Copy %s to each worker's host, and give it to clusterd setup --from.\n", dir)
	return nil
}

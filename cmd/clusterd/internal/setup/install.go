package setup

import (
	"context"
	_ "embed"
	"errors"
	"fmt"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/firesteel/firesteel/spark/libraries"
)

// pins identify the software of a cluster's first command. All hosts use these packages, whatever their own version.
type pins struct {
	Spark string `json:"spark"`
	// SHA256 is that of the source archive of PySpark, which is a whole Spark home.
	SHA256 string `json:"sha256"`
	// Packages is a requirements file.
	Packages string `json:"packages"`
}

//go:embed packages.txt
var pinnedPackages string

// pinned has the newest Spark.
var pinned = func() pins {
	newest, _ := libraries.NewestSparkWith(nil)
	return pins{Spark: newest.Version, SHA256: newest.SHA256, Packages: pinnedPackages}
}()

func requirementOf(spark libraries.SparkDownload) string {
	return "pyspark==" + spark.Version + " --hash=sha256:" + spark.SHA256
}

// installer puts a Python environment and Spark into a directory.
type installer struct {
	*host
	dir      string
	packages string // see pins.Packages
}

func (i installer) pythonDir() string               { return filepath.Join(i.dir, "python") }
func (i installer) sparkHome(version string) string { return filepath.Join(i.dir, "spark-"+version) }

// stamp is written when the environment is complete. A virtual environment cannot be renamed into its place.
func (i installer) stamp() string   { return filepath.Join(i.pythonDir(), "packages.txt") }
func (i installer) hasPython() bool { return exists(i.stamp()) }

func (i installer) installPython() error {
	if err := i.show(i.command(i.python(), "-Im", "venv", "--clear", i.pythonDir())); err != nil {
		return err
	}
	if err := i.pip(i.packages, "install", "--only-binary=:all:"); err != nil {
		return err
	}
	syscall.Sync()
	return os.WriteFile(i.stamp(), []byte(i.packages), 0o644)
}

func (i installer) installSpark(spark libraries.SparkDownload) error {
	staged := filepath.Join(i.dir, ".spark")
	if err := os.RemoveAll(staged); err != nil {
		return err
	}
	defer os.RemoveAll(staged)
	if err := i.pip(requirementOf(spark), "install", "--no-build-isolation", "--target", staged); err != nil {
		return err
	}
	syscall.Sync()
	return os.Rename(filepath.Join(staged, "pyspark"), i.sparkHome(spark.Version))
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
	err := i.show(cmd)
	if usesPyPI := i.From == "" && i.IndexURL == ""; err != nil && usesPyPI {
		return fmt.Errorf("%w; if this host cannot reach PyPI, add --from or --index-url", err)
	}
	return err
}

// libraries runs a command of clusterctl libraries with the worker's Java.
func (i installer) libraries(verb, home string, sets []string, flag string) error {
	cmd := i.command(clusterctl(), slices.Concat([]string{"libraries", verb, "--spark-home", home, flag}, sets)...)
	if java := i.workerConf.get("JAVA_HOME"); java != "" {
		cmd.Env = append(cmd.Env, "JAVA_HOME="+java)
	}
	return i.show(cmd)
}

// downloadLibraries saves the jars for a version of Spark beside its archive. Spark's own Ivy downloads them.
func (i installer) downloadLibraries(spark libraries.SparkDownload, dir string) error {
	i.From = dir
	if err := i.installSpark(spark); err != nil {
		return err
	}
	home := i.sparkHome(spark.Version)
	if sets := libraries.Available(i.Libraries, spark.Version, spark.Scala); len(sets) > 0 {
		if err := i.libraries("download", home, sets, "--to="+dir); err != nil {
			return err
		}
	}
	if err := i.libraries("download", home, []string{libraries.Delta}, "--to="+dir); err != nil {
		i.printf("Note: Delta Lake not downloaded, so team catalogs cannot use it: %v.\n", err)
	}
	return nil
}

// Download saves Spark, the Python packages, Delta Lake and cfg.Libraries in a directory, for Config.From on hosts with
// the same processor type and Python version.
func Download(ctx context.Context, cfg Config, dir string) error {
	h := &host{Config: cfg, ctx: ctx, workerConf: &envFile{}}
	sparks, err := firstSparks(cfg.SparkVersions, cfg.Libraries)
	if err != nil {
		return err
	}
	if !h.pythonAccepts("import ensurepip, venv") {
		return errors.New("python3 with the module venv not found: on Debian, install python3-venv")
	}
	if err := errors.Join(checkSpace(dir, softwareSpace), os.MkdirAll(dir, 0o755)); err != nil {
		return err
	}
	i := installer{host: h, dir: filepath.Join(dir, ".firesteel-download"), packages: pinned.Packages}
	defer os.RemoveAll(i.dir)
	steps := []func() error{
		func() error { return os.RemoveAll(i.dir) },
		i.installPython,
		func() error { return i.pip(pinned.Packages, "download", "--only-binary=:all:", "--dest", dir) },
	}
	for _, spark := range sparks {
		steps = append(steps, func() error {
			return i.pip(requirementOf(spark), "download", "--no-build-isolation", "--dest", dir)
		})
	}
	for _, spark := range sparks {
		steps = append(steps, func() error { return i.downloadLibraries(spark, dir) })
	}
	for _, run := range steps {
		if err := run(); err != nil {
			return err
		}
	}
	h.printf("Copy %s to each worker's host, and give it to clusterd setup --from.\n", dir)
	return nil
}

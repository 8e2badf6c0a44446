package config

import (
	"fmt"
	"path/filepath"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

const (
	// ClassDataVariable is the default of spark.firesteel.worker.classData.enabled.
	ClassDataVariable = "FIRESTEEL_CLASS_DATA"
	// cacheDirVariable is the default of keyCacheDir.
	cacheDirVariable = "FIRESTEEL_WORKER_CACHE_DIR"

	keyCacheDir           = "spark.firesteel.worker.cacheDir"
	keyClassData          = "spark.firesteel.worker.classData.enabled"
	keyClassDataDir       = "spark.firesteel.worker.classData.dir"
	keyPackagesMaxSize    = "spark.firesteel.worker.packages.maxSize"
	keyPythonDownloads    = "spark.firesteel.worker.python.downloads"
	keyPythonInstaller    = "spark.firesteel.worker.python.installer"
	keyPythonInstallerEnv = "spark.firesteel.worker.python.installerEnv"
	keyPythonTimeout      = "spark.firesteel.worker.python.installTimeout"
	keyPythonMaxSize      = "spark.firesteel.worker.python.maxSize"
)

// ClassData holds the settings of the class data sharing archives that a worker builds.
type ClassData struct {
	Enabled  bool
	Dir      string // absolute; "" is a directory beside the worker's other caches
	MaxBytes int64
}

// PythonEnvironments holds the settings of the virtual environments that a worker builds.
type PythonEnvironments struct {
	Installer string // uv, pip, or auto: uv if it is on the PATH
	Timeout   time.Duration
	MaxBytes  int64
	// InstallerEnv has the comma-separated names of additional worker variables that the installer gets.
	InstallerEnv string
	// Downloads allows those that no user has requested: the Python version of a client, and the packages of PySpark.
	Downloads bool
}

func (w *Worker) caches(r *reader, env Env) {
	enabled := true
	if text := env.Get(ClassDataVariable); text != "" {
		var err error
		if enabled, err = strconv.ParseBool(text); err != nil {
			r.fail(fmt.Errorf("%s is %q, and must be true or false: %w", ClassDataVariable, text, ErrInvalid))
		}
	}
	w.ClassData = ClassData{
		Enabled: r.boolean(enabled, r.about(keyClassData,
			"build [class data archives](../operations/fast-starts.md), which make executors and drivers "+
				"start faster")), Dir: r.str("", r.about(keyClassDataDir,
			"directory for class data archives, which workers on one host can share; default: class-data in "+
				"the cache directory")),
		MaxBytes: r.positiveBytes(2*GiB, r.about(appconf.WorkerClassDataMaxSizeKey,
			"maximum total size of class data archives")),
	}
	w.CacheDir = r.str(env.Get(cacheDirVariable), r.about(keyCacheDir,
		"directory for class data archives, Python environments and Maven packages, which outlasts the "+
			"worker, and which workers of one account can share; default: FIRESTEEL_WORKER_CACHE_DIR, or "+
			".firesteel in the work directory"))
	for _, setting := range [][2]string{{keyCacheDir, w.CacheDir}, {keyClassDataDir, w.ClassData.Dir}} {
		if dir := setting[1]; dir != "" && !filepath.IsAbs(dir) {
			r.refuse(setting[0], dir, "The value should be an absolute path.")
		}
	}
	w.PackagesMaxBytes = r.positiveBytes(10*GiB, r.about(keyPackagesMaxSize,
		"total size of cached [Maven packages](../user-guide/dependencies.md#maven-packages)"))
	w.Python = PythonEnvironments{
		Installer: r.str("auto", r.about(keyPythonInstaller,
			"installer for [Python requirements](../user-guide/dependencies.md): uv, pip, or auto for uv if "+
				"it is on the PATH")),
		Timeout: r.positive(30*time.Minute, time.Second, r.about(keyPythonTimeout,
			"time limit for building one virtual environment")),
		MaxBytes: r.positiveBytes(20*GiB, r.about(keyPythonMaxSize,
			"total size of virtual environments above which unused environments are deleted")),
		InstallerEnv: r.str("", r.about(keyPythonInstallerEnv,
			"additional worker variables for the installer, comma-separated")),
		Downloads: r.boolean(true, r.about(keyPythonDownloads,
			"download the [Python version](../reference/python.md#interpreters) of a Spark Connect client, and the "+
				"packages that PySpark needs, without a user's request")),
	}
	if i := w.Python.Installer; i != "auto" && i != "uv" && i != "pip" {
		r.refuse(keyPythonInstaller, i, "The value should be auto, uv or pip.")
	}
}

func (r *reader) positiveBytes(def int64, key string) int64 {
	n := r.bytes(def, Byte, key)
	if n <= 0 {
		r.refuse(key, strconv.FormatInt(n, 10), "The value should be a positive size, such as 2g.")
	}
	return n
}

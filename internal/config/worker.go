package config

import (
	"cmp"
	"fmt"
	"math"
	"os"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/cgroup"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

// WorkerFlags are the command-line values of a worker; nil means not given.
type WorkerFlags struct {
	Host           *string
	Bind           string
	Port           *int
	WebUIPort      *int
	Cores          *int
	Memory         *string // "8g"; a bare number counts bytes, as with Spark's -m
	WorkDir        *string
	Labels         *string // separated by commas
	PropertiesFile string
	// Properties, if set, are used in place of all properties files and -D options.
	Properties *Properties
	// SparkHome is the default of SPARK_HOME for the conf directory; it may be empty.
	SparkHome string
	// Keyring returns the secrets of Spark's programs, the newest first. It switches authentication on,
	// unless the settings say otherwise; nil: there is none.
	Keyring func() []string
	// Ephemeral is set for the worker of a pool. It does not use the package's default scratch directory,
	// which belongs to the host's static worker.
	Ephemeral bool
	// DataDir has the copy of the cluster's settings, see SaveStored. If it is empty, the work directory has it.
	DataDir string
}

// Worker holds Spark's settings of a Worker. Defaults are those of Spark 4.1.
type Worker struct {
	Host       string
	PublicHost string // for log links; SPARK_PUBLIC_DNS or Host
	Port       int    // of the endpoint executors watch; 0 is any free port
	UI         UI
	Listener   Listener
	Masters    MasterSearch
	Cores      int
	MemoryMiB  int
	WorkDir    string   // SPARK_WORKER_DIR, default $SPARK_HOME/work, else ./work
	LocalDirs  []string // scratch roots: SPARK_LOCAL_DIRS, spark.local.dir, -Djava.io.tmpdir, TMPDIR

	IDPattern              string // for FormatID(pattern, time, host, port)
	RetainedExecutors      int
	RetainedDrivers        int
	Cleanup                Cleanup
	Shuffle                Shuffle
	Archives               ArchiveLimits
	CacheDir               string // absolute; "" keeps the caches below the work directory
	ClassData              ClassData
	Python                 PythonEnvironments
	PackagesMaxBytes       int64 // bounds the cache of Maven packages
	DriverTerminateTimeout time.Duration
	DriverLease            time.Duration // spark.firesteel.worker.driverLease
	DriverMaxBackOff       time.Duration // spark.firesteel.worker.driverMaxBackOff
	DecommissionEnabled    bool
	DecommissionSignal     string // without SIG, "PWR"
	// MigrateBlocks makes decommissioned executors migrate their blocks and exit, unless their
	// application says otherwise.
	MigrateBlocks bool
	Logs          LogRolling
	// EventLogBytes bounds the event log that a driver writes by default; 0: it writes none.
	EventLogBytes int64
	// Labels are what queues and applications can require of the worker; sorted.
	Labels        []string
	ResourcesFile string
	Resources     []ResourceRequest // sorted by name
	// UnsupportedPlugins are the classes of spark.resources.discoveryPlugin that only a JVM could
	// load.
	UnsupportedPlugins []string
	Redaction          *regexp.Regexp
	PortMaxRetries     int
	Auth               auth.Settings     // of Spark's RPC
	NodeSSL            map[string]string // spark.ssl.*, for executors that ask for spark.ssl.useNodeLocalConf
	Isolation          Isolation         // spark.firesteel.worker.runAs and others
	// StorageDir is the storage directory that all workers mount; "" if there is none.
	StorageDir string
	Disk       Disk // spark.firesteel.worker.disk.*

	Conf *Conf
}

// Cleanup holds spark.worker.cleanup.* and spark.firesteel.worker.cleanup.*: removal of what
// applications and drivers left.
type Cleanup struct {
	Enabled    bool // true as from 4.0
	Interval   time.Duration
	AppDataTTL time.Duration
	// Grace is how long after its end nothing of an application is removed (.endedGrace, 10 min).
	Grace time.Duration
	// DiskHigh is the used share of the disk from which on things are removed before their time,
	// DiskLow the one at which that ends (.diskHighWatermark 0.9, .diskLowWatermark 0.8); 1 for
	// DiskHigh is only a disk that is wholly full.
	DiskHigh, DiskLow float64
}

// Shuffle holds what a worker needs of spark.shuffle.service.*; the service itself reads the rest.
type Shuffle struct {
	Enabled bool
	Port    int // 7337
	// Home is its Spark home, "" for the newest of the worker's
	// (spark.firesteel.worker.shuffle.service.sparkHome).
	Home string
	// Cleanup: delete what ended executors left and the service does not serve
	// (spark.storage.cleanupFilesAfterExecutorExit, true); FetchRDD: it serves cached blocks
	// (spark.shuffle.service.fetch.rdd.enabled).
	Cleanup, FetchRDD bool
}

// Log rolling strategies (spark.executor.logs.rolling.strategy).
const (
	RollNever  = ""
	RollByTime = "time"
	RollBySize = "size"
)

// LogRolling holds spark.executor.logs.rolling.*.
type LogRolling struct {
	Strategy string
	Interval time.Duration // RollByTime
	MaxSize  int64         // RollBySize, bytes
	// MaxRetainedFiles counts rolled files kept beside the current one; <= 0 keeps all.
	MaxRetainedFiles int
	Compress         bool
}

// Spark raises smaller values to these (RollingPolicy).
const (
	minRollSize     = 80 * KiB
	minRollInterval = time.Minute
)

// ResourceRequest is one spark.worker.resource.<name>.*.
type ResourceRequest struct {
	Name            string
	Amount          int    // >= 1
	DiscoveryScript string // "" if none
}

// LoadWorker reads the settings of a worker from env, the properties file and
// the -D options of SPARK_DAEMON_JAVA_OPTS and SPARK_WORKER_OPTS. The error
// joins all that are found, one line each.
func LoadWorker(flags WorkerFlags, env Env) (Worker, error) {
	conf, err := flags.loadConf(sparkenv.WithDirs(env, flags.SparkHome))
	if err != nil {
		return Worker{}, err
	}
	conf.useKeyring(flags.Keyring)
	load := func(conf *Conf) (Worker, error) {
		r := &reader{conf: conf}
		w := r.worker(flags, env)
		r.checkNames()
		if err := r.err(); err != nil {
			return Worker{}, err
		}
		return w, nil
	}
	w, err := load(conf)
	if err != nil || flags.Properties != nil { // those include the stored settings
		return w, err
	}
	return loadStored(conf, cmp.Or(flags.DataDir, w.WorkDir), isForWorkers, load)
}

// worker reads all settings of a worker.
func (r *reader) worker(flags WorkerFlags, env Env) Worker {
	w := Worker{Conf: r.conf, PortMaxRetries: r.portRetries(), Redaction: r.redaction()}
	w.addresses(r, flags, env)
	w.capacity(r, flags, env)
	w.directories(r, flags, env)
	w.labels(r, flags)
	w.retention(r)
	w.shuffle(r)
	w.caches(r, env)
	w.Archives = r.archiveLimits()
	w.StorageDir = r.storageDir()
	w.Logs = r.logRolling()
	w.EventLogBytes = r.workerEventLogBytes()
	w.ResourcesFile = r.str("", r.about("spark.worker.resourcesFile",
		"JSON file with the addresses of all custom resources"))
	w.Resources = r.resourceRequests()
	// The default plugin: it runs discovery scripts, as package resources does.
	const scriptPlugin = "org.apache.spark.resource.ResourceDiscoveryScriptPlugin"
	w.UnsupportedPlugins = slices.DeleteFunc(SplitList(r.str("", r.about("spark.resources.discoveryPlugin",
		"ignored with a warning; use a discovery script"))),
		func(class string) bool { return class == scriptPlugin })
	w.Auth = r.authentication(env)
	w.isolation(r, stringSetting(env, flags.Memory, "SPARK_WORKER_MEMORY", "") != "")
	r.fail(r.conf.checkSecurity())
	w.NodeSSL = r.withPrefix("spark.ssl.")
	return w
}

func (w *Worker) addresses(r *reader, flags WorkerFlags, env Env) {
	w.Host, w.Listener = r.host("worker host", flags.Host, flags.Bind, env)
	w.Masters = r.masterSearch()
	w.PublicHost = PublicHost(env, w.Host)
	w.Port = r.port(env, flags.Port, "SPARK_WORKER_PORT", "worker port", 0)
	w.UI = r.ui(r.uiPort(env, flags.WebUIPort, "SPARK_WORKER_WEBUI_PORT", r.about("spark.worker.ui.port",
		"worker web UI port"), 8081))
	w.IDPattern = r.idPattern("worker-%s-%s-%d", r.about("spark.worker.idPattern",
		"Java format string for worker IDs; its arguments are the time, host and port"), "20231109000000", "host", 0)
}

func (w *Worker) labels(r *reader, flags WorkerFlags) {
	const key = "spark.firesteel.worker.labels"
	list := r.str("", r.about(key,
		"labels that queues and applications can require of the worker, such as ssd,zone=a"))
	if flags.Labels != nil {
		list = *flags.Labels
	}
	var err error
	if w.Labels, err = fsm.ParseLabels(list); err != nil {
		r.failSetting(key, fmt.Errorf("%w: worker labels (--labels or %s): %w", ErrInvalid, key, err))
	}
}

func (w *Worker) capacity(r *reader, flags WorkerFlags, env Env) {
	machineCores, machineMemoryMiB := defaultCapacity(runtime.NumCPU(), physicalMemory(), cgroupLimits())
	var err error
	w.Cores, err = intSetting(env, flags.Cores, "SPARK_WORKER_CORES", machineCores)
	r.fail(err)
	if err == nil && w.Cores < 1 {
		r.fail(fmt.Errorf("a worker needs at least 1 core, but -c or SPARK_WORKER_CORES is %d: %w", w.Cores,
			ErrInvalid))
	}
	text := stringSetting(env, flags.Memory, "SPARK_WORKER_MEMORY", "")
	if text == "" {
		w.MemoryMiB = machineMemoryMiB
		return
	}
	w.MemoryMiB, err = ParseMemoryMiB(text)
	if err != nil {
		r.fail(fmt.Errorf("worker memory (-m or SPARK_WORKER_MEMORY): %w", err))
	} else if w.MemoryMiB < 1 {
		r.fail(fmt.Errorf("worker memory %q is below 1 MiB, or lacks a unit such as m or g: %w", text,
			ErrInvalid))
	}
}

// defaultCapacity returns what a worker offers without settings. It counts as the JVM of Spark's
// Worker does: a quota of CPU time is rounded up to whole cores, and limits above what the machine
// has are none. Of the memory, in bytes, it leaves 1 GiB to the system, and never goes below 512
// MiB (WorkerArguments.inferDefaultMemory).
func defaultCapacity(cpus int, memory int64, limits cgroup.Limits) (cores, memoryMiB int) {
	if limits.Cores > 0 {
		cpus = min(cpus, int(math.Ceil(limits.Cores)))
	}
	if limits.Memory > 0 {
		memory = min(memory, limits.Memory)
	}
	return cpus, max(int(memory/MiB)-1024, 512)
}

// cgroupLimits returns the limits that can be read; the others are none, as for the JVM.
func cgroupLimits() cgroup.Limits {
	limits, _ := cgroup.Read()
	return limits
}

// MachineMemory returns the memory in bytes that this process may use: the machine's, or what its
// container has of it.
func MachineMemory() int64 {
	machine := physicalMemory()
	if limits := cgroupLimits(); limits.Memory > 0 {
		return min(machine, limits.Memory)
	}
	return machine
}

func (w *Worker) directories(r *reader, flags WorkerFlags, env Env) {
	def := "work"
	if home := sparkenv.FirstHome(env.Get("SPARK_HOME")); home != "" {
		def = filepath.Join(home, "work")
	}
	dir, err := filepath.Abs(stringSetting(env, flags.WorkDir, "SPARK_WORKER_DIR", def))
	if err != nil {
		r.fail(fmt.Errorf("work directory: %w", err))
	}
	w.WorkDir = dir
	temporary := cmp.Or(r.conf.system["java.io.tmpdir"], os.TempDir())
	w.LocalDirs = SplitList(stringSetting(env, nil, "SPARK_LOCAL_DIRS", r.str(temporary, r.about(appconf.LocalDirKey,
		"comma-separated scratch directories for executors"))))
	if len(w.LocalDirs) == 0 {
		w.LocalDirs = []string{temporary}
	}
}

func (w *Worker) retention(r *reader) {
	const notNegative = "The value should not be negative."
	w.RetainedExecutors = r.atLeast(0, 1000, notNegative, r.about("spark.worker.ui.retainedExecutors",
		"number of completed executors that the worker web UI lists"))
	w.RetainedDrivers = r.atLeast(0, 1000, notNegative, r.about("spark.worker.ui.retainedDrivers",
		"number of completed drivers that the worker web UI lists"))
	w.Cleanup = Cleanup{
		Enabled: r.boolean(true, r.about("spark.worker.cleanup.enabled",
			"delete the directories of completed applications and drivers")),
		Interval: r.positive(30*time.Minute, time.Second, r.about("spark.worker.cleanup.interval",
			"interval between scans for expired directories")),
		AppDataTTL: r.positive(7*24*time.Hour, time.Second, r.about("spark.worker.cleanup.appDataTtl",
			"retention of a completed application's directory, counted from its last change")),
		Grace: r.positive(10*time.Minute, time.Second, r.about(keyCleanupGrace,
			"minimum retention of the files of a completed application or driver")),
		DiskHigh: r.share(0.9, r.about(keyDiskHigh,
			"disk usage, as a fraction, above which directories are deleted before their TTL")),
		DiskLow: r.share(0.8, r.about(keyDiskLow, "disk usage, as a fraction, at which early deletion stops")),
	}
	if _, set := w.Conf.Raw(keyDiskLow); !set {
		w.Cleanup.DiskLow = min(w.Cleanup.DiskLow, w.Cleanup.DiskHigh)
	}
	if w.Cleanup.DiskLow > w.Cleanup.DiskHigh {
		r.refuse(keyDiskLow, strconv.FormatFloat(w.Cleanup.DiskLow, 'g', -1, 64),
			"The value should not exceed "+keyDiskHigh+".", keyDiskHigh)
	}
	w.Disk = r.disk()
	w.DriverTerminateTimeout = r.positive(10*time.Second, time.Millisecond,
		r.about(appconf.WorkerDriverTerminateTimeoutKey,
			"time that a killed driver has to exit before it gets SIGKILL"))
	w.DriverLease = r.positive(5*time.Minute, time.Second, r.about(appconf.WorkerDriverLeaseKey,
		"time without a leader after which a worker stops its supervised drivers"))
	w.DriverMaxBackOff = r.positive(time.Minute, time.Second, r.about(keyDriverMaxBackOff,
		"maximum delay before a failed supervised driver is restarted"))
	w.MigrateBlocks = r.boolean(true, r.about("spark.firesteel.worker.migrateBlocks",
		"preempted and drained executors migrate their blocks and exit"))
	w.DecommissionEnabled = r.decommissionEnabled()
	w.DecommissionSignal = strings.TrimPrefix(strings.ToUpper(r.str("PWR", r.about("spark.worker.decommission.signal",
		"signal that drains a worker"))), "SIG")
}

func (w *Worker) shuffle(r *reader) {
	const key = appconf.ShuffleServiceEnabledKey
	w.Shuffle = Shuffle{
		Enabled: r.boolean(false, r.about(key, "run Spark's external shuffle service alongside the worker")),
		Port:    r.confPort(r.about(appconf.ShuffleServicePortKey, "shuffle service port"), 7337),
		Home: r.str("", r.about(appconf.WorkerShuffleServiceSparkHomeKey,
			"Spark home of the shuffle service; default: the newest of --spark-home")),
		Cleanup: r.boolean(true, r.about("spark.storage.cleanupFilesAfterExecutorExit",
			"delete the files of exited executors, except those that the shuffle service serves")),
		FetchRDD: r.boolean(false, r.about("spark.shuffle.service.fetch.rdd.enabled",
			"serve cached blocks of exited executors from the shuffle service")),
	}
	if w.Shuffle.Enabled && w.Shuffle.Port == 0 {
		r.refuse(appconf.ShuffleServicePortKey, "0",
			"The value should be the fixed port that applications connect to.", key)
	}
}

const (
	keyDiskHigh         = "spark.firesteel.worker.cleanup.diskHighWatermark"
	keyDiskLow          = "spark.firesteel.worker.cleanup.diskLowWatermark"
	keyCleanupGrace     = "spark.firesteel.worker.cleanup.endedGrace"
	keyDriverMaxBackOff = "spark.firesteel.worker.driverMaxBackOff"
)

// share reads a number above 0 and at most 1.
func (r *reader) share(def float64, key string) float64 {
	text := r.str(strconv.FormatFloat(def, 'g', -1, 64), key)
	if text == "" {
		return def
	}
	f, err := strconv.ParseFloat(strings.TrimSpace(text), 64)
	if err != nil || !(f > 0 && f <= 1) {
		r.refuse(key, text, "The value should be a number above 0 and at most 1.")
		return def
	}
	return f
}

func (r *reader) positive(def, unit time.Duration, key string) time.Duration {
	d := r.duration(def, unit, key)
	if d <= 0 {
		r.refuse(key, d.String(), "The value should be a positive duration.")
	}
	return d
}

func (r *reader) logRolling() LogRolling {
	l := LogRolling{
		Strategy: r.str(RollBySize, r.about("spark.executor.logs.rolling.strategy",
			"log rotation for executors and drivers: time, size, or empty to disable it")),
		MaxSize: r.bytes(defaultRollSize, Byte, r.about("spark.executor.logs.rolling.maxSize",
			"size in bytes at which a log is rolled, for the size strategy")),
		Compress: r.boolean(false, r.about("spark.executor.logs.rolling.enableCompression",
			"compress rolled log files")),
	}
	l.MaxSize = max(l.MaxSize, minRollSize)
	l.MaxRetainedFiles = r.integer(l.defaultRetention(), r.about("spark.executor.logs.rolling.maxRetainedFiles",
		"number of rolled log files to retain; 0 or less retains all. With a smaller maxSize, the default is as many "+
			"as fit into 896 MiB, and with the time strategy it is all"))
	const key = "spark.executor.logs.rolling.strategy"
	switch l.Strategy {
	case RollNever, RollBySize:
	case RollByTime:
		l.Interval = r.rollingInterval()
	default:
		r.refuse(key, l.Strategy, "The value should be time, size or empty.")
	}
	return l
}

func (r *reader) rollingInterval() time.Duration {
	const key = "spark.executor.logs.rolling.time.interval"
	text := strings.TrimSpace(r.str("daily", r.about(key,
		"rotation interval for the time strategy: daily, hourly, minutely or a number of seconds")))
	switch text {
	case "daily":
		return 24 * time.Hour
	case "hourly":
		return time.Hour
	case "minutely":
		return time.Minute
	}
	n, err := strconv.ParseInt(text, 10, 32)
	if err != nil || n < 1 {
		r.refuse(key, text, "The value should be daily, hourly, minutely or a number of seconds.")
		return 24 * time.Hour
	}
	return max(time.Duration(n)*time.Second, minRollInterval)
}

func (r *reader) withPrefix(prefix string) map[string]string {
	out := make(map[string]string)
	for _, key := range r.conf.Keys() {
		if strings.HasPrefix(key, prefix) {
			out[key] = r.str("", key)
		}
	}
	return out
}

const resourcePrefix = "spark.worker.resource."

// resourceRequests gathers spark.worker.resource.<name>.amount and
// .discoveryScript. As in Spark, a name without an amount is an error and an
// amount of 0 asks for nothing.
func (r *reader) resourceRequests() []ResourceRequest {
	var names []string
	for _, key := range r.conf.Keys() {
		if rest, ok := strings.CutPrefix(key, resourcePrefix); ok {
			if name, _, ok := strings.Cut(rest, "."); ok && name != "" && !slices.Contains(names, name) {
				names = append(names, name)
			}
		}
	}
	var out []ResourceRequest
	for _, name := range names {
		key := resourcePrefix + name + ".amount"
		if _, ok := r.conf.Raw(key); !ok {
			r.failSetting(key, fmt.Errorf("you must specify an amount for %s, set %s: %w", name, key, ErrInvalid))
			continue
		}
		amount := r.atLeast(0, 0, "The value should not be negative.",
			r.about(key, "amount of a custom resource, such as gpu, on this worker"))
		if amount < 1 {
			continue
		}
		out = append(out, ResourceRequest{
			Name: name, Amount: amount,
			DiscoveryScript: r.str("", r.about(resourcePrefix+name+".discoveryScript",
				"script that prints the addresses of the resource")),
		})
	}
	return out
}

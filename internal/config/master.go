package config

import (
	"fmt"
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

// Unlimited is Spark's default of spark.deploy.defaultCores and
// spark.deploy.maxDrivers: Int.MaxValue.
const Unlimited = math.MaxInt32

// MasterFlags are the command-line values of a master; nil means not given.
type MasterFlags struct {
	Host           *string
	Bind           string
	Port           *int
	WebUIPort      *int
	RESTPort       *int
	ConnectWarm    *int
	PropertiesFile string
	// SparkHome is the default of SPARK_HOME for the conf directory; it may be empty.
	SparkHome string
	// Keyring returns the secrets of Spark's programs, the newest first. It switches authentication on,
	// unless the settings say otherwise; nil: there is none.
	Keyring func() []string
	// HadNoDriverFiles is set if releases before 0.10.0 gave this cluster's drivers no spark-defaults.conf by default.
	HadNoDriverFiles bool
	// DataDir has the copy of the cluster's settings, see SaveStored; it may be empty.
	DataDir string
	// FromSetup selects the defaults of a cluster that clusterd setup has created.
	FromSetup bool
}

// Master holds Spark's settings of a Master. Defaults are those of Spark 4.1.
type Master struct {
	Host       string // advertised; SPARK_MASTER_HOST
	PublicHost string // for UI links; SPARK_PUBLIC_DNS or Host
	Port       int    // RPC, 7077
	UI         UI
	UITitle    string // spark.master.ui.title, "" for the default title
	Listener   Listener

	DefaultCores          int  // cores of an application that sets no spark.cores.max; Unlimited by default
	SpreadOutApps         bool // spark.deploy.spreadOut(Apps)
	SpreadOutDrivers      bool // spark.deploy.spreadOutDrivers
	WorkerSelectionPolicy scheduler.Policy
	MaxExecutorRetries    int // negative: never fail an application for its executors
	MaxDrivers            int // drivers running at once
	RetainedApplications  int // completed ones kept
	RetainedDrivers       int
	// CountNonHeapMemory makes placement and queues count explicit off-heap, overhead and PySpark sizes.
	CountNonHeapMemory bool

	AppIDPattern          string // for FormatID(pattern, time, number)
	DriverIDPattern       string
	AppNumberModulo       int  // 0: numbers do not wrap; else >= 1000
	UseAppNameAsAppID     bool // spark.master.useAppNameAsAppId.enabled
	UseDriverIDAsAppName  bool // spark.master.useDriverIdAsAppName.enabled
	WorkerTimeout         time.Duration
	DeadWorkerPersistence int // a dead worker stays listed for (this+1) * WorkerTimeout
	DecommissionEnabled   bool
	DecommissionAllowMode string // LOCAL, ALLOW or DENY: who may POST /workers/kill
	HistoryServerURL      string // spark.master.ui.historyServerUrl
	VisibleEnvVarPrefixes []string
	Redaction             *regexp.Regexp // spark.redaction.regex: names and values that pages do not show
	REST                  REST
	PortMaxRetries        int // further ports tried after a busy one

	Auth auth.Settings // of Spark's RPC
	// NoSparkWorkers refuses Spark's own Workers. They have no certificate, only the secret of programs.
	NoSparkWorkers bool
	Failures       Failures // of workers
	OIDC           OIDC     // by which people log in to the pages
	ACLs           ACLs
	ConnectServers ConnectServers
	History        History // event logs and History Servers
	Files          Files
	Submissions    SubmissionLimits
	Site           SiteDefaults
	// FormerLastingJobDir is the value of KeyLastingJobDir on this host; "" for none.
	FormerLastingJobDir string

	// Conf holds all settings that were given, for packages that read further ones.
	Conf *Conf

	foundHost bool // Host was not given
}

// REST holds the settings of the submission server.
type REST struct {
	Enabled bool   // spark.master.rest.enabled, true as in 4.1
	Asked   bool   // the same setting was given
	Host    string // "": the master's host
	Port    int    // spark.master.rest.port > flag > 6066
	Filters []string
}

// LoadMaster reads the settings of a master from env, the properties file and
// the -D options of SPARK_DAEMON_JAVA_OPTS and SPARK_MASTER_OPTS. The error
// joins all that are found, one line each.
func LoadMaster(flags MasterFlags, env Env) (Master, error) {
	conf, err := loadDaemon(sparkenv.WithDirs(env, flags.SparkHome), flags.PropertiesFile, "SPARK_MASTER_OPTS")
	if err != nil {
		return Master{}, err
	}
	conf.useKeyring(flags.Keyring)
	return loadStored(conf, flags.DataDir, isForMasters, func(conf *Conf) (Master, error) {
		r := &reader{conf: conf}
		m := r.master(flags, env)
		r.checkNames()
		// from another cluster's backup
		if issuer := conf.FromCluster(appconf.UIOIDCIssuerKey); issuer != "" && !m.HasKeyring() {
			r.refuse(appconf.UIOIDCIssuerKey, issuer, "Single sign-on needs a cluster with certificates.")
		}
		if err := r.err(); err != nil {
			return Master{}, err
		}
		return m, nil
	})
}

// HasKeyring reports whether the master belongs to a cluster with certificates.
func (m *Master) HasKeyring() bool { return m.Conf != nil && m.Conf.keyring != nil }

// master reads all settings of a master.
func (r *reader) master(flags MasterFlags, env Env) Master {
	m := Master{Conf: r.conf, PortMaxRetries: r.portRetries(), Redaction: r.redaction()}
	m.addresses(r, flags, env)
	m.scheduling(r)
	m.CountNonHeapMemory = r.boolean(true, r.about(keyCountNonHeap,
		"count explicit [off-heap, overhead and PySpark sizes](../user-guide/memory.md) in placement and queues"))
	m.ids(r)
	m.retention(r)
	m.Auth = r.authentication(env)
	m.NoSparkWorkers = !r.boolean(r.conf.keyring == nil, r.about(keySparkWorkers,
		"accept stock Spark Workers; false by default after clusterd init"))
	m.REST = r.rest(flags)
	m.Failures, m.OIDC, m.ACLs = r.failures(), r.oidc(), r.acls()
	m.History = r.history()
	m.Files, m.Submissions = r.files(), r.submissionLimits()
	m.FormerLastingJobDir, _ = r.conf.Raw(KeyLastingJobDir)
	m.ConnectServers = r.connectServers(flags)
	m.Site = r.siteDefaults(flags, m.Redaction)
	r.fail(r.conf.checkSecurity())
	return m
}

const defaultMasterPort = 7077

const keyCountNonHeap = "spark.firesteel.submission.countNonHeapMemory"

func (m *Master) addresses(r *reader, flags MasterFlags, env Env) {
	m.Host = stringSetting(env, flags.Host, "SPARK_MASTER_HOST", "")
	m.foundHost = m.Host == ""
	var err error
	m.Host, m.Listener, err = chooseHost("master host", m.Host, flags.Bind, env)
	r.fail(err)
	m.PublicHost = PublicHost(env, m.Host)
	m.Port = r.port(env, flags.Port, "SPARK_MASTER_PORT", "master port", defaultMasterPort)
	r.fromSetup = flags.FromSetup
	m.UI = r.ui(r.uiPort(env, flags.WebUIPort, "SPARK_MASTER_WEBUI_PORT", r.about(appconf.MasterUIPortKey,
		"master web UI port"), 8080))
	m.UITitle = r.str("", r.about("spark.master.ui.title", "cluster name shown in the web UI"))
	m.HistoryServerURL = r.str("", r.about("spark.master.ui.historyServerUrl",
		"history server that completed applications link to"))
	m.VisibleEnvVarPrefixes = SplitList(r.str("", r.about("spark.master.ui.visibleEnvVarPrefixes",
		"prefixes of the environment variables that the web UI shows")))
}

func (m *Master) scheduling(r *reader) {
	m.DefaultCores = r.atLeast(1, Unlimited, "spark.deploy.defaultCores must be positive",
		r.about("spark.deploy.defaultCores",
			"core limit for applications that do not set spark.cores.max"))
	m.SpreadOutApps = r.boolean(true, r.about("spark.deploy.spreadOutApps",
		"spread an application's executors across workers instead of packing them"), "spark.deploy.spreadOut")
	m.SpreadOutDrivers = r.boolean(true, r.about("spark.deploy.spreadOutDrivers",
		"spread drivers across workers instead of packing them"))
	const keyPolicy = "spark.deploy.workerSelectionPolicy"
	var err error
	m.WorkerSelectionPolicy, err = scheduler.ParsePolicy(r.str(scheduler.CoresFreeDesc.String(),
		r.about(keyPolicy,
			"worker order for placement: CORES_FREE_ASC, CORES_FREE_DESC, MEMORY_FREE_ASC, MEMORY_FREE_DESC "+
				"or WORKER_ID")))
	r.failSetting(keyPolicy, err)
	m.MaxExecutorRetries = r.integer(10, r.about("spark.deploy.maxExecutorRetries",
		"consecutive executor failures that fail an application; negative means unlimited, also for "+
			"a driver's failed starts"))
	m.MaxDrivers = r.atLeast(1, Unlimited, "The maximum number of running drivers should be positive.",
		r.about("spark.deploy.maxDrivers", "maximum number of running drivers"))
}

func (m *Master) ids(r *reader) {
	m.AppIDPattern = r.idPattern("app-%s-%04d", r.about(appconf.DeployAppIDPatternKey,
		"Java format string for application IDs; its arguments are the time and a number"), "20231031224509", 0)
	m.DriverIDPattern = r.idPattern("driver-%s-%04d", r.about(appconf.DeployDriverIDPatternKey,
		"Java format string for driver IDs; its arguments are the time and a number"), "20231031224459", 0)
	m.AppNumberModulo = r.atLeast(1000, 0, "The value should be greater than or equal to 1000.",
		r.about("spark.deploy.appNumberModulo",
			"value at which the number in application IDs wraps around; 0 disables wrapping"))
	m.UseAppNameAsAppID = r.boolean(false, r.about("spark.master.useAppNameAsAppId.enabled",
		"use an application's name as its ID"))
	m.UseDriverIDAsAppName = r.boolean(false, r.about("spark.master.useDriverIdAsAppName.enabled",
		"use the driver ID as the name of a cluster-mode application"))
}

func (m *Master) retention(r *reader) {
	const notNegative = "The value should not be negative."
	m.RetainedApplications = r.atLeast(0, 200, notNegative, r.about(appconf.DeployRetainedApplicationsKey,
		"number of completed applications to retain"))
	m.RetainedDrivers = r.atLeast(0, 200, notNegative, r.about(appconf.DeployRetainedDriversKey,
		"number of completed drivers to retain"))
	m.WorkerTimeout = r.workerTimeout()
	m.DeadWorkerPersistence = r.atLeast(0, 15, notNegative, r.about("spark.dead.worker.persistence",
		"a DEAD worker stays listed for (this value + 1) times spark.worker.timeout"))
	m.DecommissionEnabled = r.decommissionEnabled()
	m.DecommissionAllowMode = r.oneOf("LOCAL", r.about("spark.master.ui.decommission.allow.mode",
		"clients that can drain workers through the web UI: LOCAL, ALLOW or DENY"), "LOCAL", "ALLOW", "DENY")
}

func (r *reader) rest(flags MasterFlags) REST {
	port := 6066
	if flags.RESTPort != nil {
		port = *flags.RESTPort
	}
	_, asked := r.conf.Raw(appconf.MasterRESTEnabledKey)
	return REST{
		Enabled: r.boolean(true, r.about(appconf.MasterRESTEnabledKey, "accept driver submissions over REST")),
		Asked:   asked,
		Host: r.str("", r.about(appconf.MasterRESTHostKey,
			"listen address for REST; default: the master's address")),
		Port: r.confPort(r.about(appconf.MasterRESTPortKey, "REST submission port"), port),
		Filters: SplitList(r.str("", r.about(appconf.MasterRESTFiltersKey,
			"org.apache.spark.ui.JWSFilter requires signed tokens; other filters are not supported"))),
	}
}

// Protect switches REST off where Spark's programs need a secret and anybody could submit by REST
// without one: neither a filter nor a token is asked for. Spark's Master does not start then; here only
// a REST server that was asked for is an error.
func (m *Master) Protect(tokens bool) error {
	if tokens || !m.REST.Enabled || !m.Auth.Enabled() || len(m.REST.Filters) > 0 {
		return nil
	}
	m.REST.Enabled = false
	if m.REST.Asked {
		return fmt.Errorf("%s=true, but any client could submit over REST without the secret of %s: set "+
			"spark.master.rest.filters to org.apache.spark.ui.JWSFilter, or %s=false: %w",
			appconf.MasterRESTEnabledKey, appconf.AuthenticateKey,
			appconf.MasterRESTEnabledKey, ErrInvalid)
	}
	return nil
}

func (r *reader) workerTimeout() time.Duration {
	d := r.seconds(60*time.Second, r.about(keyWorkerTimeout,
		"how long a silent worker keeps its drivers and tasks before it is marked DEAD; also the longest "+
			"time that the agent of a Firesteel worker may take to restart"))
	if d <= 0 {
		r.refuse(keyWorkerTimeout, d.String(), "The value should be a positive number of seconds.")
	}
	return d
}

// oneOf reads an enumeration, in any case as Spark does.
func (r *reader) oneOf(def, key string, values ...string) string {
	v := strings.ToUpper(strings.TrimSpace(r.str(def, key)))
	if !slices.Contains(values, v) {
		r.refuse(key, v, fmt.Sprintf("The value should be one of %s.", strings.Join(values, ", ")))
	}
	return v
}

// idPattern reads a pattern and formats a sample id with it, as Spark's checkValue does. Ids name
// directories, so a result with a slash is refused too: with Spark such a
// pattern starts a Master whose every executor then fails.
func (r *reader) idPattern(def, key string, sample ...any) string {
	pattern := r.str(def, key)
	id, err := FormatID(pattern, sample...)
	switch {
	case err != nil:
		r.failSetting(key, fmt.Errorf("%s: %w", key, err))
	case hasSpace(id):
		r.refuse(key, pattern, "Whitespace is not allowed.")
	case id == "" || id == "." || id == ".." || strings.ContainsAny(id, "/\x00"):
		r.refuse(key, pattern, "The id "+strconv.Quote(id)+" is not a valid directory name.")
	}
	return pattern
}

// SplitList returns the parts of a list that is separated by commas, without the white space around
// them and without empty ones.
func SplitList(text string) []string {
	var out []string
	for s := range strings.SplitSeq(text, ",") {
		if s = strings.TrimSpace(s); s != "" {
			out = append(out, s)
		}
	}
	return out
}

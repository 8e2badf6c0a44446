package launch

import (
	"cmp"
	"log/slog"
	"regexp"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/disk/workdir"
	"github.com/firesteel/firesteel/worker/fetch/ivycache"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"github.com/firesteel/firesteel/worker/python/pyenv"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// Config is what Executors and Drivers have in common.
type Config struct {
	WorkDir    string // absolute
	Identity   Identity
	Env        config.Env                  // inherited by the processes
	HomeSetups map[string]config.HomeSetup // replace Env for the processes of a Spark home
	Homes      *SparkHomes                 // watched; required for specs with a Build
	Redaction  *regexp.Regexp              // matches secrets to hide in logs; nil for none
	Auth       *auth.Authenticator         // has the secrets of Spark's RPC; nil without authentication
	NodeSSL    map[string]string
	Logs       config.LogRolling // zero: logs are not rolled
	KillGrace  time.Duration     // between SIGTERM and SIGKILL; default 10 s
	Retained   int               // ended, acknowledged processes that are remembered; default 1000
	Launcher   *process.Launcher // starts the processes; not closed here. Required.
	// Supervisor starts executors and drivers in place of Launcher, and keeps them for later agents; nil for none.
	Supervisor  *supervisor.Client
	Accounts    *account.Accounts // that processes run as; nil: the worker's own
	Memory      MemoryLimits
	Migrate     bool             // see CommandConfig
	WorkRecords *workdir.Records // records directories; nil for no records
	ClassData   *classdata.Cache // nil for no archives
	Python      *pyenv.Cache     // required for applications with Python requirements
	Packages    *ivycache.Cache  // nil: Ivy uses the account's home directory
	Temporary   *Temporary       // nil: processes share the host's temporary directories
	View        *PrivateView     // nil for none; requires Temporary
	Logger      *slog.Logger     // default slog.Default()

	// StorageDir is the storage directory that all workers mount, see package storage; "" if there is none.
	StorageDir string
	// LocalStorage returns the directory that replaces it on a cluster with one host. It may be nil.
	LocalStorage func() (string, error)
	// CurrentStorage returns the shared or the local directory, without creating it. It may be nil.
	CurrentStorage func() string
	// DiskFull reports whether a local directory is nearly full. It may be nil.
	DiskFull func(localDir string) bool

	hideProcesses bool // see HideProcesses
}

func (c *Config) setDefaults() {
	c.KillGrace = cmp.Or(c.KillGrace, 10*time.Second) // Spark: EXECUTOR_TERMINATE_TIMEOUT_MS
	c.Retained = cmp.Or(c.Retained, 1000)             // Spark: spark.worker.ui.retainedExecutors
	c.Logger = cmp.Or(c.Logger, slog.Default())
}

// commandConfig returns what the worker adds to a command. secret is that of Spark's RPC.
func (c *Config) commandConfig(resourcesFile, secret string, runAs *account.Account) CommandConfig {
	cfg := CommandConfig{
		Identity: c.Identity, Env: c.Env, Account: runAs.Environment(), ResourcesFile: resourcesFile,
		AuthSecret: secret, EncryptionOptions: c.Auth.EncryptionOptions(),
		TLSPasswords: c.Auth.TLSPasswords(), NodeSSL: c.NodeSSL, Homes: c.HomeSetups, Migrate: c.Migrate,
		ClassData: c.ClassData,
	}
	if runAs.Generated() {
		cfg.UserHome = runAs.Home
	}
	return cfg
}

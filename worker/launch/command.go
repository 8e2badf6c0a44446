package launch

import (
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/processtag"
	"github.com/firesteel/firesteel/internal/jvm/classdata"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
)

// CommandConfig is what a worker adds to a command.
type CommandConfig struct {
	Identity Identity
	Env      config.Env // the worker's own environment
	// Homes has what replaces Env for the processes of a Spark home, by its directory.
	Homes map[string]config.HomeSetup
	// Account are the variables that name the process's account, if it is not the worker's.
	Account map[string]string
	// UserHome replaces the JVM's user.home, which it takes from the passwd database; "" keeps that.
	UserHome string
	// LocalDirs are the application's scratch directories. A driver has none, unless it runs as another
	// account.
	LocalDirs []string
	// ResourcesFile lists the addresses that the process may use; "" for none.
	ResourcesFile string
	// AuthSecret is the secret of Spark's RPC by which the process authenticates; "" without
	// authentication.
	AuthSecret string
	// EncryptionOptions make a driver encrypt as its cluster does. Its own settings take precedence.
	EncryptionOptions []string
	// TLSPasswords are variables with the passwords of spark.ssl.rpc.*; nil if Spark's RPC has no TLS.
	TLSPasswords map[string]string
	// NodeSSL are the worker's own spark.ssl.* settings. They replace those of an application that
	// sets spark.ssl.useNodeLocalConf.
	NodeSSL map[string]string
	// Migrate adds the options that make decommissioned executors migrate their blocks and exit.
	Migrate bool
	// ClassData has the archives that executors and drivers start with; nil for none.
	ClassData *classdata.Cache
}

// CommandLine is a command line with its environment.
type CommandLine struct {
	Path string   // of the program; "": Args[0]
	Args []string // Args[0] is the java executable
	Main int      // index of the main class in Args
	Env  []string // KEY=VALUE, sorted

	wrapper []string // runs the program, see limitsCommand and startIn
	notice  string   // lines for the beginning of stderr
}

// JVM describes a Java process: what the command lines of executors, drivers and the shuffle
// service have in common (Spark: CommandUtils.buildProcessBuilder).
type JVM struct {
	Command   messages.Command
	SparkHome string
	MemoryMiB int
	// placeholders are replaced where they are a whole argument.
	placeholders map[string]string
	// within is replaced inside Java options as well: old, new, old, new...
	within []string
	// first are Java options before the command's own, last are arguments after them.
	first, last []string
	Env         map[string]string // overrides the command's environment
	// archived selects a class data archive; restarts is set if the command line is used more than once.
	archived, restarts bool
	keepsThresholds    bool // see classdata.JVM
	cores              int
}

// ExecutorCommandLine returns the command line and environment of an executor. They are the same as
// from Spark's Worker (CommandUtils, WorkerCommandBuilder, ExecutorRunner).
func ExecutorCommandLine(spec ExecutorSpec, cfg CommandConfig) (CommandLine, error) {
	id, key := strconv.Itoa(spec.ExecID), spec.Key()
	c := JVM{
		Command: spec.Command, SparkHome: spec.SparkHome, MemoryMiB: spec.MemoryMiB, archived: true, cores: spec.Cores,
		placeholders: map[string]string{
			"{{WORKER_URL}}":          cfg.Identity.WorkerURL,
			"{{EXECUTOR_ID}}":         id,
			"{{HOSTNAME}}":            cfg.Identity.Host,
			"{{CORES}}":               strconv.Itoa(spec.Cores),
			"{{APP_ID}}":              spec.AppID,
			"{{RESOURCE_PROFILE_ID}}": strconv.Itoa(spec.ProfileID),
		},
		within: []string{"{{APP_ID}}", spec.AppID, "{{EXECUTOR_ID}}", id},
		Env: map[string]string{
			"SPARK_EXECUTOR_DIRS":     strings.Join(cfg.LocalDirs, ":"),
			"SPARK_LAUNCH_WITH_SCALA": "0",
			"SPARK_LOG_URL_STDOUT":    cfg.Identity.LogURL(key, "stdout"),
			"SPARK_LOG_URL_STDERR":    cfg.Identity.LogURL(key, "stderr"),
		},
	}
	if cfg.Migrate {
		c.first = executorMigrationOptions
	}
	if cfg.ResourcesFile != "" {
		c.last = []string{"--resourcesFile", cfg.ResourcesFile}
	}
	return c.CommandLine(cfg)
}

// CommandLine returns the JVM's command line and environment.
func (c JVM) CommandLine(cfg CommandConfig) (CommandLine, error) {
	b := commandBuilder{JVM: c, cfg: cfg}
	java, err := b.java()
	if err != nil {
		return CommandLine{}, err
	}
	confOpts, err := b.confJavaOpts()
	if err != nil {
		return CommandLine{}, err
	}
	classPath, err := b.classPath()
	if err != nil {
		return CommandLine{}, err
	}
	opts, secret := b.javaOpts()

	options := []string{fmt.Sprintf("-Xmx%dM", c.MemoryMiB)}
	if cfg.UserHome != "" {
		options = append(options, "-Duser.home="+cfg.UserHome)
	}
	options = slices.Concat(options, c.first, opts)
	env := b.environment(secret)
	archive, classPath, notice := b.withClassData(java, classPath, slices.Concat(confOpts, options), env)

	args := slices.Concat([]string{java}, archive, confOpts, []string{"-cp", strings.Join(classPath, ":")}, options)
	main := len(args)
	args = append(args, c.Command.MainClass)
	args = append(args, b.arguments()...)
	return CommandLine{Args: args, Main: main, Env: env, notice: notice,
		wrapper: limitsCommand(cfg.Homes[c.SparkHome])}, nil
}

type commandBuilder struct {
	JVM
	cfg CommandConfig
}

func (b commandBuilder) java() (string, error) {
	java, err := FindJava(config.Env{
		"JAVA_HOME": b.getenv("JAVA_HOME"),
		"PATH":      b.homeEnv().Get("PATH"), // where execvp searches in the worker
	})
	if err != nil && b.Command.Environment["JAVA_HOME"] != "" {
		return "", fmt.Errorf("%w in the application's settings or submission, which override the worker's", err)
	}
	return java, err
}

// getenv works like AbstractCommandBuilder.getenv: it reads the command's environment, then the
// worker's; empty values count as unset.
func (b commandBuilder) getenv(key string) string {
	if v := b.Command.Environment[key]; v != "" {
		return v
	}
	return b.homeEnv().Get(key)
}

func (b commandBuilder) confDir() string {
	if dir := b.getenv("SPARK_CONF_DIR"); dir != "" {
		return dir
	}
	return filepath.Join(b.SparkHome, "conf")
}

func (b commandBuilder) classPath() ([]string, error) {
	jars := filepath.Join(b.SparkHome, "jars")
	if !isDir(jars) {
		return nil, fmt.Errorf("library directory %s does not exist, make sure %s is a Spark installation", jars,
			b.SparkHome)
	}
	var cp classPath
	cp.add(strings.Join(b.Command.ClassPath, ":"))
	cp.add(b.confDir())
	if isSpark4(jars) {
		cp.add(first(filepath.Join(jars, "slf4j-api-*")))
	}
	cp.add(filepath.Join(jars, "*"))
	for _, key := range []string{"HADOOP_CONF_DIR", "YARN_CONF_DIR", "SPARK_DIST_CLASSPATH"} {
		cp.add(b.getenv(key))
	}
	return cp, nil
}

// isSpark4 reports whether a Spark home is of release 4.0 or later, by the name of its core jar.
// The launchers of these releases put the slf4j API before all other jars.
func isSpark4(jars string) bool {
	core := first(filepath.Join(jars, "spark-core_*.jar"))
	_, release, _ := strings.Cut(filepath.Base(core), "-")
	_, release, _ = strings.Cut(release, "-")
	major, err := strconv.Atoi(release[:max(0, strings.IndexByte(release, '.'))])
	return err == nil && major >= 4
}

func first(pattern string) string {
	if found, _ := filepath.Glob(pattern); len(found) > 0 {
		return found[0]
	}
	return ""
}

// classPath holds unique entries in order. Directories end in a slash, as java.net.URLClassLoader
// requires.
type classPath []string

func (cp *classPath) add(entries string) {
	for _, e := range strings.Split(entries, ":") {
		if e == "" {
			continue
		}
		if isDir(e) && !strings.HasSuffix(e, "/") {
			e += "/"
		}
		if !slices.Contains(*cp, e) {
			*cp = append(*cp, e)
		}
	}
}

func isDir(path string) bool {
	st, err := os.Stat(path)
	return err == nil && st.IsDir()
}

// javaOpts inserts the ids and removes the RPC secret and the passwords of its TLS: a command line can
// be read by everybody on the machine, an environment cannot.
func (b commandBuilder) javaOpts() (opts []string, secret string) {
	const secretKey, useNodeLocal = appconf.AuthenticateSecretKey, "spark.ssl.useNodeLocalConf"
	c := driverspec.Command{JavaOpts: b.Command.JavaOpts}
	if c.Get(useNodeLocal) == "true" { // Spark: Worker.maybeUpdateSSLSettings
		c.DeleteFunc(func(key, _ string) bool { return strings.HasPrefix(key, "spark.ssl.") })
		for _, key := range slices.Sorted(maps.Keys(b.cfg.NodeSSL)) {
			c.Set(key, b.cfg.NodeSSL[key])
		}
		c.Set(useNodeLocal, "true")
	}
	secret = c.Get(secretKey)
	c.DeleteFunc(func(key, _ string) bool { return key == secretKey || auth.IsTLSPassword(driverspec.Option(key, "")) })
	ids := strings.NewReplacer(b.within...)
	for _, opt := range c.JavaOpts {
		opts = append(opts, ids.Replace(opt))
	}
	return opts, secret
}

// arguments replaces placeholders that are a whole argument (ExecutorRunner.substituteVariables).
func (b commandBuilder) arguments() []string {
	var args []string
	for _, arg := range b.Command.Arguments {
		if v, ok := b.placeholders[arg]; ok {
			arg = v
		}
		args = append(args, arg)
	}
	return append(args, b.last...)
}

// inherited returns the worker's environment with the account's variables, and without those that hold
// the settings of daemons, which may have passwords.
func (c CommandConfig) inherited() config.Env {
	env := config.Env{}
	maps.Copy(env, c.Env)
	for _, daemon := range []string{"DAEMON_JAVA", "WORKER", "MASTER", "SHUFFLE"} {
		delete(env, "SPARK_"+daemon+"_OPTS")
	}
	maps.DeleteFunc(env, token.InConnectVariable) // of whoever started the worker
	maps.Copy(env, c.Account)
	return env
}

// environment returns the worker's environment, overridden by the account's, by the command's, then by
// the worker's own variables. SPARK_HOME is always the chosen home: PySpark finds its Python sources there.
func (b commandBuilder) environment(secret string) []string {
	env := b.cfg.forHome(b.SparkHome).inherited()
	maps.Copy(env, b.Command.Environment)
	delete(env, processtag.Variable) // it identifies the program that submitted this one, or that started this worker
	delete(env, token.Variable)      // whoever has the worker's can add machines to the cluster
	if entries := b.libraryPath(); entries != "" {
		env["LD_LIBRARY_PATH"] = entries
	}
	if b.cfg.AuthSecret != "" {
		secret = b.cfg.AuthSecret
	}
	if secret != "" {
		env[auth.SecretVariable] = secret
	}
	maps.Copy(env, b.cfg.TLSPasswords)
	env["SPARK_HOME"] = b.SparkHome
	maps.Copy(env, b.Env)
	list := env.List()
	slices.Sort(list)
	return list
}

// libraryPath joins the command's entries with the LD_LIBRARY_PATH of the command and of the
// worker; "" if the command has no entries.
func (b commandBuilder) libraryPath() string {
	if len(b.Command.LibraryPath) == 0 {
		return ""
	}
	paths := slices.Clone(b.Command.LibraryPath)
	if v, ok := b.Command.Environment["LD_LIBRARY_PATH"]; ok {
		paths = append(paths, v)
	}
	if v, ok := b.homeEnv().Lookup("LD_LIBRARY_PATH"); ok {
		paths = append(paths, v)
	}
	return strings.Join(paths, ":")
}

package shuffle

import (
	"cmp"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/launch"
)

const serviceClass = "org.apache.spark.deploy.ExternalShuffleService"

var errMaxHeap = errors.New("-Xmx is not allowed here, use SPARK_DAEMON_MEMORY")

// commandLine returns the command line of the shuffle service, as bin/spark-class builds it
// (SparkClassCommandBuilder) from SPARK_DAEMON_MEMORY, SPARK_DAEMON_CLASSPATH,
// SPARK_DAEMON_JAVA_OPTS and SPARK_SHUFFLE_OPTS. dir is private to the service. It contains its
// database and its settings in a spark-defaults.conf, so that no command line shows them.
func commandLine(cfg Config, dir string) (launch.CommandLine, error) {
	options, settings, err := options(cfg)
	if err != nil {
		return launch.CommandLine{}, err
	}
	settings[appconf.ShuffleServiceEnabledKey] = "true"
	settings[appconf.ShuffleServicePortKey] = strconv.Itoa(cfg.Settings.Port)
	settings[appconf.LocalDirKey] = dir // of the database of registered executors
	secret := cmp.Or(cfg.AuthSecret, settings[appconf.AuthenticateSecretKey])
	delete(settings, appconf.AuthenticateSecretKey)
	if err := writeProperties(filepath.Join(dir, "spark-defaults.conf"), settings); err != nil {
		return launch.CommandLine{}, fmt.Errorf("settings of the shuffle service: %w", err)
	}
	memory := 1024
	if text := cfg.Env.Get("SPARK_DAEMON_MEMORY"); text != "" {
		if memory, err = config.ParseMemoryMiB(text); err != nil || memory < 1 {
			return launch.CommandLine{}, fmt.Errorf("SPARK_DAEMON_MEMORY %q is not a valid memory size, such as "+
				"512m: %w", text,
				cmp.Or(err, config.ErrInvalid))
		}
	}
	c := launch.JVM{
		Command: messages.Command{MainClass: serviceClass, JavaOpts: options,
			ClassPath: []string{cfg.Env.Get("SPARK_DAEMON_CLASSPATH")}},
		SparkHome: cfg.Home, MemoryMiB: memory,
		// Only the properties are read from there. The class path contains the real directory, with
		// the log settings.
		Env: map[string]string{"SPARK_CONF_DIR": dir,
			// From 4.3.0 on, the service takes no executor whose directories are elsewhere.
			"SPARK_LOCAL_DIRS": strings.Join(cfg.LocalDirs, ",")},
	}
	if cfg.Env.Get("SPARK_LOCAL_HOSTNAME") == "" && cfg.Env.Get("SPARK_LOCAL_IP") == "" {
		// The service advertises no host, but Spark fails if it cannot resolve the machine's hostname.
		c.Env["SPARK_LOCAL_HOSTNAME"] = config.LocalHost(nil)
	}
	return c.CommandLine(launch.CommandConfig{Env: cfg.Env, Homes: cfg.HomeSetups, AuthSecret: secret})
}

// options returns the JVM options and the settings of the shuffle service: the worker's, overridden
// by those of SPARK_SHUFFLE_OPTS.
func options(cfg Config) (options []string, settings map[string]string, err error) {
	settings = maps.Clone(cfg.Properties)
	if settings == nil {
		settings = map[string]string{}
	}
	for _, variable := range []string{"SPARK_DAEMON_JAVA_OPTS", "SPARK_SHUFFLE_OPTS"} {
		split, err := config.SplitOptions(cfg.Env.Get(variable))
		if err != nil {
			return nil, nil, fmt.Errorf("%s: %w", variable, err)
		}
		for _, o := range split {
			if strings.HasPrefix(o, "-Xmx") {
				return nil, nil, fmt.Errorf("%s: %w", variable, errMaxHeap)
			}
			setting, ours := strings.CutPrefix(o, "-Dspark.")
			key, value, _ := strings.Cut(setting, "=")
			switch {
			case !ours:
				options = append(options, o)
			case variable == "SPARK_SHUFFLE_OPTS": // the worker's settings include those of the other variable
				settings["spark."+key] = value
			}
		}
	}
	return options, settings, nil
}

// writeProperties writes a Java properties file that only this user can read.
func writeProperties(path string, settings map[string]string) error {
	return os.WriteFile(path, config.FormatProperties(settings), 0o600)
}

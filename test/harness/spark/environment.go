package spark

import (
	_ "embed"
	"fmt"
	"os"
	"path/filepath"
	"slices"
)

//go:embed log4j2.properties
var log4j []byte

const classDataVariable = "FIRESTEEL_CLASS_DATA"

// Environment returns the environment of all Spark processes of a test: loopback, one JDK, logs
// with milliseconds, and all temporary files under dir.
func Environment(dir string) ([]string, error) {
	java, err := JavaHome()
	if err != nil {
		return nil, err
	}
	conf, local, tmp := filepath.Join(dir, "conf"), filepath.Join(dir, "local"), filepath.Join(dir, "tmp")
	for _, d := range []string{conf, local, tmp} {
		if err := os.MkdirAll(d, 0o755); err != nil {
			return nil, fmt.Errorf("make the directories of a run: %w", err)
		}
	}
	logSettings := filepath.Join(conf, "log4j2.properties")
	if err := os.WriteFile(logSettings, log4j, 0o644); err != nil {
		return nil, fmt.Errorf("write the log settings of a run: %w", err)
	}
	selected := []string{"JAVA_HOME=" + java, "SPARK_CONF_DIR=" + conf}
	if !UseDefaultJVM {
		if selected, err = quickJava(dir, java, logSettings); err != nil {
			return nil, err
		}
	}
	return append(selected,
		"SPARK_LOCAL_IP=127.0.0.1",
		"SPARK_LOCAL_DIRS="+local,
		"TMPDIR="+tmp,
		"SPARK_NO_DAEMONIZE=1",
		"PYTHONUNBUFFERED=1",
		classDataVariable+"=false", // a worker would spend minutes on an archive; see ClassDataEnvironment
		// Settings of the user's own environment are removed.
		"SPARK_HOME", "SPARK_DAEMON_JAVA_OPTS", "SPARK_MASTER_OPTS", "SPARK_WORKER_OPTS", "SPARK_SUBMIT_OPTS",
		"PYSPARK_SUBMIT_ARGS",
		"PYSPARK_DRIVER_PYTHON", "PYSPARK_PYTHON", "PYTHONPATH", "PYTHONHOME", "PYTHONSTARTUP", "JAVA_TOOL_OPTIONS",
		"MASTER",
		"SPARK_MASTER_HOST", "SPARK_MASTER_PORT", "SPARK_MASTER_WEBUI_PORT", "SPARK_WORKER_CORES",
		"SPARK_WORKER_MEMORY", "SPARK_WORKER_PORT",
		"SPARK_WORKER_WEBUI_PORT", "SPARK_WORKER_DIR", "SPARK_WORKER_INSTANCES", "SPARK_PUBLIC_DNS",
		"SPARK_LOCAL_HOSTNAME", "SPARK_LOG_DIR",
	), nil
}

// ClassDataEnvironment is Environment for workers that share a directory of class data archives. It leaves the
// archives on, and selects the same Java in all runs.
func ClassDataEnvironment(dir string) ([]string, error) {
	env, err := Environment(dir)
	if err != nil {
		return nil, err
	}
	env[slices.Index(env, classDataVariable+"=false")] = classDataVariable // removes it
	if UseDefaultJVM {
		return env, nil
	}
	java, err := JavaHome()
	if err != nil {
		return nil, err
	}
	shared, err := sharedQuickJava(java)
	return append(env, shared...), err
}

// Env returns what the programs of this release need in addition to Environment.
func (r Release) Env() []string {
	return []string{"SPARK_HOME=" + r.Home, "PYSPARK_PYTHON=" + r.Python, "PYSPARK_DRIVER_PYTHON=" + r.Python}
}

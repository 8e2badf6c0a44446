package submission

import (
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/messages"
)

// hostVariables describe a host or a login session on it: its software, directories, addresses, trust
// and devices.
var hostVariables = strings.Fields(`
	PATH LD_LIBRARY_PATH LD_PRELOAD CLASSPATH JAVA_HOME JDK_HOME JRE_HOME SCALA_HOME R_HOME
	PYTHONHOME PYTHONPATH PYSPARK_PYTHONPATH_SET VIRTUAL_ENV CONDA_PREFIX
	HOME USER LOGNAME SHELL PWD OLDPWD MAIL DISPLAY HOST HOSTNAME TMPDIR TMP TEMP
	SPARK_HOME SPARK_CONF_DIR SPARK_ENV_LOADED SPARK_DIST_CLASSPATH SPARK_LIBRARY_PATH SPARK_EXECUTOR_DIRS
	SPARK_PUBLIC_DNS SPARK_LOG_DIR SPARK_PID_DIR SPARK_MASTER_OPTS SPARK_SHUFFLE_OPTS FIRESTEEL_CONF_DIR
	HADOOP_HOME HADOOP_CONF_DIR HADOOP_CLASSPATH HADOOP_COMMON_HOME HADOOP_HDFS_HOME HADOOP_MAPRED_HOME
	HADOOP_YARN_HOME YARN_CONF_DIR HIVE_HOME HIVE_CONF_DIR CONTAINER_ID LOCAL_DIRS
	KRB5_CONFIG KRB5CCNAME SSL_CERT_FILE SSL_CERT_DIR CURL_CA_BUNDLE REQUESTS_CA_BUNDLE
	http_proxy https_proxy ftp_proxy all_proxy no_proxy HTTP_PROXY HTTPS_PROXY FTP_PROXY ALL_PROXY NO_PROXY
	CUDA_HOME CUDA_VISIBLE_DEVICES NVIDIA_VISIBLE_DEVICES ROCR_VISIBLE_DEVICES`)

var hostPrefixes = []string{"SPARK_LOCAL_", "SPARK_WORKER_", "SPARK_DAEMON_", "DYLD_", "XDG_", "DBUS_", "SSH_AUTH_",
	"KUBERNETES_SERVICE_"}

func describesHost(name string) bool {
	return slices.Contains(hostVariables, name) ||
		slices.ContainsFunc(hostPrefixes, func(prefix string) bool { return strings.HasPrefix(name, prefix) })
}

// driverEnvironment returns the variables of a driver's command without those that describe the
// submitter's host, so that the worker's apply. inherited reports whether the client may have taken a
// variable from its own environment. Such a variable stays if the application asks for the same value
// for its executors. Variables of driverspec.DriverEnvPrefix are added.
func driverEnvironment(c messages.Command, inherited func(name string) bool) map[string]string {
	env, properties := map[string]string{}, driverspec.CommandOf(&c).Properties()
	maps.Copy(env, c.Environment)
	maps.DeleteFunc(env, func(name, value string) bool {
		if !describesHost(name) || !inherited(name) {
			return false
		}
		forExecutors, set := properties["spark.executorEnv."+name]
		return !set || forExecutors != value
	})
	for key, value := range properties {
		if name, ok := strings.CutPrefix(key, driverspec.DriverEnvPrefix); ok && name != "" {
			env[name] = value
		}
	}
	return env
}

// nameDropped lists the submitted variables that are not in the environment of c in a property. It replaces
// the list that a submitting driver passes on. Values are left out, since a proxy URL can contain a password.
func nameDropped(c *driverspec.Command, submitted map[string]string) {
	var dropped []string
	for _, name := range slices.Sorted(maps.Keys(submitted)) {
		if _, kept := c.Environment[name]; !kept {
			quoted := strconv.Quote(name) // escapes control characters
			dropped = append(dropped, quoted[1:len(quoted)-1])
		}
	}
	if c.Delete(appconf.DroppedEnvKey); len(dropped) > 0 {
		c.SetDefault(appconf.DroppedEnvKey, strings.Join(dropped, ","))
	}
}

// inheritedByRPC is for Spark's RPC client, which sends its whole environment.
func inheritedByRPC(string) bool { return true }

// inheritedByREST returns which variables of a REST request are not the user's choice. spark-submit
// sends those of its own that begin with SPARK_; other clients send what their user has written.
func inheritedByREST(properties map[string]string) func(name string) bool {
	return func(name string) bool { return properties[submitTime] != "" && strings.HasPrefix(name, "SPARK_") }
}

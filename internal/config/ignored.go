package config

import (
	"os"
	"path/filepath"
	"slices"
	"strings"
)

// Ignored is a setting that Spark's daemon or its start script uses, and that has no effect here.
type Ignored struct {
	Name   string // of a variable, property, JVM option or file; never a value
	Reason string
}

const (
	noJVM    = "the daemon is not a JVM"
	toStderr = "the daemon logs to stderr; redirect that, or use the journal"
	noSinks  = "the daemon supports only the servlet sinks; scrape /metrics with Prometheus"
)

// ignoredVariable is a variable of spark-env.sh without an effect on the daemon.
type ignoredVariable struct {
	name, reason string
	harmless     string // a value that asks for what happens anyway
	shuffle      bool   // the shuffle service uses it
}

var ignoredVariables = []ignoredVariable{
	{name: "SPARK_DAEMON_CLASSPATH", reason: noJVM, shuffle: true},
	{name: "SPARK_DAEMON_MEMORY", reason: noJVM, shuffle: true},
	{name: "SPARK_IDENT_STRING", reason: "the daemon writes no log file and no pid file", shuffle: true},
	{name: "SPARK_LAUNCHER_OPTS", reason: noJVM},
	{name: "SPARK_LOG_DIR", reason: toStderr},
	{name: "SPARK_LOG_MAX_FILES", reason: toStderr, shuffle: true},
	{name: "SPARK_NICENESS", reason: "start the daemon with nice, or set Nice= in its systemd unit", harmless: "0"},
	{name: "SPARK_PID_DIR", reason: "the daemon stays in the foreground and writes no pid file"},
}

const keyShareServers = "spark.firesteel.connect.shareServers"

// KeyLastingJobDir applies only until an upgrade to 0.10.0 is finished.
const KeyLastingJobDir = "spark.firesteel.schedules.lastingJobDir"

// ignoredProperties has the reasons for properties that no daemon has read, by prefix. The first match
// counts.
var ignoredProperties = []Ignored{
	{"spark.deploy.recovery", "masters replicate their state with Raft and keep it in --data-dir"},
	{"spark.deploy.zookeeper.", "masters elect their leader with Raft, without ZooKeeper"},
	{keyShareServers, "each --connect job has its own server"},
	{KeyLastingJobDir, "schedules have their own directories once the upgrade to 0.10.0 is finished; until then, " +
		"it still applies, so keep it"},
	{"spark.deploy.", unsupported}, {"spark.master.", unsupported}, {"spark.worker.", unsupported},
	{"spark.ui.allowFramingFrom", unsupported}, {"spark.ui.contentSecurityPolicy", unsupported},
	{"spark.ui.jettyStopTimeout", unsupported}, {"spark.ui.proxyRedirectUri", unsupported},
	{"spark.ui.xContentTypeOptions", unsupported}, {"spark.ui.xXssProtection", unsupported},
}

// whyIgnored returns the reason that ignoredProperties has for a property, or "".
func whyIgnored(name string) string {
	for _, ignored := range ignoredProperties {
		if strings.HasPrefix(name, ignored.Name) {
			return ignored.Reason
		}
	}
	return ""
}

// sharedWithApplications are properties that are meant for the daemon only if they are -D options.
var sharedWithApplications = []string{"spark.metrics.namespace", "spark.network.timeout", "spark.rpc.askTimeout",
	"spark.rpc.lookupTimeout", "spark.rpc.message.maxSize"}

const unsupported = "not supported; see docs/reference/spark-compatibility.md"

// Ignored returns the settings that were given to a master and have no effect.
func (m *Master) Ignored() []Ignored {
	ip := ignoredVariable{name: "SPARK_MASTER_IP", reason: "Spark 4 has removed it; set SPARK_MASTER_HOST",
		harmless: m.Host}
	_, sinks := m.metricsSinks()
	return slices.Concat(
		m.Conf.ignoredEnvironment(ip, false), sinks,
		m.Conf.ignoredOptions("SPARK_MASTER_OPTS", func(string) string { return noJVM }),
		m.Conf.ignoredKeys("spark.worker."), m.Site.withheld, m.Conf.rejected)
}

// Ignored returns the settings that were given to a worker and have no effect.
func (w *Worker) Ignored() []Ignored {
	instances := ignoredVariable{name: "SPARK_WORKER_INSTANCES", harmless: "1",
		reason: "each process is one worker; start several processes, each with its own --data-dir"}
	_, sinks := w.metricsSinks()
	return slices.Concat(
		w.Conf.rejected, w.Conf.ignoredEnvironment(instances, w.Shuffle.Enabled), sinks,
		w.Conf.ignoredOptions("SPARK_WORKER_OPTS", workerProperty),
		w.Conf.ignoredKeys("spark.deploy.", "spark.master.", keyWorkerTimeout, resourcePrefix))
}

// ignoredEnvironment returns the variables without an effect.
func (c *Conf) ignoredEnvironment(own ignoredVariable, shuffle bool) (out []Ignored) {
	for _, v := range append(slices.Clone(ignoredVariables), own) {
		value := strings.TrimSpace(c.env.Get(v.name))
		if value != "" && value != v.harmless && !(shuffle && v.shuffle) {
			out = append(out, Ignored{v.name, v.reason})
		}
	}
	dir := confDirOf(c.env)
	if dir == "" {
		return out
	}
	if _, err := os.Stat(dir); err != nil && dir != filepath.Join(c.env.Get("SPARK_HOME"), "conf") {
		out = append(out, Ignored{"SPARK_CONF_DIR", dir + " does not exist"})
	}
	return out
}

// workerProperty returns why a worker ignores a system property; "" if it does not.
func workerProperty(name string) string {
	const onlyHadoop = "it applies only to fetches through Hadoop; for http and https URLs set "
	switch {
	case strings.HasPrefix(name, "com.sun.management."), strings.HasPrefix(name, "log4j"):
		return noJVM
	case name == "javax.net.ssl.trustStore":
		return onlyHadoop + "SSL_CERT_FILE"
	case name == "http.proxyHost", name == "https.proxyHost", name == "http.nonProxyHosts":
		return onlyHadoop + "http_proxy, https_proxy and no_proxy"
	}
	return "" // the JVM that fetches a driver's jar gets it
}

// ignoredOptions returns the JVM options of the daemon that are not Spark properties. why returns the
// reason for a system property, or "" if that is used.
func (c *Conf) ignoredOptions(variable string, why func(property string) string) (out []Ignored) {
	for _, name := range []string{daemonOptions, variable} {
		options, _ := SplitOptions(c.env.Get(name)) // loading has checked them
		for _, option := range options {
			option, _, _ = strings.Cut(option, "=")
			reason := noJVM
			if property, ok := strings.CutPrefix(option, "-D"); ok {
				reason = why(property)
			}
			if reason != "" && strings.HasPrefix(option, "-") && !strings.HasPrefix(option, "-Dspark.") {
				out = append(out, Ignored{option + " in " + name, reason})
			}
		}
	}
	return out
}

// ignoredKeys returns the properties for daemons that were not read, except those with one of the
// prefixes, which belong to the other daemon.
func (c *Conf) ignoredKeys(except ...string) (out []Ignored) {
	read := allKeys(c.read.all())
	for _, key := range c.Keys() {
		if slices.Contains(read, key) ||
			slices.ContainsFunc(except, func(p string) bool { return strings.HasPrefix(key, p) }) {
			continue
		}
		if _, option := c.system[key]; option && slices.Contains(sharedWithApplications, key) {
			out = append(out, Ignored{key, unsupported})
		} else if reason := whyIgnored(key); reason != "" {
			out = append(out, Ignored{key, reason})
		}
	}
	return out
}

package config

import (
	"maps"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/spark/sparkenv"
	"golang.org/x/text/encoding/unicode"
)

const daemonOptions = "SPARK_DAEMON_JAVA_OPTS"

// initialPropertiesFile, in FIRESTEEL_CONF_DIR, has the defaults that the package and clusterd setup write for
// a host.
const initialPropertiesFile = "initial-defaults.conf"

// loadDaemon reads the properties of a master or worker, whose own JVM options are in variable. The
// sources are, with rising precedence: initialPropertiesFile, spark-defaults.conf of Spark's conf
// directory, that of FIRESTEEL_CONF_DIR, the file path (which replaces Spark's), and -D options in the
// order in which a JVM applies them. The keys in noInitial are not read from initialPropertiesFile.
func loadDaemon(env Env, path, variable string, noInitial ...string) (*Conf, error) {
	c, err := load(env, path, "JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", daemonOptions, variable, "_JAVA_OPTIONS")
	if err != nil {
		return nil, err
	}
	if dir := confDirOf(env); dir != "" {
		options, err := readJavaOpts(dir, skipMalformed)
		if err != nil {
			return nil, err
		}
		system := map[string]string{}
		addSystemProperties(system, options)
		maps.Copy(system, c.system)
		c.system = system
	}
	own, err := ownProperties(env, defaultPropertiesFile)
	if err != nil {
		return nil, err
	}
	for key, value := range NewConf(own, nil).values {
		if _, set := c.values[key]; !set || path == "" {
			c.values[key] = value
		}
	}
	maps.Copy(c.values, NewConf(c.system, nil).values)
	initial, err := ownProperties(env, initialPropertiesFile)
	if err != nil {
		return nil, err
	}
	for _, key := range noInitial {
		delete(initial, key)
	}
	c.addDefaults(NewConf(initial, nil).values)
	return c, nil
}

// addDefaults sets the properties that are not set yet.
func (c *Conf) addDefaults(defaults map[string]string) {
	if c.layers.Defaults == nil {
		c.layers.Defaults = map[string]string{}
	}
	for key, value := range defaults {
		if _, set := c.values[key]; !set {
			c.values[key] = value
			c.layers.Defaults[key] = value
		}
	}
}

// ownProperties reads a properties file of FIRESTEEL_CONF_DIR, if it exists.
func ownProperties(env Env, name string) (map[string]string, error) {
	dir := env.Get(sparkenv.OwnDirVariable)
	if dir == "" {
		return nil, nil
	}
	path := filepath.Join(dir, name)
	if err := sparkenv.CheckDefects(path); err != nil {
		return nil, err
	}
	raw, err := sparkenv.ReadConfFile(path)
	if err != nil {
		return nil, err
	}
	return parsePropertiesFile(path, raw, unicode.UTF8)
}

// Properties is what a daemon has read from its properties files and -D options. Agents of other versions
// read it: do not rename the fields.
type Properties struct {
	Spark, System map[string]string
	Layers        Layers
}

// Properties returns a copy of the settings, with unresolved references.
func (c *Conf) Properties() Properties {
	return Properties{Spark: maps.Clone(c.values), System: maps.Clone(c.system), Layers: c.layers}
}

func (f WorkerFlags) loadConf(env Env) (*Conf, error) {
	if f.Properties == nil {
		var noInitial []string
		if f.Ephemeral {
			noInitial = []string{appconf.LocalDirKey}
		}
		return loadDaemon(env, f.PropertiesFile, "SPARK_WORKER_OPTS", noInitial...)
	}
	c := NewConf(f.Properties.Spark, env)
	c.system, c.layers = maps.Clone(f.Properties.System), f.Properties.Layers
	return c, nil
}

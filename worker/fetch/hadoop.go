package fetch

import (
	"encoding/xml"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/config"
)

// hadoop is the Hadoop configuration that a driver with these properties has on this worker.
type hadoop struct {
	settings settings
	files    map[string]string
	env      config.Env
}

// hadoopFiles are each read from the first directory that contains them, as from a class path.
var hadoopFiles = []string{"core-site.xml", "hdfs-site.xml"}

func loadHadoop(s settings, env config.Env) (hadoop, error) {
	h := hadoop{settings: s, files: map[string]string{}, env: env}
	for _, name := range hadoopFiles {
		for _, dir := range hadoopDirs(env) {
			found, err := h.read(filepath.Join(dir, name))
			if err != nil {
				return hadoop{}, err
			}
			if found {
				break
			}
		}
	}
	return h, nil
}

// hadoopDirs returns the configuration directories on the class path of Spark's Worker, and
// Hadoop's own.
func hadoopDirs(env config.Env) []string {
	var dirs []string
	add := func(variable, sub string) {
		if v := env.Get(variable); v != "" {
			dirs = append(dirs, filepath.Join(v, sub))
		}
	}
	add("SPARK_CONF_DIR", "")
	if env.Get("SPARK_CONF_DIR") == "" {
		add("SPARK_HOME", "conf")
	}
	add("HADOOP_CONF_DIR", "")
	add("YARN_CONF_DIR", "")
	add("HADOOP_HOME", "etc/hadoop")
	return dirs
}

func (h hadoop) read(path string) (found bool, err error) {
	raw, err := os.ReadFile(path)
	if errors.Is(err, fs.ErrNotExist) {
		return false, nil
	}
	var file struct {
		Property []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	if err == nil {
		err = xml.Unmarshal(raw, &file)
	}
	if err != nil {
		return false, fmt.Errorf("%w: Hadoop's configuration %s cannot be read: %w", ErrSettings, path, err)
	}
	for _, p := range file.Property {
		h.files[strings.TrimSpace(p.Name)] = p.Value
	}
	return true, nil
}

// layer is a source of keys.
type layer struct {
	get func(key string) string
	// trusted is set for the operator's sources. Values of a submitter must not refer to those or to
	// the environment: errors and requests would reveal the worker's secrets.
	trusted bool
}

// layers returns the sources of a key, the strongest first.
func (h hadoop) layers() []layer {
	return []layer{
		{get: func(key string) string { return h.settings.driver["spark.hadoop."+key] }},
		{get: func(key string) string { v, _ := h.settings.worker("spark.hadoop." + key); return v }, trusted: true},
		{get: func(key string) string { return h.files[key] }, trusted: true},
	}
}

// get returns the value of the first key that is set, or "".
func (h hadoop) get(keys ...string) string {
	for _, key := range keys {
		for _, l := range h.layers() {
			if l.get(key) != "" {
				return h.valueIn(l, key)
			}
		}
	}
	return ""
}

var variable = regexp.MustCompile(`\$\{([^}$\s]+)\}`)

const (
	maxSubstitutions = 20      // for one value, as in Hadoop
	maxSubstitute    = 4 << 10 // bytes of a submitter's value that may replace a reference
)

// valueIn returns the value of a key in one layer, with ${key} and ${env.NAME} replaced. Unknown
// references are left as they are (Configuration.substituteVars).
func (h hadoop) valueIn(l layer, key string) string {
	left := maxSubstitutions
	return h.expand(l, key, &left)
}

func (h hadoop) expand(from layer, key string, left *int) string {
	return variable.ReplaceAllStringFunc(strings.TrimSpace(from.get(key)), func(ref string) string {
		if *left--; *left < 0 {
			return ref
		}
		name := ref[2 : len(ref)-1]
		if env, ok := strings.CutPrefix(name, "env."); ok {
			if value, set := h.env.Lookup(env); set && from.trusted {
				return value
			}
			return ref
		}
		for _, l := range h.layers() {
			switch value := l.get(name); {
			case value == "", l.trusted && !from.trusted, !l.trusted && len(value) > maxSubstitute:
			default:
				return h.expand(l, name, left)
			}
		}
		return ref
	})
}

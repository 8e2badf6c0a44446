package machine

import (
	"cmp"
	"encoding/xml"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

// confDirs returns the directories that may have this host's Spark defaults.
func (c *Config) confDirs() []string {
	dirs := []string{c.Env.Get(sparkenv.OwnDirVariable), c.Env.Get("SPARK_CONF_DIR"),
		filepath.Dir(config.DefaultPropertiesFile(c.Env))}
	for _, home := range c.Homes {
		dirs = append(dirs, cmp.Or(c.Env.Get("SPARK_CONF_DIR"), filepath.Join(home.GetDir(), "conf")))
	}
	return slices.DeleteFunc(dirs, func(dir string) bool { return dir == "" || dir == "." })
}

// sharedDerby returns the embedded metastore that this host's defaults give to all servers, or "".
func (c *Config) sharedDerby() string {
	for _, dir := range c.confDirs() {
		hive := hiveSettings(dir)
		if db := storage.SharedDerby(hive[storage.MetastoreURL]); db != "" && hive["hive.metastore.uris"] == "" {
			return strings.ToValidUTF8(db, "?")
		}
	}
	return ""
}

// hiveSettings returns the Hadoop properties of a Spark configuration directory. Its files are
// optional, and Spark reports those that are malformed.
func hiveSettings(dir string) map[string]string {
	var site struct {
		Properties []struct {
			Name  string `xml:"name"`
			Value string `xml:"value"`
		} `xml:"property"`
	}
	settings := map[string]string{}
	if text, err := os.ReadFile(filepath.Join(dir, "hive-site.xml")); err == nil && xml.Unmarshal(text, &site) == nil {
		for _, p := range site.Properties {
			settings[strings.TrimSpace(p.Name)] = strings.TrimSpace(p.Value)
		}
	}
	defaults, _ := config.ReadPropertiesFile(filepath.Join(dir, "spark-defaults.conf"))
	for key, value := range defaults {
		if name, ok := strings.CutPrefix(key, "spark.hadoop."); ok {
			settings[name] = value
		} else if name, ok := strings.CutPrefix(key, "spark.hive."); ok {
			settings["hive."+name] = value
		}
	}
	return settings
}

package storage

import (
	"path"
	"strings"
)

// MetastoreURL is Hive's property with the JDBC URL of its metastore.
const MetastoreURL = "javax.jdo.option.ConnectionURL"

// SharedDerby returns the path of an embedded Derby database if it is absolute, and therefore the
// same for all servers. It returns "" for any other JDBC URL.
func SharedDerby(url string) string {
	rest, isDerby := strings.CutPrefix(strings.TrimSpace(url), "jdbc:derby:")
	if !isDerby || strings.HasPrefix(rest, "//") {
		return ""
	}
	parts := strings.Split(rest, ";")
	name := parts[0]
	for _, attribute := range parts[1:] {
		if key, value, _ := strings.Cut(attribute, "="); name == "" && strings.TrimSpace(key) == "databaseName" {
			name = value
		}
	}
	if name = strings.TrimPrefix(strings.TrimSpace(name), "directory:"); path.IsAbs(name) {
		return name
	}
	return ""
}

package config

import (
	"maps"
	"strings"
)

// JVMProperties returns the daemon's -D options other than spark.*, such as java.security.krb5.conf.
func (c *Conf) JVMProperties() map[string]string {
	properties := maps.Clone(c.system)
	maps.DeleteFunc(properties, func(key, _ string) bool { return strings.HasPrefix(key, "spark.") })
	return properties
}

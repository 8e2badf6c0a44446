package config

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// ofMetrics matches the properties of Spark's metrics system that apply to an instance of the daemons.
var ofMetrics = regexp.MustCompile(`^spark\.metrics\.conf\.(\*|master|applications|worker)\.`)

// readersByPrefix returns the daemons that read a property as one of a group, which the catalog does not list.
func readersByPrefix(name string) Scope {
	if match := ofMetrics.FindStringSubmatch(name); match != nil {
		instance := match[1]
		return Scope{Masters: instance != "worker", Workers: instance == "worker" || instance == "*"}
	}
	return Scope{Workers: appconf.ConfiguresShuffleService(name)}
}

// UsesShuffleService reports whether the site's defaults tell drivers or Spark Connect servers to use the external
// shuffle service.
func (m *Master) UsesShuffleService(stored map[string]string) bool {
	uses := func(defaults map[string]string) bool {
		isEnabled, _ := strconv.ParseBool(strings.TrimSpace(defaults[appconf.ShuffleServiceEnabledKey]))
		return isEnabled
	}
	return uses(m.DriverDefaults(stored, m.Site.ForDrivers)) || uses(m.ServerDefaults(stored))
}

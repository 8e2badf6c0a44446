package launch

import (
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/jvm/uifilter"
)

// addUIFilter makes a driver's web UI require its UIToken. A driver with filters of its own keeps those instead.
func addUIFilter(p *preparation) error {
	const key = appconf.UIFiltersKey
	c, filter := &p.command, jars.UIFilter
	// A driver that submits another one with its own settings passes on its filter, which may be the class for
	// another Spark version.
	if filter.HasClass(c.Get(key)) {
		c.Replace(key, "")
	}
	if p.driver.spec.UIToken == "" || strings.TrimSpace(c.Get(key)) != "" {
		return nil
	}
	class := filter.Class
	if isSpark4(filepath.Join(p.sparkHome, "jars")) {
		class = filter.JakartaClass
	}
	c.Replace(key, class)
	c.SetOption(key, class)
	c.SetEnv(uifilter.Variable, p.driver.spec.UIToken)
	return p.addJar(".firesteel-ui-filter.jar", filter)
}

package config

import (
	"errors"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// ErrUnprotected marks a setting that asks for protection that Firesteel does not have yet.
var ErrUnprotected = errors.New("not supported by Firesteel yet")

// checkSecurity refuses settings that ask for authentication or encryption that masters and workers
// do not have yet: without that the cluster would be open and its operator would not know. The
// error names every such setting, one line each.
func (c *Conf) checkSecurity() error {
	r := &reader{conf: c}
	filters := r.str("", r.about(appconf.UIFiltersKey,
		"not supported; setting it prevents startup. Use a reverse proxy instead of servlet filters"))
	if strings.TrimSpace(filters) != "" {
		r.unprotected(appconf.UIFiltersKey, "the web UI cannot load Java servlet filters", "")
	}
	const programs = "spark.master.rest.allowedAppResourcePatterns"
	patterns := r.str("", r.about(programs,
		"not supported; setting it prevents startup, because it would not be enforced"))
	if strings.TrimSpace(patterns) != "" {
		r.unprotected(programs, "the patterns would not be enforced", "")
	}
	return r.err()
}

func (r *reader) unprotected(key, what, off string) {
	if strings.Contains(r.conf.env.Get(lastJVMOptions), "-D"+key+"=") {
		r.failSetting(key, fmt.Errorf("%s is set, but %w: %s. Remove it from the daemon's %s, which overrides all "+
			"other sources, and keep the daemon's ports on a trusted network", key, ErrUnprotected, what,
			lastJVMOptions))
		return
	}
	r.failSetting(key, fmt.Errorf("%s is set, but %w: %s. Remove it, or disable it for masters and workers with "+
		"SPARK_DAEMON_JAVA_OPTS=-D%s=%s, and keep their ports on a trusted network", key, ErrUnprotected,
		what, key, off))
}

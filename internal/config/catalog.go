package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// readSetting is what the code that reads a setting has recorded.
type readSetting struct {
	keys        []string // its name, and then its alternatives
	def, value  any
	description string
}

// readSettings are the settings that were read from a Conf, by name, whether they are set or not.
type readSettings struct {
	mu     sync.Mutex
	byName map[string]readSetting
}

func (r *readSettings) update(name string, change func(*readSetting)) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.byName == nil {
		r.byName = map[string]readSetting{}
	}
	s := r.byName[name]
	change(&s)
	r.byName[name] = s
}

func (r *readSettings) note(keys []string, def, value any) {
	if len(keys) > 0 {
		r.update(keys[0], func(s *readSetting) { s.keys, s.def, s.value = keys, def, value })
	}
}

func (r *readSettings) describe(name, description string) {
	r.update(name, func(s *readSetting) { s.description = description })
}

func (r *readSettings) all() map[string]readSetting {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.byName)
}

// allKeys returns the names and the alternatives of settings.
func allKeys(settings map[string]readSetting) (keys []string) {
	for _, s := range settings {
		keys = append(keys, s.keys...)
	}
	return keys
}

// own returns the keys with ownPrefix.
func own(settings map[string]readSetting) []string {
	return slices.DeleteFunc(allKeys(settings), func(name string) bool { return !strings.HasPrefix(name, ownPrefix) })
}

// catalog has all settings of masters and of workers.
type catalog struct{ masters, workers map[string]readSetting }

// allSettings finds the catalog by reading a configuration with every feature that has settings of its own.
var allSettings = sync.OnceValue(func() catalog {
	read := func(daemon func(*reader, Env)) map[string]readSetting {
		env := Env{"SPARK_LOCAL_HOSTNAME": catalogHost}
		r := &reader{conf: NewConf(map[string]string{
			appconf.AuthenticateKey: "true", appconf.AuthenticateSecretKey: "s",
			appconf.NetworkCryptoEnabledKey: "true", appconf.SSLRPCEnabledKey: "true",
			"spark.ssl.standalone.enabled": "true", "spark.executor.logs.rolling.strategy": RollByTime,
			resourcePrefix + "<name>.amount": "1",
		}, env)}
		daemon(r, env) // its errors, such as the lack of certificates, do not matter
		return r.conf.read.all()
	}
	return catalog{
		masters: read(func(r *reader, env Env) { r.master(MasterFlags{Host: new(catalogHost)}, env) }),
		workers: read(func(r *reader, env Env) { r.worker(WorkerFlags{Host: new(catalogHost)}, env) }),
	}
})

// daemonsByKey says which daemons read a property, by its name and by each alternative.
var daemonsByKey = sync.OnceValue(func() map[string]Scope {
	scopes := map[string]Scope{}
	for _, key := range allKeys(allSettings().masters) {
		scopes[key] = Scope{Masters: true}
	}
	for _, key := range allKeys(allSettings().workers) {
		scopes[key] = Scope{Masters: scopes[key].Masters, Workers: true}
	}
	return scopes
})

const catalogHost = "localhost"

// formatValue returns a value as a properties file would have it.
func formatValue(value any) string {
	switch v := value.(type) {
	case time.Duration:
		for i, unit := range []time.Duration{24 * time.Hour, time.Hour, time.Minute} {
			if v > 10*time.Minute && v%unit == 0 {
				return fmt.Sprint(int64(v/unit), []string{"d", "h", "min"}[i])
			}
		}
		if v%time.Second == 0 {
			return fmt.Sprintf("%ds", v/time.Second)
		}
		return fmt.Sprintf("%dms", v/time.Millisecond)
	case int64: // a size in bytes
		for i, suffix := range []string{"g", "m", "k"} {
			if unit := int64(1) << (30 - 10*i); v >= 1<<16 && v%unit == 0 {
				return fmt.Sprintf("%d%s", v/unit, suffix)
			}
		}
	case int:
		if v == Unlimited {
			return "unlimited"
		}
	}
	return strings.TrimSpace(fmt.Sprint(value))
}

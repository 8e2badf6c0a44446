package config

import (
	"errors"
	"fmt"
	"maps"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// ErrInvalid marks a setting of valid syntax with a value that Spark refuses.
var ErrInvalid = errors.New("invalid setting")

// Conf holds spark.* settings and converts them on reading, like Spark's
// SparkConf with its ConfigReader: values may refer to ${spark.other.key},
// ${env:NAME} and ${system:name}. It is immutable and may be shared.
type Conf struct {
	values  map[string]string
	system  map[string]string
	env     Env
	read    *readSettings
	keyring func() []string // see MasterFlags

	layers   Layers
	rejected []Ignored // see loadStored
}

// NewConf makes a Conf of values and keeps only keys that start with "spark.".
func NewConf(values map[string]string, env Env) *Conf {
	c := &Conf{values: make(map[string]string, len(values)), env: env, read: &readSettings{}}
	for k, v := range values {
		if strings.HasPrefix(k, "spark.") {
			c.values[k] = v
		}
	}
	return c
}

// load reads the -D options of the variables and the properties file. Explicit
// -D wins over the file (Spark: Utils.loadDefaultSparkProperties sets only what
// is missing). An empty path means the default file, if there is one.
func load(env Env, path string, optsVariables ...string) (*Conf, error) {
	system, err := systemProperties(env, optsVariables...)
	if err != nil {
		return nil, err
	}
	if path == "" {
		path = DefaultPropertiesFile(env)
	}
	merged := make(map[string]string)
	if path != "" {
		if merged, err = ReadPropertiesFile(path); err != nil {
			return nil, err
		}
	}
	maps.Copy(merged, system)
	c := NewConf(merged, env)
	c.system = system
	return c, nil
}

// useKeyring applies the defaults of a cluster with certificates: authentication with the secrets that
// masters and workers get with their certificates, and encryption. Each default depends on the effective
// value of the other settings, never on whether they are written out.
func (c *Conf) useKeyring(keyring func() []string) {
	if c.keyring = keyring; keyring == nil {
		return
	}
	if _, set := c.values[appconf.AuthenticateKey]; !set {
		c.values[appconf.AuthenticateKey] = "true"
	}
	r := &reader{conf: c} // invalid values are reported when the settings are read
	if _, set := c.values[appconf.NetworkCryptoEnabledKey]; !set && r.boolean(false, appconf.AuthenticateKey) &&
		!r.boolean(false, appconf.SSLRPCEnabledKey) {
		c.values[appconf.NetworkCryptoEnabledKey] = "true" // Spark uses either this or TLS
	}
}

// Keys lists all keys that are set, sorted.
func (c *Conf) Keys() []string { return slices.Sorted(maps.Keys(c.values)) }

// Raw returns a value as written, without substitution.
func (c *Conf) Raw(key string) (string, bool) {
	v, ok := c.values[key]
	return v, ok
}

// Lookup returns the substituted value of the first of the keys that is set:
// a setting's own name first, then its alternatives.
func (c *Conf) Lookup(keys ...string) (value string, ok bool, err error) {
	for _, key := range keys {
		if v, found := c.values[key]; found {
			v, err = c.substitute(v, nil)
			if err != nil {
				return "", false, settingErrorf(key, "%s: %w", key, err)
			}
			return v, true, nil
		}
	}
	return "", false, nil
}

// keyOf returns the first of a setting's keys that is set, or else its name.
func (c *Conf) keyOf(keys []string) string {
	for _, key := range keys {
		if _, isSet := c.values[key]; isSet {
			return key
		}
	}
	return keys[0]
}

var reference = regexp.MustCompile(`\$\{(?:(\w+?):)?(\S+?)\}`)

func (c *Conf) substitute(s string, seen []string) (string, error) {
	if !strings.Contains(s, "${") {
		return s, nil
	}
	var firstErr error
	out := reference.ReplaceAllStringFunc(s, func(ref string) string {
		m := reference.FindStringSubmatch(ref)
		if slices.Contains(seen, ref) {
			firstErr = fmt.Errorf("%w: circular reference %s", ErrInvalid, ref)
			return ref
		}
		value, ok := c.resolve(m[1], m[2])
		if !ok {
			return ref // Spark leaves what it cannot resolve
		}
		value, err := c.substitute(value, append(seen, ref))
		if err != nil && firstErr == nil {
			firstErr = err
		}
		return value
	})
	return out, firstErr
}

func (c *Conf) resolve(kind, name string) (string, bool) {
	switch kind {
	case "":
		return c.Raw(name)
	case "env":
		return c.env.Lookup(name)
	case "system":
		v, ok := c.system[name]
		return v, ok
	}
	return "", false
}

// Text returns the value, or def if unset.
func (c *Conf) Text(def string, keys ...string) (value string, err error) {
	defer func() { c.read.note(keys, def, value) }()
	v, ok, err := c.Lookup(keys...)
	if err != nil || !ok {
		return def, err
	}
	return v, nil
}

// Bool accepts true and false in any case.
func (c *Conf) Bool(def bool, keys ...string) (value bool, err error) {
	defer func() { c.read.note(keys, def, value) }()
	v, ok, err := c.Lookup(keys...)
	if err != nil || !ok {
		return def, err
	}
	switch strings.ToLower(strings.TrimSpace(v)) {
	case "true":
		return true, nil
	case "false":
		return false, nil
	}
	return def, settingErrorf(c.keyOf(keys), "%s should be boolean (true or false), but was %q: %w", keys[0], v,
		ErrMalformed)
}

// Int accepts a 32 bit number, the range of Spark's intConf.
func (c *Conf) Int(def int, keys ...string) (value int, err error) {
	defer func() { c.read.note(keys, def, value) }()
	v, ok, err := c.Lookup(keys...)
	if err != nil || !ok {
		return def, err
	}
	n, err := strconv.ParseInt(strings.TrimSpace(v), 10, 32)
	if err != nil {
		return def, settingErrorf(c.keyOf(keys), "%s should be int, but was %q: %w", keys[0], v, ErrMalformed)
	}
	return int(n), nil
}

// Seconds reads a plain number of seconds (Spark's longConf, which takes no
// unit). Spark's own texts in the form "60s" are taken too, which Spark would
// refuse.
func (c *Conf) Seconds(def time.Duration, keys ...string) (time.Duration, error) {
	return c.Time(def, time.Second, keys...)
}

// Time reads a time string; a bare number counts in unit.
func (c *Conf) Time(def, unit time.Duration, keys ...string) (value time.Duration, err error) {
	defer func() { c.read.note(keys, def, value) }()
	v, ok, err := c.Lookup(keys...)
	if err != nil || !ok {
		return def, err
	}
	d, err := ParseTime(v, unit)
	if err != nil {
		return def, settingErrorf(c.keyOf(keys), "%s: %w", keys[0], err)
	}
	return d, nil
}

// Bytes reads a size; a bare number counts in unit.
func (c *Conf) Bytes(def, unit int64, keys ...string) (value int64, err error) {
	defer func() { c.read.note(keys, def/unit, value) }()
	v, ok, err := c.Lookup(keys...)
	if err != nil || !ok {
		return def, err
	}
	parse := ParseBytes
	if strings.HasPrefix(keys[0], ownPrefix) {
		parse = ParseSize
	}
	b, err := parse(v, unit)
	if err != nil {
		return def, settingErrorf(c.keyOf(keys), "%s: %w", keys[0], err)
	}
	return b, nil
}

// reader reads many settings in a row and keeps every error, so that an
// operator sees all of them at once.
type reader struct {
	fromSetup bool // see MasterFlags.FromSetup

	conf *Conf
	errs []error
}

// about records the description of a setting, and returns its key. The description may have Markdown links that are
// relative to docs/reference.
func (r *reader) about(key, description string) string {
	r.conf.read.describe(key, description)
	return key
}

func (r *reader) fail(err error) {
	if err != nil {
		r.errs = append(r.errs, err)
	}
}

// failSetting records an error in a setting, which may be valid with other values of the conflicting settings.
func (r *reader) failSetting(key string, err error, conflicts ...string) {
	if err != nil {
		r.fail(&SettingError{Name: key, Err: err, conflicts: conflicts})
	}
}

// refuse records a value that fails Spark's check, in Spark's wording.
func (r *reader) refuse(key, value, why string, conflicts ...string) {
	r.failSetting(key, fmt.Errorf("'%s' in %s is invalid. %s: %w", value, key, why, ErrInvalid), conflicts...)
}

func (r *reader) str(def string, keys ...string) string {
	v, err := r.conf.Text(def, keys...)
	r.fail(err)
	return v
}

func (r *reader) boolean(def bool, keys ...string) bool {
	v, err := r.conf.Bool(def, keys...)
	r.fail(err)
	return v
}

func (r *reader) integer(def int, keys ...string) int {
	v, err := r.conf.Int(def, keys...)
	r.fail(err)
	return v
}

// atLeast reads an int with a lower bound.
func (r *reader) atLeast(min, def int, why string, keys ...string) int {
	r.conf.read.note(keys, def, def)
	// "unlimited" is how clusterctl settings and the reference show that default.
	if text, set, err := r.conf.Lookup(keys...); err == nil && (!set || def == Unlimited && text == "unlimited") {
		return def
	}
	before := len(r.errs)
	v := r.integer(def, keys...)
	if len(r.errs) == before && v < min && v != def { // the default may be below min, where it means "none"
		r.refuse(r.conf.keyOf(keys), strconv.Itoa(v), why)
	}
	return v
}

func (r *reader) seconds(def time.Duration, keys ...string) time.Duration {
	v, err := r.conf.Seconds(def, keys...)
	r.fail(err)
	return v
}

func (r *reader) duration(def, unit time.Duration, keys ...string) time.Duration {
	v, err := r.conf.Time(def, unit, keys...)
	r.fail(err)
	return v
}

func (r *reader) bytes(def, unit int64, keys ...string) int64 {
	v, err := r.conf.Bytes(def, unit, keys...)
	r.fail(err)
	return v
}

func (r *reader) err() error { return errors.Join(r.errs...) }

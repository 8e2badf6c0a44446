package fetch

import (
	"cmp"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/redact"
)

// hadoopSettings are the settings of one fetch that override Hadoop's site files.
//
// A driver inherits the worker's environment and reads its site files, but it never sees the
// worker's spark.hadoop.* and system properties. Hadoop settings can name servers, classes, scripts
// and files, so whoever chooses them controls the fetch. A fetch therefore gets either the secrets
// among the worker's properties or the submitter's settings, never both.
type hadoopSettings struct {
	values map[string]string // by Hadoop key
	system map[string]string // Java system properties
	// private is set if values or system contain secrets of the worker.
	private bool
	secrets []string // values to remove from error messages
	note    string   // what was left out, for error messages
}

const hadoopPrefix = "spark.hadoop."

var (
	secretKey = regexp.MustCompile(`(?i)secret|passw|passphrase|token($|\.value)|refresh\.token|` +
		`(access|account|private|api)[._]?key|[._]key$|\.sas\.|credentials?$|` +
		`(encryption|provided)-key($|\.)|pemfilecontent`)
	// connectionKey matches the keys by which a submitter chooses a server or an identity. A key that is
	// missing here is ignored when the worker has secrets, so the list does not protect them.
	connectionKey = regexp.MustCompile(`(?i)(endpoint|proxy\.host|defaultFS|nameservices|keyfile|provider\.path)$|` +
		`-address|mounttable`)
	// harmlessSetting matches KEY=VALUE of a submitter that cannot redirect a request or run code.
	harmlessSetting = regexp.MustCompile(`^fs\.s3a\.(bucket\.[a-z0-9.-]+\.)?` +
		`(path\.style\.access|endpoint\.region|checksum\.validation|retry\.throttle\.(limit|interval))=[\w-]+$`)
)

func isSecret(key, value string) bool {
	if key == "javax.net.ssl.trustStorePassword" && value == "changeit" { // the JDK's default
		return false
	}
	return value != "" && secretKey.MatchString(key) || redact.HasURLPassword(value)
}

// mergeHadoopSettings combines the settings of the worker and the submitter. known are keys to look
// up in addition to Config.PropertyKeys.
func mergeHadoopSettings(r *request, env config.Env, known []string) hadoopSettings {
	worker := workerHadoopSettings(r, known)
	h := hadoopSettings{values: maps.Clone(worker), system: maps.Clone(r.cfg.SystemProperties)}
	maps.DeleteFunc(h.system, func(key, _ string) bool { // these describe the daemon's own process
		return strings.HasPrefix(key, "log4j") || strings.HasPrefix(key, "com.sun.management.")
	})
	submitter := submitterHadoopSettings(r, worker)
	workerSecrets := h.secretKeys()
	h.secrets = slices.Collect(maps.Values(r.secrets))
	h.collectSecrets(workerSecrets, submitter, env)
	workerSecrets = slices.DeleteFunc(workerSecrets, func(key string) bool {
		if foreign(key, r.url) {
			h.remove(key)
		}
		return foreign(key, r.url)
	})
	reason := redirection(r.url, submitter, worker)
	switch {
	case len(workerSecrets) == 0:
	case reason != "":
		h.remove(workerSecrets...)
		h.note = fmt.Sprintf("the worker's credentials (%s) were not used because %s", workerSecrets[0], reason)
	default:
		h.private = true
		for _, key := range slices.Sorted(maps.Keys(submitter)) {
			if !harmlessSetting.MatchString(key + "=" + submitter[key]) {
				delete(submitter, key)
				h.note = "the worker's credentials were used, so driver settings such as " + hadoopPrefix + key +
					" were ignored"
			}
		}
	}
	h.addS3Environment(env)
	for key := range submitter {
		if prefix, ok := strings.CutSuffix(key, "access.key"); ok { // a token belongs to one key
			h.values[prefix+"session.token"] = ""
		}
	}
	maps.Copy(h.values, submitter)
	return h
}

// secretKeys returns the keys of secrets, and the keys that their values refer to.
func (h *hadoopSettings) secretKeys() []string {
	var keys []string
	for _, settings := range []map[string]string{h.values, h.system} {
		for _, key := range slices.Sorted(maps.Keys(settings)) {
			if isSecret(key, settings[key]) {
				keys = append(keys, key)
			}
		}
	}
	for i := 0; i < len(keys); i++ {
		for _, ref := range reference.FindAllStringSubmatch(h.values[keys[i]], -1) {
			if name := ref[1]; h.values[name]+h.system[name] != "" && !slices.Contains(keys, name) {
				keys = append(keys, name)
			}
		}
	}
	return keys
}

func (h *hadoopSettings) remove(keys ...string) {
	for _, key := range keys {
		delete(h.values, key)
		delete(h.system, key)
	}
}

// workerHadoopSettings returns the worker's spark.hadoop.* by Hadoop key.
func workerHadoopSettings(r *request, known []string) map[string]string {
	keys := slices.Clone(known)
	for _, property := range r.cfg.PropertyKeys {
		if key, ok := strings.CutPrefix(property, hadoopPrefix); ok {
			keys = append(keys, key)
		}
	}
	found := map[string]string{}
	for _, key := range keys {
		if value, set := r.cfg.Properties(hadoopPrefix + key); set {
			found[key] = value
		}
	}
	return found
}

// submitterHadoopSettings returns those spark.hadoop.* of the driver that change the worker's. References
// to its own keys and secrets are expanded. Others are escaped, so that Hadoop does not expand them.
func submitterHadoopSettings(r *request, worker map[string]string) map[string]string {
	properties := r.driverProperties()
	own := func(key string) (string, bool) {
		if value, set := r.secretOf(key); set {
			return value, true
		}
		value, set := properties[hadoopPrefix+key]
		return value, set && len(value) <= maxSubstitute
	}
	found := map[string]string{}
	for property, value := range properties {
		key, ok := strings.CutPrefix(property, hadoopPrefix)
		if !ok || strings.TrimSpace(key) == "" || value == "" || value == worker[key] && !isSecret(key, value) {
			continue
		}
		if option, ok := strings.CutPrefix(key, s3Prefix); ok && worker[bucketPrefix(r.url.Host)+option] != "" {
			continue // the setting of the bucket takes precedence
		}
		found[key] = strings.ReplaceAll(expand(value, own), "${", `$\{`)
	}
	return found
}

// storageSystems are the key prefixes that apply to some URL schemes only.
var storageSystems = []struct{ prefixes, schemes []string }{
	{[]string{"dfs.", "fs.defaultFS", "fs.viewfs."}, []string{"hdfs", "webhdfs", "swebhdfs"}},
	{[]string{s3Prefix, "fs.s3.", "fs.s3n."}, []string{"s3a", "s3", "s3n"}},
	{[]string{"fs.azure."}, azureSchemes},
	{[]string{"fs.gs.", "google.cloud."}, []string{"gs"}},
	{[]string{"javax.jdo.", "hive.", "mapreduce.", "yarn.", "parquet.", "orc."}, nil},
}

var azureSchemes = []string{"abfs", "abfss", "wasb", "wasbs"}

// foreign reports whether a key configures another storage system or bucket than that of the URL.
func foreign(key string, u *url.URL) bool {
	if isS3(u) && strings.HasPrefix(key, s3Prefix+"bucket.") {
		return !strings.HasPrefix(key, bucketPrefix(u.Host))
	}
	ofKey, ofURL := -1, -1
	for i, s := range storageSystems {
		if slices.ContainsFunc(s.prefixes, func(p string) bool { return strings.HasPrefix(key, p) }) {
			ofKey = i
		}
		if slices.Contains(s.schemes, u.Scheme) {
			ofURL = i
		}
	}
	return ofKey >= 0 && ofURL >= 0 && ofKey != ofURL
}

// redirection returns how the submitter has chosen the server or the identity of a fetch, or "".
func redirection(u *url.URL, submitter, worker map[string]string) string {
	for _, key := range slices.Sorted(maps.Keys(submitter)) {
		value := submitter[key]
		credential := isSecret(key, value) && !strings.Contains(key, "encryption") // that key is usually for writes
		if !foreign(key, u) && (credential || connectionKey.MatchString(key) || strings.Contains(value, "Anonymous")) {
			return "the driver sets " + hadoopPrefix + key
		}
	}
	if leaksToken(u, worker) {
		return "the worker has no settings for " + u.Host
	}
	return ""
}

// addS3Environment applies AWS_* as SparkHadoopUtil does: below spark.hadoop.*, above the site files.
func (h *hadoopSettings) addS3Environment(env config.Env) {
	if url := env.Get("AWS_ENDPOINT_URL"); url != "" && h.values[s3Prefix+"endpoint"] == "" {
		h.values[s3Prefix+"endpoint"] = url
	}
	access, secret := env.Get("AWS_ACCESS_KEY_ID"), env.Get("AWS_SECRET_ACCESS_KEY")
	if access != "" && secret != "" && h.values[s3Prefix+"access.key"] == "" {
		h.values[s3Prefix+"access.key"], h.values[s3Prefix+"secret.key"] = access, secret
		h.values[s3Prefix+"session.token"] = env.Get("AWS_SESSION_TOKEN")
	}
}

// collectSecrets notes the values that error messages must not contain.
func (h *hadoopSettings) collectSecrets(workerKeys []string, submitter map[string]string, env config.Env) {
	for _, key := range workerKeys {
		h.secrets = append(h.secrets, strings.TrimSpace(cmp.Or(h.values[key], h.system[key])))
	}
	for _, settings := range []map[string]string{submitter, env} {
		for key, value := range settings {
			if isSecret(key, value) {
				h.secrets = append(h.secrets, strings.TrimSpace(value))
			}
		}
	}
	const shortest = 6 // replacing shorter values would garble the message
	h.secrets = slices.DeleteFunc(h.secrets, func(value string) bool { return len(value) < shortest })
	slices.SortFunc(h.secrets, func(a, b string) int { return cmp.Compare(len(b), len(a)) })
}

// oneLine returns a message of Hadoop as one short line without secrets.
func (h hadoopSettings) oneLine(text string) string {
	const limit = 700
	text = strings.Join(strings.Fields(redact.URLsAndQueries(h.hide(text))), " ")
	if len(text) > limit {
		text = text[:limit] + "..."
	}
	return strings.ToValidUTF8(text, "")
}

func (h hadoopSettings) hide(text string) string {
	for _, secret := range h.secrets {
		text = strings.ReplaceAll(text, secret, redact.Mark)
	}
	return text
}

// annotate removes secrets from an error, and adds which settings were left out.
func (h hadoopSettings) annotate(err error) error {
	if err != nil && h.hide(err.Error()) != err.Error() {
		err = &javaError{text: h.hide(err.Error()), kind: err}
	}
	if err == nil || h.note == "" {
		return err
	}
	return fmt.Errorf("%w (%s)", err, h.oneLine(h.note))
}

var reference = regexp.MustCompile(`\$\{([^}$\s]+)\}`)

const (
	maxSubstitutions = 20      // for one value, as in Hadoop
	maxSubstitute    = 4 << 10 // bytes of a submitter's value that may replace a reference
)

// expand replaces each ${name} that lookup knows, recursively.
func expand(value string, lookup func(name string) (string, bool)) string {
	left := maxSubstitutions
	var replace func(string) string
	replace = func(ref string) string {
		value, ok := lookup(ref[2 : len(ref)-1])
		if left--; !ok || left < 0 {
			return ref
		}
		return reference.ReplaceAllStringFunc(value, replace)
	}
	return reference.ReplaceAllStringFunc(value, replace)
}

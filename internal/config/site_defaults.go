package config

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/spark/sparkenv"
)

// KeySparkDefaults is the masters' setting that gives the site's defaults to drivers from REST and clusterctl.
// As a property of a driver, it overrides that setting, and makes the worker add the defaults of its host.
const KeySparkDefaults = "spark.firesteel.submission.sparkDefaults"

// SiteDefaults are the properties for applications in the spark-defaults.conf files of a master.
type SiteDefaults struct {
	Properties map[string]string // references such as ${env:NAME} are left to the driver
	ForDrivers bool              // they apply to submitted drivers, not only to Spark Connect servers
	// FormerlyForDrivers is the value that ForDrivers had in releases before 0.10.0.
	FormerlyForDrivers bool

	hadNoFiles bool // see MasterFlags.HadNoDriverFiles
	withheld   []Ignored
}

// OfBackup returns a copy of m whose Site.FormerlyForDrivers is that of the cluster from which a backup comes. stored
// has the settings in the backup.
func (m *Master) OfBackup(stored map[string]string, hadCertificates bool) *Master {
	next := *m
	value, isStored := stored[KeySparkDefaults]
	switch {
	case m.Overrides(KeySparkDefaults):
	case isStored:
		next.Site.FormerlyForDrivers = strings.EqualFold(strings.TrimSpace(value), "true")
	case hadCertificates && m.HasKeyring(): // a restore with the keys also brings the marks in the credentials
		next.Site.FormerlyForDrivers = !m.Site.hadNoFiles
	default:
		next.Site.FormerlyForDrivers = hadCertificates
	}
	return &next
}

// ReadSiteDefaults returns the properties of a spark-defaults.conf that are meant for drivers.
func ReadSiteDefaults(path string) (map[string]string, error) {
	properties, err := ReadPropertiesFile(path)
	maps.DeleteFunc(properties, func(key, value string) bool {
		noOption := strings.Contains(key, "=") || strings.ContainsFunc(key, unicode.IsControl) ||
			strings.Contains(value, "\x00")
		return noOption || !appconf.IsSiteDefault(key, value)
	})
	return properties, err
}

// siteDefaults reads the files in the order of the daemon's own precedence. Options and a properties file with
// another name are private to the daemon.
func (r *reader) siteDefaults(flags MasterFlags, redaction *regexp.Regexp) SiteDefaults {
	s := SiteDefaults{ForDrivers: r.boolean(true, r.about(KeySparkDefaults,
		"give drivers from REST and clusterctl the [site "+
			"defaults](../operations/settings.md#site-defaults)"))}
	_, isSet := r.conf.Raw(KeySparkDefaults)
	s.hadNoFiles = flags.HadNoDriverFiles
	wasOffByDefault := s.hadNoFiles && !isSet
	s.FormerlyForDrivers = s.ForDrivers && !wasOffByDefault
	isSecret := func(key, value string) bool { return looksSecret(redaction, key, value) }
	s.add(DefaultPropertiesFile(r.conf.env), isSecret, nil)
	if dir := r.conf.env.Get(sparkenv.OwnDirVariable); dir != "" {
		s.add(filepath.Join(dir, defaultPropertiesFile), isSecret, appconf.IsAppliedByDaemons)
	}
	if filepath.Base(flags.PropertiesFile) == defaultPropertiesFile {
		s.add(flags.PropertiesFile, isSecret, nil)
	}
	return s
}

// add adds the properties of a file, except those for which skip, which may be nil, returns true.
func (s *SiteDefaults) add(path string, isSecret func(key, value string) bool, skip func(key string) bool) {
	if path == "" || sparkenv.Missing(path) {
		return
	}
	properties, err := ReadSiteDefaults(path)
	if err != nil { // the daemon itself reads a --properties-file instead
		s.withheld = append(s.withheld, Ignored{path, "not applied to applications: " + err.Error()})
	}
	public := readableByAll(path)
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		isSkipped := skip != nil && skip(key)
		switch value := properties[key]; {
		case key == appconf.LocalDirKey || isSkipped: // of this host
		case !public && isSecret(key, value):
			s.withheld = append(s.withheld, Ignored{key, "not passed to applications, because it may be a secret and " +
				"not all accounts can read " + path + "; to share it with all users, move it to a " +
				"spark-defaults.conf that they can read, or only for Spark Connect servers set " +
				ConnectDefaultPrefix + key + " in the master's properties file"})
		case s.Properties == nil:
			s.Properties = map[string]string{key: value}
		default:
			s.Properties[key] = value
		}
	}
}

func looksSecret(redaction *regexp.Regexp, key, value string) bool {
	isRedacted := redaction.MatchString(key) || redaction.MatchString(value)
	isRedactedSecret := isRedacted && !redact.IsAboutSecrets(key, value)
	return redact.MayBeSecret(key, value) || isRedactedSecret
}

// readableByAll reports whether the permissions of a file and its directories let every account read it.
func readableByAll(path string) bool {
	path, err := filepath.Abs(path)
	if err == nil {
		path, err = filepath.EvalSymlinks(path)
	}
	for need := os.FileMode(0o004); err == nil; path, need = filepath.Dir(path), 0o001 {
		var info os.FileInfo
		if info, err = os.Stat(path); err != nil || info.Mode()&need == 0 {
			break
		}
		if path == filepath.Dir(path) {
			return true
		}
	}
	return false
}

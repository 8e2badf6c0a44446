package config

import (
	"cmp"
	"fmt"
	"maps"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/spark/libraries"
)

// These stored settings tell clusterd setup what each worker needs.
const (
	KeySparkVersions = setupPrefix + "sparkVersions"
	KeyLibraries     = setupPrefix + "libraries"
	KeyNFSExport     = setupPrefix + "nfsExport"

	setupPrefix = "spark.firesteel.setup."
)

// restFilterPrefix begins the parameters of the filter that protects the masters' REST API.
const restFilterPrefix = "spark.org.apache.spark.ui.JWSFilter.param."

// clusterWide are the prefixes of the daemons' settings that the cluster may store. All others belong to a host, so a
// new setting is safe until it is listed here. List no address, resource, key, account or program, and nothing that
// isolates users, that a quorum needs in order to start, or that the reload of a worker cannot change. The
// exception is the shuffle service, on which drivers and workers must agree: a reload only starts it.
var clusterWide = strings.Fields(`
	spark.acls. spark.admin.acls spark.modify.acls spark.ui.view.acls spark.ui.killEnabled spark.ui.reverseProxy
	spark.ui.requestHeaderSize spark.port.maxRetries spark.shuffle.service. spark.resources.discoveryPlugin
	spark.ui.strictTransportSecurity spark.dead. spark.deploy. spark.decommission.enabled spark.master.use
	spark.master.ui.title spark.master.ui.historyServerUrl spark.master.ui.decommission. spark.worker.timeout
	spark.firesteel.connect. spark.firesteel.eventLog. spark.firesteel.jobs. spark.firesteel.schedules.
	spark.firesteel.history.idleTimeout spark.firesteel.history.memory
	spark.firesteel.submission. spark.firesteel.uploads. spark.firesteel.ui.oidc. spark.firesteel.storage.dir
	spark.firesteel.worker.massLoss. spark.firesteel.worker.quarantine. spark.firesteel.worker.replaceAfter
	spark.executor.logs.rolling. spark.storage.cleanupFiles spark.worker.cleanup.
	spark.worker.ui.retained spark.firesteel.worker.archives. spark.firesteel.worker.cleanup.
	spark.firesteel.worker.classData.enabled spark.firesteel.worker.classData.maxSize spark.firesteel.worker.disk.
	spark.firesteel.worker.driverMaxBackOff spark.firesteel.worker.eventLog.
	spark.firesteel.worker.memoryBurst spark.firesteel.worker.migrateBlocks spark.firesteel.worker.packages.
	spark.firesteel.worker.python.downloads spark.firesteel.worker.python.installTimeout
	spark.firesteel.worker.python.maxSize spark.firesteel.worker.restoreTimeout`)

// Scope says who reads a stored setting. The zero value means that the setting cannot be stored.
type Scope struct {
	Masters, Workers bool // at their start or reload
	Drivers          bool // at their submission
	Setup            bool
}

// ScopeOf returns the scope of a property.
func ScopeOf(name string) Scope {
	if property, forServers := strings.CutPrefix(name, ConnectDefaultPrefix); forServers {
		return Scope{Drivers: appconf.IsSiteDefault(property, "")}
	}
	daemons := daemonsByKey()[name]
	switch isListed := func(prefix string) bool { return strings.HasPrefix(name, prefix) }; {
	case name == KeySparkVersions, name == KeyLibraries, name == KeyNFSExport:
		return Scope{Setup: true}
	case daemons == Scope{}:
		isSecurity := strings.HasPrefix(name, "spark.network.crypto.") // it must match that of the daemons
		daemons = readersByPrefix(name)
		daemons.Drivers = appconf.IsSiteDefault(name, "") && !isSecurity
		return daemons
	case slices.ContainsFunc(clusterWide, isListed):
		daemons.Drivers = appconf.IsSiteDefault(name, "") && !appconf.IsAppliedByDaemons(name)
		return daemons
	}
	return Scope{}
}

// OnlyWorkersRead reports whether a property configures workers, and neither masters nor drivers.
func OnlyWorkersRead(name string) bool {
	return daemonsByKey()[name] == Scope{Workers: true} && !ScopeOf(name).Drivers
}

// selected returns the stored settings of some readers, without any that no version would have stored.
func selected(stored map[string]string, reads func(Scope) bool) map[string]string {
	values := maps.Clone(stored)
	maps.DeleteFunc(values, func(name, value string) bool {
		return !reads(ScopeOf(name)) || checkApplicable(name, value) != nil
	})
	return values
}

// StoredForWorkers returns the stored settings that the host of a worker needs.
func StoredForWorkers(stored map[string]string) map[string]string {
	values := maps.Clone(stored)
	maps.DeleteFunc(values, func(name, _ string) bool { return !ScopeOf(name).Workers && !ScopeOf(name).Setup })
	return values
}

// maxStoredName is the most characters in the name of a stored setting.
const maxStoredName = 256

var (
	// storedName does not limit the length, because a counted repetition of this class takes 5 MiB.
	storedName = regexp.MustCompile(`^spark\.[^\s=\p{C}]+$`)
	nfsExport  = regexp.MustCompile(`^(\w[\w.-]*|\[[[:xdigit:]:]+\]):/[\w./@+-]*$`)
	// trailingComment leaves out values such as "Cluster #2".
	trailingComment = regexp.MustCompile(`\S\s+#+(\s|\pL)`)
	// systemDirs cannot hold the storage directory, in which a privileged worker gives directories to users.
	systemDirs = regexp.MustCompile(
		`^/((bin|boot|dev|etc|lib\w*|proc|root|run|sbin|sys|usr|opt/firesteel|var/(run|spool|lib/firesteel))(/|$)|$)`)
	// localStorage is the exception: a cluster that has begun on one host has its tables there.
	localStorage = regexp.MustCompile(`^/var/lib/firesteel/(worker/\.local/share/firesteel/)?storage/[\w-]+$`)
)

func isSystemDir(path string) bool {
	return systemDirs.MatchString(path) && !localStorage.MatchString(path)
}

// CheckStored returns a SettingError if the cluster cannot store a property, whatever the other settings are. The error
// never has the value of a secret.
func CheckStored(name, value string) error {
	err := checkApplicable(name, value)
	if err == nil || ScopeOf(name).Setup { // the errors of those settings quote their values
		err = cmp.Or(checkSecrets(name, value), err)
	}
	if err != nil {
		return &SettingError{Name: name, Err: err}
	}
	return nil
}

// checkApplicable returns an error if a stored value must not be applied.
func checkApplicable(name, value string) error {
	scope := ScopeOf(name)
	isKnown := func(own string) bool { return matchesName(own, name) }
	refersToSecret := name == keyOIDCSecret && variableReference.FindString(value) == value
	isExpandedByDaemons := daemonsByKey()[name] != Scope{} || scope.Setup
	isControl := func(r rune) bool { return unicode.IsControl(r) && !unicode.IsSpace(r) }
	switch {
	case !storedName.MatchString(name) || utf8.RuneCountInString(name) > maxStoredName:
		return fmt.Errorf("invalid name %.80q: use the name of a Spark property, such as spark.sql.session.timeZone",
			name)
	case strings.HasPrefix(name, ownPrefix) && !slices.ContainsFunc(ownNames(), isKnown):
		return fmt.Errorf("unknown setting %s: did you mean %s?", name, nearestName(name))
	case scope == Scope{}:
		return fmt.Errorf("%s cannot be stored: %s", name, whyNotStored(name))
	case !utf8.ValidString(value) || strings.ContainsFunc(value, isControl):
		return fmt.Errorf("invalid value of %s: it has control characters, or is not UTF-8", name)
	case trailingComment.MatchString(value):
		return fmt.Errorf("invalid value of %s: Spark reads a comment after a value as part of it; put the comment "+
			"on its own line", name)
	case isExpandedByDaemons && !refersToSecret && strings.Contains(value, "${"):
		return fmt.Errorf("%s cannot be stored: a reference could reveal the keys of a host; store the value itself",
			name)
	case name == storage.Setting && isSystemDir(filepath.Clean(value)):
		return fmt.Errorf("%s cannot be stored: %s is a system directory", name, value)
	}
	if err := checkSetupSetting(name, value); err != nil {
		return fmt.Errorf("invalid value of %s: %w", name, err)
	}
	return nil
}

// whyNotStored explains a property that has no scope.
func whyNotStored(name string) string {
	const ofHost = "it belongs to a host, so keep it in the host's spark-defaults.conf"
	if property, forServers := strings.CutPrefix(name, ConnectDefaultPrefix); forServers {
		return property + " is not a default that Spark Connect servers can have"
	}
	switch isOfDaemons := daemonsByKey()[name] != (Scope{}); {
	case NewConf(map[string]string{name: "set"}, nil).checkSecurity() != nil:
		return "it is not supported, and in a host's spark-defaults.conf it prevents the daemons from starting"
	case name == appconf.AuthenticateKey, name == appconf.AuthenticateSecretKey, name == keyAuthSecretFile:
		return "it belongs to a host; omit it on a cluster from clusterd setup or init, which always authenticates, " +
			"and otherwise keep it in the host's spark-defaults.conf"
	case name == appconf.RedactionRegexKey:
		return ofHost + "; drivers get it from that file if " + KeySparkDefaults + " is true"
	case isOfDaemons, strings.HasPrefix(name, resourcePrefix), strings.HasPrefix(name, restFilterPrefix):
		return ofHost
	case appconf.ScopeOf(name) == appconf.Cluster && strings.HasPrefix(name, "spark.connect."):
		return "the cluster chooses it for each Spark Connect server, so omit it"
	}
	if reason := whyIgnored(name); reason != "" {
		return "it has no effect (" + reason + ")"
	}
	if strings.HasPrefix(name, "spark.history.") {
		return "it belongs to a History Server, so keep it in the configuration of that server"
	}
	return "it belongs to a host or one application, so set it in the submissions or on the clients that need it"
}

func checkSetupSetting(name, value string) error {
	if name == KeyNFSExport && !nfsExport.MatchString(value) {
		return fmt.Errorf("%.80q is not of the form HOST:/PATH", value)
	}
	for _, item := range SplitList(value) {
		var err error
		switch name {
		case KeySparkVersions:
			_, err = libraries.FindSpark(item)
		case KeyLibraries:
			err = libraries.CheckName(item)
		}
		if err != nil {
			return err
		}
	}
	return nil
}

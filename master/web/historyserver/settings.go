package historyserver

import (
	"crypto/sha256"
	"fmt"
	"maps"
	"net/url"
	"path"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/master/catalogs"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/secrets"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

var (
	// builtIn are the schemes of the remote file systems that every Spark has.
	builtIn = []string{"hdfs", "viewfs", "webhdfs", "swebhdfs"}
	// connectorJar matches the names of jars that may belong to the connector of a file system.
	connectorJar = regexp.MustCompile(`(?i)hadoop|aws|azure|gcs|bundle`)
	// networkOption matches the JVM options for certificates, proxies, Kerberos and the AWS SDK.
	networkOption = regexp.MustCompile(`^-D(javax\.net\.|https?\.|java\.security\.|aws\.|com\.amazonaws\.)`)
)

// specsFor returns the servers for an application, the best first. A log on a remote file system gets a server with
// the settings that it was written with. The plain one follows, since a package or an upload may be gone.
func (h *History) specsFor(a *fsm.App) []servers.Spec {
	plain := h.specFor(a)
	u, err := url.Parse(a.EventLogDir)
	if err != nil || u.Scheme == "" || u.Scheme == "file" {
		return []servers.Spec{plain}
	}
	s := h.deps.State()
	driver := commandOf(s, a)
	work := jobconf.Work{Server: true, Properties: driver.Properties()}
	given := jobconf.Resolve(s, jobconf.SiteOf(s, &h.deps.Site), work).Properties
	own := plain
	own.Properties = storageProperties(given, slices.Contains(builtIn, u.Scheme))
	own.Environment = maps.Clone(driver.Environment)
	maps.DeleteFunc(own.Environment, func(name, _ string) bool { return !strings.HasPrefix(name, "AWS_") })
	var versions []int64 // a running server has the old value of a replaced secret
	for _, text := range slices.Concat(secretref.FromProperties(given), a.Admission.Secrets) {
		b, _ := secretref.Parse(text) // Updated rejects an invalid one
		if updated, usable := secrets.Updated(s, a.Owner, b); usable {
			own.Properties[secretref.PropertyPrefix+b.Variable] = b.Reference()
			versions = append(versions, updated)
		}
	}
	catalogVersions := catalogs.Versions(s, a.Owner) // the leader adds their settings at the launch
	if name := a.Admission.Catalog; catalogVersions[name] != 0 {
		own.Properties[storage.CatalogProperty] = name
	}
	versions = slices.AppendSeq(versions, maps.Values(catalogVersions))
	options := plain.Properties[appconf.DriverExtraJavaOptionsKey] + own.Properties[appconf.DriverExtraJavaOptionsKey]
	maps.Copy(own.Properties, plain.Properties)
	own.Properties[appconf.DriverExtraJavaOptionsKey], own.Properties[config.KeySparkDefaults] = options, "true"
	slices.Sort(versions)
	digest := sha256.Sum256(fmt.Appendf(nil, "%q %q %d", own.Properties, own.Environment, slices.Compact(versions)))
	own.Name += fmt.Sprintf("+%x", digest[:8])
	return []servers.Spec{own, plain}
}

// commandOf returns the command of an application's cluster-mode driver. It is empty if that is not retained.
func commandOf(s *fsm.State, a *fsm.App) *driverspec.Command {
	d, ok := s.Driver(a.DriverID)
	if !ok && a.DriverID != "" {
		d, ok = s.CompletedDriver(a.DriverID)
	}
	if ok && d.Owner == a.Owner {
		if description, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits()); err == nil {
			return driverspec.CommandOf(&description.Command)
		}
	}
	return &driverspec.Command{}
}

// storageProperties returns the properties that decide how a file system is reached.
func storageProperties(given map[string]string, hasConnector bool) map[string]string {
	properties := maps.Clone(given)
	maps.DeleteFunc(properties, func(key, _ string) bool {
		return !appconf.ReachesStorage(key) && (hasConnector || !appconf.AddsLibraries(key))
	})
	jars := slices.DeleteFunc(config.SplitList(given[appconf.JarsKey]), func(jar string) bool {
		return hasConnector || !connectorJar.MatchString(path.Base(jar))
	})
	delete(properties, appconf.JarsKey)
	if len(jars) > 0 {
		properties[appconf.JarsKey] = strings.Join(jars, ",")
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`)
	options := given[appconf.DriverDefaultJavaOptionsKey] + " " + given[appconf.DriverExtraJavaOptionsKey]
	for _, option := range driverspec.SplitCommand(options) {
		if networkOption.MatchString(option) {
			properties[appconf.DriverExtraJavaOptionsKey] += ` "` + escape.Replace(option) + `"`
		}
	}
	return properties
}

var (
	missingConnector = regexp.MustCompile(`ClassNotFound|NoClassDefFound|No FileSystem for scheme`)
	storageFailure   = regexp.MustCompile(`(?i)credentials|forbidden|denied|aws|s3a|UnknownHost|ConnectExc|cert`)
)

// remedyFor returns the sentence that follows a server's rejection, or "".
func remedyFor(r rejection) string {
	switch {
	case missingConnector.MatchString(string(r)):
		return ". Add the file system's connector to the workers' Spark homes (for S3: clusterctl libraries add s3), " +
			"or to spark.jars.packages in the masters' spark-defaults.conf"
	case storageFailure.MatchString(string(r)):
		return ". Check the endpoint and keys. The server has the owner's secrets that the application referred to, " +
			"and the spark.hadoop.* settings of spark-defaults.conf and of a cluster-mode driver. A client-mode " +
			"application refers to secrets with " + secretref.ListProperty
	}
	return ""
}

package servers

import (
	"cmp"
	"fmt"
	"maps"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/spark/releases"
)

// DefaultName is the name of a server whose client gives none.
const DefaultName = "default"

// Spec describes a server.
type Spec struct {
	Kind fsm.ServerKind
	By   admission.Submitter // determines the server's user, account and queue
	Name string              // empty for DefaultName
	// Job is set if a Connect client needs the server.
	Job *ConnectJob
	// role and suffix are set by withRole. The suffix makes the name in the server's key unique.
	role   fsm.ServerRole
	suffix string
	// catalog is the team catalog of a Connect server whose settings select none. It may be nil.
	catalog *jobconf.Fixed
	// spareProperties distinguish a spare from the server that it stands in for.
	spareProperties map[string]string
	// System marks a server that the cluster starts for its own purposes. It is admitted to the user's default
	// queue if the requested one rejects it, and the caller of the context does not become an owner.
	System bool

	Version string // the client's Spark version, see submission.ServerRelease; may be empty
	Release string // the label of a release; replaces Version
	// A spare is assigned only if Environment, Args and Idle are empty, and Properties are a job's or empty.
	Properties, Environment map[string]string
	Args                    []string
	Idle                    time.Duration // after which an unused server exits; 0 for the default
}

// Key returns the key of the server.
func (s Spec) Key() fsm.ServerKey {
	return fsm.ServerKey{Kind: s.Kind, User: cmp.Or(s.By.User, s.By.Claimed),
		Name: cmp.Or(s.Name, DefaultName) + s.suffix}
}

func (s Spec) acceptsSpare() bool {
	return len(s.Environment)+len(s.Args) == 0 && s.Idle == 0 && (len(s.Properties) == 0 || s.Job != nil)
}

func printable(s string) bool {
	return utf8.ValidString(s) && !strings.ContainsFunc(s, unicode.IsControl)
}

func (s Spec) check() error {
	switch key := s.Key(); {
	case !s.System && !driverspec.ServerName.MatchString(cmp.Or(s.Name, DefaultName)):
		return reject("invalid server name %.70q: use 1 to 64 letters, digits, '.', '_' or '-'", s.Name)
	case catalogOf(s.Properties) != "" && teamcatalog.CheckName(catalogOf(s.Properties)) != nil:
		return reject("invalid %s %.70q: use the name of a team catalog",
			storage.CatalogProperty, s.Properties[storage.CatalogProperty])
	case len(key.User) > fsm.MaxServerText || !printable(key.User):
		return reject("invalid user name %.40q: must be at most %d bytes of printable text", key.User,
			fsm.MaxServerText)
	}
	for key, value := range s.Properties { // they become JVM options
		if key == "" || strings.Contains(key, "=") || !printable(key) || strings.Contains(value, "\x00") {
			return reject("invalid Spark property %.70q", key)
		}
	}
	if err := driverspec.CheckResources(s.Properties); err != nil {
		return reject("invalid server settings: %v", err)
	}
	return nil
}

func reject(format string, args ...any) error {
	return &fsm.Refusal{Code: fsm.CodeInvalid, Message: fmt.Sprintf(format, args...)}
}

// kind is what differs between the kinds of servers.
type kind struct {
	title       string
	oldestSpark string
}

var kinds = map[fsm.ServerKind]kind{
	fsm.HistoryServer: {title: "History Server", oldestSpark: "3.4"},
	// Spark 3 does not ship the server, and cannot check a token.
	fsm.ConnectServer: {title: "Spark Connect server", oldestSpark: releases.OldestWithConnect},
}

// defaultIdle is the idle timeout of servers other than Connect servers.
const defaultIdle = 10 * time.Minute

// idleOf returns the time after which an unused server exits.
func (m *Manager) idleOf(spec Spec) time.Duration {
	if spec.Kind == fsm.ConnectServer {
		return cmp.Or(spec.Idle, m.deps.Settings.ConnectServers.IdleTimeout, defaultIdle)
	}
	return cmp.Or(spec.Idle, defaultIdle)
}

// workOf returns what a server asks for. It has no user, whose default catalog Complete decides.
func (m *Manager) workOf(spec Spec) jobconf.Work {
	isConnect := spec.Kind == fsm.ConnectServer
	w := jobconf.Work{Server: isConnect, NoSite: !isConnect, Fixed: spec.catalog, Properties: map[string]string{},
		Defaults: map[string]string{appconf.AppNameKey: kinds[spec.Kind].title}}
	if isConnect {
		maps.Copy(w.Defaults, connectDefaults(m.idleOf(spec)))
	}
	maps.Copy(w.Properties, spec.spareProperties)
	maps.Copy(w.Properties, spec.Properties)
	return w
}

func (m *Manager) resolve(s *fsm.State, w jobconf.Work) jobconf.Result {
	return jobconf.Resolve(s, jobconf.SiteOf(s, &m.deps.Settings), w)
}

// request returns the submission of a server.
func (m *Manager) request(spec Spec) *driverspec.Request {
	s, idle := m.deps.State(), m.idleOf(spec)
	resolved := m.resolve(s, m.workOf(spec))
	properties := resolved.Properties
	given := spec.Properties
	if spec.Kind == fsm.ConnectServer {
		noteConnectDefaults(resolved, idle)
		properties[serverjar.SessionPythonProperty] = "true"
	}
	if spec.Kind == fsm.ConnectServer && len(given) > 0 {
		properties[serverjar.GivenProperty] = strings.Join(slices.Sorted(maps.Keys(given)), ",")
		properties[serverjar.ByJobProperty] = strconv.FormatBool(spec.Job != nil)
	}
	environment := map[string]string{}
	if python := properties[appconf.PysparkPythonKey]; python != "" { // a Connect server reads only the variable
		environment["PYSPARK_PYTHON"] = python
	}
	maps.Copy(environment, spec.Environment)
	properties[serverjar.IdleProperty], properties[appconf.SubmitDeployModeKey] = seconds(idle), "cluster"
	// A restart would save no session, and executors must run on the cluster.
	for _, key := range []string{appconf.DriverSuperviseKey, appconf.MasterKey, "spark.remote", "spark.api.mode"} {
		delete(properties, key)
	}
	return &driverspec.Request{MainClass: serverjar.Programs[string(spec.Kind)].Jar.Class, Args: spec.Args,
		ClientVersion: spec.Version, Properties: properties, Environment: environment}
}

// connectDefaults returns the built-in defaults of a Spark Connect server.
func connectDefaults(idle time.Duration) map[string]string {
	return map[string]string{
		// A server outlives its queries, so it holds executors only while it needs them.
		appconf.DynamicAllocationEnabledKey:               "true",
		"spark.dynamicAllocation.initialExecutors":        "1",
		"spark.dynamicAllocation.shuffleTracking.enabled": "true",
		"spark.dynamicAllocation.shuffleTracking.timeout": "5min",
		// An executor runs one task at a time, unless sizeExecutors changes that.
		appconf.ExecutorCoresKey: "1",
		// A client that loses its gateway needs the responses that were in flight again. Spark's default
		// keeps 10 MiB, which is less than one large response. Clients release what they have received.
		"spark.connect.execute.reattachable.observerRetryBufferSize": "512m",
		// Spark's own default would close a session before its server is idle.
		"spark.connect.session.manager.defaultSessionTimeout": seconds(max(idle, time.Hour)) + "s",
	}
}

// noteConnectDefaults lists the built-in defaults that a server has, which the site's file on its worker may replace.
func noteConnectDefaults(r jobconf.Result, idle time.Duration) {
	const cores = appconf.ExecutorCoresKey
	isBuiltIn := func(key string) bool { return r.Values[key].Source == jobconf.FromBuiltIn }
	if isBuiltIn(cores) { // Spark does not start with fewer than a task needs
		r.Properties[cores] = cmp.Or(r.Properties[appconf.TaskCPUsKey], r.Properties[cores])
	}
	keys := slices.Sorted(maps.Keys(connectDefaults(idle)))
	keys = slices.DeleteFunc(keys, func(key string) bool { return !isBuiltIn(key) })
	r.Properties[serverjar.DefaultsProperty] = strings.Join(keys, ",")
}

func seconds(d time.Duration) string { return strconv.Itoa(int(max(d/time.Second, 1))) }

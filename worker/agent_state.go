package worker

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"reflect"
	"time"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

// Keys of what an agent stores in its supervisor. Agents of other versions read the values: do not rename
// the keys, or the fields of their types. Packages below internal have further keys.
const (
	inheritanceKey  = "worker/inheritance"
	sessionKey      = "worker/session"
	drainKey        = "worker/drain"
	listenerKey     = "worker/listener"
	closedPortKey   = "worker/closed-port"
	applicationsKey = "application/" // followed by its id
	commandKey      = "/command"     // below launch.ExecutorKey and launch.DriverKey
)

// inheritance is what the first agent has decided for all later ones.
type inheritance struct {
	ID, Incarnation string
	Records         string // the incarnation in the work directory
	WebUIPort       int
	ClosedPort      int // see detachWatchers
	Resources       map[string][]string
	Settings        fixedSettings
}

// fixedSettings cannot change while processes are running, or while the leader knows the incarnation.
type fixedSettings struct {
	Host                        string
	Cores, MemoryMiB            int
	WorkDir                     string
	LocalDirs                   []string
	ShuffleService              bool
	ShufflePort, HTTPSPort      int
	ShuffleHome                 string
	DriverLease, DriverGrace    time.Duration
	MemoryLimit, MemoryOverhead config.MemorySize
	MemoryLimitAuto             bool
}

// exchange calls f with each setting's name, its place in the configuration, and its place in s.
func (s *fixedSettings) exchange(c *config.Worker, f func(name string, configured, fixed reflect.Value)) {
	for _, setting := range []struct {
		name              string
		configured, fixed any
	}{
		{"--host", &c.Host, &s.Host}, {"--cores", &c.Cores, &s.Cores}, {"--memory", &c.MemoryMiB, &s.MemoryMiB},
		{"--work-dir", &c.WorkDir, &s.WorkDir}, {appconf.LocalDirKey, &c.LocalDirs, &s.LocalDirs},
		{appconf.ShuffleServiceEnabledKey, &c.Shuffle.Enabled, &s.ShuffleService},
		{appconf.ShuffleServicePortKey, &c.Shuffle.Port, &s.ShufflePort},
		{appconf.WorkerShuffleServiceSparkHomeKey, &c.Shuffle.Home, &s.ShuffleHome},
		{appconf.SSLStandalonePortKey, &c.UI.TLS.Port, &s.HTTPSPort},
		{appconf.WorkerDriverLeaseKey, &c.DriverLease, &s.DriverLease},
		{appconf.WorkerDriverTerminateTimeoutKey, &c.DriverTerminateTimeout, &s.DriverGrace},
		{appconf.WorkerMemoryLimitKey, &c.Isolation.MemoryLimit, &s.MemoryLimit},
		{"spark.firesteel.worker.memoryLimit=auto", &c.Isolation.MemoryLimitAuto, &s.MemoryLimitAuto},
		{appconf.WorkerMemoryOverheadKey, &c.Isolation.MemoryOverhead, &s.MemoryOverhead},
	} {
		f(setting.name, reflect.ValueOf(setting.configured).Elem(), reflect.ValueOf(setting.fixed).Elem())
	}
}

func (w *Worker) saveInheritance() {
	i := &w.inherited
	i.ID, i.Incarnation, i.WebUIPort, i.Resources = w.id, w.incarnation, w.identity.WebUIPort, w.resources
	if w.workspace.Records != nil {
		i.Records = w.workspace.Records.Incarnation()
	}
	i.Settings.exchange(&w.cfg.Spark, func(_ string, configured, fixed reflect.Value) { fixed.Set(configured) })
	w.cfg.Supervisor.Save(inheritanceKey, i)
}

// takeOver waits until the previous agent has exited, and continues as the same worker.
func (w *Worker) takeOver(ctx context.Context) error {
	c := w.cfg.Supervisor
	if c == nil {
		return nil
	}
	if !c.Resumed() {
		return c.TakeOver(ctx)
	}
	// Every setting that can be wrong is checked before the takeover, or is fixed. Afterwards the previous
	// binary would fail in the same way.
	ips, err := resolve.Own(ctx, config.Unbracket(w.bindAddress()), resolve.Patient)
	if err != nil { // the inherited listener does not need the name
		_, err = w.isolation.NewAccounts()
	} else {
		err = w.isolation.OpenAccounts(&net.TCPAddr{IP: ips[0].AsSlice()})
	}
	if err != nil {
		return err
	}
	if err := c.TakeOver(ctx); err != nil {
		return err
	}
	if saved := new(savedSession); c.Load(sessionKey, saved) {
		resolve.Inherit(saved.Resolved)
	}
	i := &w.inherited
	if !c.Load(inheritanceKey, i) {
		return errors.New("the state of the previous agent cannot be read: drain and restart this worker")
	}
	w.incarnation, w.resources = i.Incarnation, i.Resources
	if fixed, wanted := &i.Settings, w.cfg.Spark.Shuffle; !fixed.ShuffleService { // a reload can start the service
		fixed.ShuffleService, fixed.ShufflePort, fixed.ShuffleHome = wanted.Enabled, wanted.Port, wanted.Home
		w.addsShuffleService = wanted.Enabled
	}
	w.keepsShufflePort = i.Settings.ShufflePort != w.cfg.Spark.Shuffle.Port
	i.Settings.exchange(&w.cfg.Spark, func(name string, configured, fixed reflect.Value) {
		if !reflect.DeepEqual(configured.Interface(), fixed.Interface()) {
			w.log.Warn("changed setting needs a restart of the worker", "name", name, "effective", fixed.Interface())
			configured.Set(fixed)
		}
	})
	w.restoreApplications()
	return nil
}

// savedSession is what a worker has learned from its last leader.
type savedSession struct {
	Term    uint64
	Cluster string
	Masters []byte // a clusterpb.MasterList
	// Resolved replaces the address cache for a worker without a data directory.
	Resolved map[string][]netip.Addr
}

func (w *Worker) saveSession() {
	masters, _ := proto.Marshal(&clusterpb.MasterList{Masters: w.masters.All()}) // they were received like this
	addresses := []string{config.HostPort(w.cfg.Spark.Host, 0), config.HostPort(w.cfg.Bind, 0)}
	for _, m := range w.masters.All() {
		addresses = append(addresses, m.GetRpc())
	}
	w.cfg.Supervisor.Save(sessionKey, savedSession{Term: w.terms.Highest(), Cluster: w.leader.cluster(),
		Masters: masters, Resolved: resolve.Export(append(addresses, w.cfg.Masters...))})
}

func (w *Worker) restoreSession() {
	var saved savedSession
	if !w.cfg.Supervisor.Load(sessionKey, &saved) {
		return
	}
	w.terms.Accept(saved.Term)
	w.leader.setCluster(saved.Cluster)
	var masters clusterpb.MasterList
	if proto.Unmarshal(saved.Masters, &masters) == nil {
		commands{w}.LearnMasters(&masters)
	}
}

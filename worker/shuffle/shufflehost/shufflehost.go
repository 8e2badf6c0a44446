// Package shufflehost runs Spark's external shuffle service for a worker, behind a relay if applications have
// different secrets.
package shufflehost

import (
	"context"
	"crypto/rand"
	"fmt"
	"log/slog"
	"net"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"github.com/firesteel/firesteel/worker/shuffle"
)

// Keys of what the supervisor stores. Agents of other versions use them too.
const (
	relayKey         = "shuffle-service/relay"
	relayListenerKey = "shuffle-service/relay-listener"
)

// Deps are what a Host needs of its worker.
type Deps struct {
	Log        *slog.Logger
	Spark      *config.Worker
	Env        config.Env
	HomeSetups map[string]config.HomeSetup
	Homes      *launch.SparkHomes
	Supervisor *supervisor.Client // nil for none
	Launcher   *process.Launcher
	Auth       *auth.Authenticator
	Bind       string // the address on which the relay listens
	Dir        string // for the service's own files
	Added      bool   // earlier agents ran no service
	// Owner returns the owner of an application that has had executors here.
	Owner func(appID string) (owner string, known bool)
}

// Host is a running shuffle service.
type Host struct {
	deps    Deps
	service *shuffle.Service
	relay   *shuffle.Relay // nil if all applications have one secret
}

// Start starts the shuffle service, or adopts that of an earlier agent. It returns nil if the service is disabled.
// After an error, the Host must be closed unless the next agent is to adopt it.
func Start(ctx context.Context, deps Deps) (*Host, error) {
	if !deps.Spark.Shuffle.Enabled {
		return nil, nil
	}
	h := &Host{deps: deps}
	return h, h.start(ctx)
}

// Close stops the service. h may be nil.
func (h *Host) Close() {
	if h != nil && h.relay != nil {
		h.relay.Close()
	}
	if h != nil && h.service != nil {
		h.service.Close()
	}
}

// start starts the service, and its relay if one is needed.
func (h *Host) start(ctx context.Context) error {
	settings := h.deps.Spark.Shuffle
	home, err := h.deps.Homes.ForShuffleService(settings.Home)
	if err != nil {
		return fmt.Errorf("%w: %w", shuffle.ErrUnavailable, err)
	}
	properties := map[string]string{}
	for _, key := range h.deps.Spark.Conf.Keys() {
		properties[key], _ = h.deps.Spark.Conf.Raw(key)
	}
	secret := h.deps.Spark.Auth.Newest("")
	// An adopted service keeps its port and its secret, whatever the settings are now.
	relayed := h.deps.Supervisor.Load(relayKey, new(relayTarget))
	isNew := !h.deps.Supervisor.Resumed() || h.deps.Added
	if relayed || isNew && h.deps.Spark.Auth.Several() {
		if settings.Port, secret, err = h.startRelay(settings.Port); err != nil {
			return err
		}
		for _, key := range []string{appconf.SSLRPCEnabledKey, appconf.NetworkCryptoEnabledKey,
			appconf.AuthenticateEnableSASLEncryptionKey} {
			properties[key] = "false" // between the relay and the service, on this machine
		}
	}
	h.service, err = shuffle.Start(ctx, shuffle.Config{
		Settings: settings, Home: home, Host: h.deps.Spark.Host, Env: h.deps.Env, Properties: properties,
		AuthSecret: secret, LocalDirs: h.deps.Spark.LocalDirs, Dir: h.deps.Dir, Launcher: h.deps.Launcher,
		Logger: h.deps.Log, HomeSetups: h.deps.HomeSetups, Supervisor: h.deps.Supervisor,
	})
	return err
}

// relayTarget is how the relay reaches the shuffle service.
type relayTarget struct {
	Port   int // on 127.0.0.1
	Secret string
}

// chooseRelayTarget returns the target of an earlier agent, or else a new one.
func (h *Host) chooseRelayTarget() (target relayTarget, err error) {
	if h.deps.Supervisor.Load(relayKey, &target) {
		return target, nil
	}
	free, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		return target, fmt.Errorf("%w: %w", shuffle.ErrUnavailable, err)
	}
	defer free.Close()
	target = relayTarget{Port: free.Addr().(*net.TCPAddr).Port, Secret: rand.Text()}
	h.deps.Supervisor.Save(relayKey, target)
	return target, nil
}

// startRelay starts what lets programs with different secrets use the shuffle service. It
// returns the port and the secret for the service itself.
func (h *Host) startRelay(port int) (inner int, secret string, err error) {
	target, err := h.chooseRelayTarget()
	if err != nil {
		return 0, "", err
	}
	ln, err := h.deps.Supervisor.Listen(relayListenerKey, func() (net.Listener, error) {
		return rpc.Listen("shuffle service", h.deps.Bind, port, 0)
	})
	if err != nil {
		return 0, "", fmt.Errorf("%w: with several secrets each worker on a host needs its own port: %w",
			shuffle.ErrUnavailable, err)
	}
	h.relay = shuffle.StartRelay(shuffle.RelayDeps{
		Listener: limits.ListenAuthenticated(ln, limits.Connections(0.4, 10_000), "shuffle service", h.deps.Log),
		Auth:     h.deps.Auth, Owner: h.deps.Owner, Service: config.HostPort("127.0.0.1", target.Port),
		Secret: target.Secret, Log: h.deps.Log,
	})
	return target.Port, target.Secret, nil
}

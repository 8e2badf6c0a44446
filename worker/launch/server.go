package launch

import (
	"context"
	"fmt"
	"net"
	"path/filepath"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/serverrelay"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/hostport"
	"github.com/firesteel/firesteel/rpc/authority"
)

// ServerSpec describes a driver that is an on-demand server, see package serverjar.
type ServerSpec struct {
	Kind  string
	Token string // that the server requires of its clients
	Bind  string // the address on which masters reach this worker
	// Credentials are the worker's. If they are set, the relay to the server requires TLS.
	Credentials *authority.Credentials
}

// Files in the directory of a server.
const (
	serverJarFile  = ".firesteel-service.jar"
	serverPortFile = ".firesteel-service-port"
)

const (
	serverLoopback = "127.0.0.1"
	// serverPortPoll is the interval at which the port file of a starting server is read.
	serverPortPoll = 25 * time.Millisecond
)

// prepareServer gives an on-demand server its launcher and environment.
func prepareServer(p *preparation) error {
	s, c := p.driver.spec.Server, &p.command
	program, ok := serverjar.Programs[s.Kind]
	switch {
	case !ok:
		return fmt.Errorf("unknown kind of server %q: upgrade this worker", s.Kind)
	case s.Token == "":
		return fmt.Errorf("the master sent no token for the %s server", s.Kind)
	}
	c.SetEnv(serverjar.HostVariable, serverLoopback)
	c.SetEnv(serverjar.PortFileVariable, filepath.Join(p.dir, serverPortFile))
	c.SetEnv(serverjar.TokenVariable, s.Token)
	if program.TokenVariable != "" {
		c.SetEnv(program.TokenVariable, s.Token)
	}
	if program.Jar == jars.Connect { // its Python processes are its clients, at sc://localhost
		c.SetEnv("SPARK_CONNECT_USER_AGENT", serverjar.ServerAgent)
		c.SetEnv(noProxyVariable, withoutProxy(config.EnvOf(p.builder().environment("")), "localhost"))
	}
	if program.Loopback {
		c.SetEnv("SPARK_LOCAL_IP", serverLoopback)
	}
	if link := p.home.Dir; link != "" && link != p.sparkHome { // a spare is outdated when the link is switched
		c.SetOption("firesteel.sparkHomeLink", link)
	}
	return p.addJar(serverJarFile, program.Jar)
}

// watchServer reports the port of a server once it accepts connections, and relays to it if necessary,
// until stop is called. It does nothing for other drivers.
func (r *driverRun) watchServer(dir string, report func(port int)) (stop func()) {
	if r.spec.Workload() != fsm.WorkloadServer {
		return func() {}
	}
	ctx, cancel := context.WithCancel(context.Background())
	done := make(chan struct{})
	go func() {
		defer close(done)
		for {
			if port, ok := readServerPort(filepath.Join(dir, serverPortFile)); ok {
				r.serveServer(ctx, port, report)
				return
			}
			if !delay.For(ctx, serverPortPoll) {
				return
			}
		}
	}()
	return func() { cancel(); <-done }
}

// needsRelay reports whether masters cannot connect to a server's own port. They can on a cluster without
// certificates if the worker is on loopback.
func (s *ServerSpec) needsRelay() bool { return s.Credentials != nil || s.Bind != serverLoopback }

func (r *driverRun) serveServer(ctx context.Context, port int, report func(port int)) {
	service := r.spec.Server
	if !service.needsRelay() {
		r.log.Info("server ready", "port", port)
		report(port)
		return
	}
	listen := func() (net.Listener, error) { // the supervisor keeps the port for the next agent
		return r.cfg.Supervisor.Listen(DriverKey(r.spec.RunID)+"/relay", func() (net.Listener, error) {
			return net.Listen("tcp", hostport.Join(service.Bind, 0))
		})
	}
	ln, err := listen()
	for ; err != nil; ln, err = listen() {
		r.log.Error("relay to server not opened, retrying", "error", err)
		if !delay.For(ctx, 5*time.Second) {
			return
		}
	}
	relayPort := ln.Addr().(*net.TCPAddr).Port
	r.log.Info("server ready", "port", port, "relay_port", relayPort)
	report(relayPort)
	serverrelay.Relay{Log: r.log, Credentials: service.Credentials, Token: service.Token,
		Server: hostport.Join(serverLoopback, port)}.Serve(ctx, ln)
}

// readServerPort returns the port in a file, once it is written completely.
func readServerPort(file string) (port int, ok bool) {
	number, ok := serverjar.ReadLine(file)
	n, invalid := strconv.ParseUint(number, 10, 16)
	return int(n), ok && invalid == nil && n > 0
}

package master

import (
	"cmp"
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// bind returns the address to listen on.
func (m *Master) bind() string { return cmp.Or(m.cfg.Bind, m.cfg.Spark.Host) }

// ports holds the listeners of a master.
type ports struct{ spark, web, https, rest, rpc, grpc, connect net.Listener }

// portLimit is the share of the open file limit that the connections of a port may use, and their maximum.
type portLimit struct {
	share float64
	most  int
}

// limitedPort is a listener of package limits, with its effective and its highest possible limit.
type limitedPort struct {
	what        string
	ln          net.Listener
	limit, most int
}

// portConnections returns how many connections each port has, for clusterctl doctor.
func (m *Master) portConnections() (all []*clusterpb.PortConnections) {
	for _, p := range m.limitedPorts {
		all = append(all, &clusterpb.PortConnections{Port: p.what, Open: int32(limits.OpenConnections(p.ln)),
			Limit: int32(p.limit), MaxLimit: int32(p.most)})
	}
	return all
}

func (m *Master) listen() (*ports, error) {
	m.cfg.Spark.Listener.Warn(m.log, m.cfg.Spark.Host)
	p := &ports{}
	type listener struct {
		what        string
		host        string
		port        int
		retries     int
		connections portLimit
		ln          *net.Listener
		bound       *int
	}
	all := []listener{
		{"Spark RPC (--port)", m.bind(), m.cfg.Spark.Port, 0, portLimit{0.5, 20_000}, &p.spark, &m.sparkPort},
		{"web UI (--webui-port)", m.bind(), m.cfg.Spark.UI.Port, 0, portLimit{0.05, 2000}, &p.web, &m.webPort},
		{"gRPC and Raft (--rpc-port)", m.bind(), m.cfg.RPCPort, 0, portLimit{0.2, 20_000}, &p.rpc, &m.rpcPort},
	}
	if rest := m.cfg.Spark.REST; m.rest != nil { // the one port that Spark's Master does not insist on
		all = append(all, listener{"REST submissions (--rest-port)", cmp.Or(rest.Host, m.bind()), rest.Port,
			m.cfg.Spark.PortMaxRetries, portLimit{0.05, 2000}, &p.rest, &m.restPort})
	}
	if ui := m.cfg.Spark.UI; ui.TLS.Port != 0 && ui.TLS.Port != ui.Port {
		all = append(all, listener{"web UI (spark.ssl.standalone.port)", m.bind(), ui.TLS.Port,
			m.cfg.Spark.PortMaxRetries, portLimit{0.05, 2000}, &p.https, new(int)})
	}
	if gateway := m.cfg.Connect; gateway != nil {
		all = append(all, listener{"Spark Connect (--connect-port)", m.bind(), gateway.Port, 0,
			portLimit{0.05, 2000}, &p.connect, &m.connectPort})
	}
	for _, l := range all {
		ln, err := m.listenOn(l.what, l.host, l.port, l.retries)
		if err != nil && l.ln == &p.https && m.cfg.Spark.UI.TLS.PortOptional {
			m.log.Warn("web UI not served on the default HTTPS port, only on --webui-port", "error", err)
			continue
		}
		if err != nil {
			return nil, errors.Join(err, p.close())
		}
		if l.ln == &p.rpc && m.cfg.wrapListener != nil {
			ln = m.cfg.wrapListener(ln)
		}
		limited := limits.Listen
		if l.ln == &p.spark && m.cfg.Spark.Auth.Enabled() {
			limited = limits.ListenAuthenticated
		}
		limit := limits.Connections(l.connections.share, l.connections.most)
		*l.ln, *l.bound = limited(ln, limit, l.what, m.log), ln.Addr().(*net.TCPAddr).Port
		m.limitedPorts = append(m.limitedPorts, limitedPort{l.what, *l.ln, limit, l.connections.most})
	}
	if m.rpcOnSparkPort() {
		p.spark, p.rpc = rpc.ShareSparkPort(p.spark, p.rpc, m.cfg.Credentials != nil)
	}
	return p, nil
}

// rpcOnSparkPort reports whether the Spark port accepts gRPC too. It does not if unauthenticated gRPC
// would bypass the protection of that port, or if TLS connections there may be Spark's.
func (m *Master) rpcOnSparkPort() bool {
	auth := m.cfg.Spark.Auth
	return auth.TLS == nil && (m.cfg.Credentials != nil || !auth.Enabled())
}

func (p *ports) close() error {
	var errs []error
	for _, ln := range []net.Listener{p.spark, p.web, p.https, p.rest, p.rpc, p.grpc, p.connect} {
		if ln != nil {
			errs = append(errs, ln.Close())
		}
	}
	return errors.Join(errs...)
}

// listenOn opens a port. Without --bind, it also listens on localhost for tools on this machine.
func (m *Master) listenOn(what, host string, port, retries int) (net.Listener, error) {
	listen := rpc.Listen
	if m.cfg.Bind == "" && host == m.cfg.Spark.Host {
		listen = rpc.ListenHere
	}
	ln, err := listen(what, host, port, retries)
	if m.cfg.AnyPort && errors.Is(err, rpc.ErrPortInUse) {
		return listen(what, host, 0, 0)
	}
	return ln, err
}

// warnOfLoopback warns if other hosts cannot reach this master: on many machines /etc/hosts maps
// their own name to a loopback address, such as 127.0.1.1.
func (m *Master) warnOfLoopback() {
	host := config.Unbracket(m.cfg.Spark.Host)
	if !IsLoopback(host) {
		return
	}
	misleading := !config.IsExplicitLoopback(host) && IsLoopback(config.Unbracket(m.bind()))
	awaitsOthers := m.cfg.BootstrapExpect > 1 && len(m.cfg.Join) == 0 && net.ParseIP(host) == nil
	if misleading || awaitsOthers || joinsOtherHosts(m.cfg.Join) {
		m.log.Warn("host name resolves to a loopback address, other machines cannot reach this master",
			"host", host, "hint", "correct /etc/hosts, or set --host to an address that other hosts can reach")
	}
}

// joinsOtherHosts reports whether any gossip address is not on loopback.
func joinsOtherHosts(join []string) bool {
	var hosts []string
	for _, address := range join {
		if host, _, err := net.SplitHostPort(address); err == nil {
			hosts = append(hosts, host)
		}
	}
	return slices.ContainsFunc(resolve.All(context.Background(), hosts),
		func(ips []netip.Addr) bool { return !resolve.OnlyLoopback(ips) })
}

// IsLoopback reports whether a host has only loopback addresses. If it cannot be resolved within two
// seconds, it has none.
func IsLoopback(host string) bool { return resolve.IsLoopback(context.Background(), host) }

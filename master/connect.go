package master

import (
	"cmp"
	"net"
	"slices"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/connect/gateway"
)

// ConnectGateway configures the Spark Connect gateway of a master.
type ConnectGateway struct {
	Port int // 0 = any
	// Hosts are the names or addresses by which clients reach the gateways of all masters. The first is
	// advertised; without any, this master's own host is.
	Hosts []string
}

// serveConnect serves the Spark Connect gateway, if it has a listener.
func (m *Master) serveConnect(ln net.Listener) component {
	if ln == nil {
		return component{}
	}
	gateway := gateway.New(m.ctx, gateway.Deps{Log: m.log, Guard: m.guard, Servers: m.servers, Replica: m.quorum,
		Prepare: m.servers.NewStorage().Open, Runs: m.servers,
		Secrets: m.secrets(), Gateways: m.connectGateways})
	server := gateway.Server()
	m.serveOn(ln, m.connectCertificates().TLS(), server)
	m.log.Info("serving Spark Connect", "remote", m.ConnectURL())
	return component{close: server.Close, wait: gateway.Wait}
}

// connectHosts returns the names of the gateway, the advertised one first.
func (m *Master) connectHosts() []string {
	return slices.Concat(m.cfg.Connect.Hosts, []string{m.cfg.Spark.PublicHost, m.cfg.Spark.Host})
}

func (m *Master) connectCertificates() gateway.Certificates {
	c := gateway.Certificates{Credentials: m.cfg.Credentials, Hosts: m.connectHosts()}
	if ui := m.cfg.Spark.UI.TLS; !ui.FromClusterCA {
		c.WebUI = ui.Server
	}
	return c
}

// ConnectURL returns the sc:// URL of the Spark Connect gateway, or "" if this master has none.
func (m *Master) ConnectURL() string {
	if m.cfg.Connect == nil {
		return ""
	}
	url := "sc://" + config.HostPort(m.connectHosts()[0], m.connectPort)
	if m.connectCertificates().TLS() != nil {
		url += "/;use_ssl=true"
	}
	return url
}

// connectGateways returns the host:port of every master's gateway, or nil if this master has none. A master that does
// not announce its port, because it is down, is assumed to have the same one as this master.
func (m *Master) connectGateways() (all []string) {
	if m.cfg.Connect == nil {
		return nil
	}
	announced := map[string]int{}
	for _, g := range m.gossip.Masters() {
		announced[g.ID] = int(g.ConnectPort)
	}
	for _, s := range m.node.Servers() {
		if host, _, err := net.SplitHostPort(s.Addr); err == nil {
			all = append(all, config.HostPort(host, cmp.Or(announced[s.ID], m.connectPort)))
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(all)))
}

// dnsName returns the name by which clients reach all masters, or "".
func (m *Master) dnsName() string {
	if m.cfg.Connect == nil || len(m.cfg.Connect.Hosts) == 0 {
		return ""
	}
	return m.cfg.Connect.Hosts[0]
}

// connectSettings returns the gateway's URL and the PEM certificates that its clients must trust.
func (m *Master) connectSettings() (url, certificates string) {
	if m.cfg.Connect == nil {
		return "", ""
	}
	return m.ConnectURL(), m.connectCertificates().Trusted()
}

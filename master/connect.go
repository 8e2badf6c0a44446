package master

import (
	"net"
	"slices"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/master/internal/connect"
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
	gateway := connect.New(m.ctx, connect.Deps{Log: m.log, Guard: m.guard, Servers: m.services, State: m.fsm.State,
		Prepare: m.services.NewStorage().Open, ReadBarrier: m.quorum.ReadBarrier, Runs: m.services,
		Secrets: m.secrets()})
	server := gateway.Server()
	m.serveOn(ln, m.connectCertificates().TLS(), server)
	m.log.Info("serving Spark Connect", "remote", m.ConnectURL())
	return component{close: server.Close, wait: gateway.Wait}
}

// connectHosts returns the names of the gateway, the advertised one first.
func (m *Master) connectHosts() []string {
	return slices.Concat(m.cfg.Connect.Hosts, []string{m.cfg.Spark.PublicHost, m.cfg.Spark.Host})
}

func (m *Master) connectCertificates() connect.Certificates {
	c := connect.Certificates{Credentials: m.cfg.Credentials, Hosts: m.connectHosts()}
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

// connectSettings returns the gateway's URL and the PEM certificates that its clients must trust.
func (m *Master) connectSettings() (url, certificates string) {
	if m.cfg.Connect == nil {
		return "", ""
	}
	return m.ConnectURL(), m.connectCertificates().Trusted()
}

package master

import (
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/messages"
)

// URL is this master's spark://host:port, and WebURL where its pages are.
func (m *Master) URL() string    { return m.ref().Address().URL() }
func (m *Master) WebURL() string { return m.webURL() }

// RPCAddr is the host:port of gRPC and Raft, GossipAddr that of gossip, which other masters can
// join.
func (m *Master) RPCAddr() string    { return m.node.Addr() }
func (m *Master) GossipAddr() string { return m.gossip.Addr() }

func (m *Master) webURL() string {
	return m.cfg.Spark.UI.TLS.Scheme() + "://" + config.HostPort(m.cfg.Spark.PublicHost, m.webPort)
}

// browserURL is where browsers find the pages: that of a proxy in front of the masters, if there is
// one.
func (m *Master) browserURL() string {
	if ui := m.cfg.Spark.UI; ui.ReverseProxy && ui.ReverseProxyURL != "" {
		return ui.ReverseProxyURL + "/"
	}
	return m.webURL()
}

// boundPorts answers Spark's BoundPortsRequest.
func (m *Master) boundPorts() *messages.BoundPortsResponse {
	answer := &messages.BoundPortsResponse{RPCPort: m.sparkPort, WebUIPort: m.webPort}
	if m.restPort != 0 {
		answer.RESTPort = &m.restPort
	}
	return answer
}

// ref is this master's endpoint as it stands in messages.
func (m *Master) ref() messages.Ref {
	return messages.Ref{Name: "Master", Host: m.cfg.Spark.Host, Port: m.sparkPort}
}

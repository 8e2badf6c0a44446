package reference

import (
	"net"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/firesteel/firesteel/test/harness/netns"
)

const domain = "example"

// dnsServer serves the IPv4 addresses of some names. No other name exists, and it has no reverse zone.
type dnsServer struct {
	ip        string
	conn      net.PacketConn
	addresses sync.Map // []*Host by name, with its final dot
	silent    atomic.Bool
}

// SetSilentDNSServers makes the first count DNS servers ignore all queries, and the others respond.
func (n *Network) SetSilentDNSServers(count int) {
	for i, server := range n.dns {
		server.silent.Store(i < count)
	}
}

// SetDNSName gives a name the addresses of some hosts.
func (n *Network) SetDNSName(name string, hosts ...*Host) {
	for _, server := range n.dns {
		server.addresses.Store(name+".", slices.Clone(hosts))
	}
}

// startDNS runs a server on a host of its own until its connection is closed.
func startDNS(network *netns.Net, name string) (*dnsServer, error) {
	host, err := network.Host(name)
	if err != nil {
		return nil, err
	}
	s := &dnsServer{ip: host.IP.String()}
	if s.conn, err = host.ListenUDP(53); err != nil {
		return nil, err
	}
	go s.serve()
	return s, nil
}

func (s *dnsServer) serve() {
	packet := make([]byte, 4096)
	for {
		n, from, err := s.conn.ReadFrom(packet)
		if err != nil {
			return
		}
		var query dnsmessage.Message
		if s.silent.Load() || query.Unpack(packet[:n]) != nil || len(query.Questions) != 1 {
			continue
		}
		if response, err := s.respond(query).Pack(); err == nil {
			_, _ = s.conn.WriteTo(response, from) // the resolver retries
		}
	}
}

func (s *dnsServer) respond(query dnsmessage.Message) *dnsmessage.Message {
	q := query.Questions[0]
	response := &dnsmessage.Message{Questions: query.Questions,
		Header: dnsmessage.Header{ID: query.ID, Response: true, Authoritative: true, RecursionAvailable: true}}
	switch hosts, known := s.addresses.Load(strings.ToLower(q.Name.String())); {
	case !known:
		response.RCode = dnsmessage.RCodeNameError
	case q.Type == dnsmessage.TypeA:
		for _, h := range hosts.([]*Host) {
			response.Answers = append(response.Answers, dnsmessage.Resource{
				Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: 30},
				Body:   &dnsmessage.AResource{A: h.link.IP.As4()},
			})
		}
	}
	return response
}

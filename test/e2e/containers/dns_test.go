//go:build realspark && providers

package containers

import (
	"strings"
	"sync"
	"testing"

	"golang.org/x/net/dns/dnsmessage"

	"github.com/firesteel/firesteel/test/harness/netns"
)

// clusterDNS serves the names of the pods behind a headless Service. As in Kubernetes, no other pod has a
// name, and no address has a reverse record.
type clusterDNS struct {
	resolvConf string   // as the kubelet writes it
	addresses  sync.Map // [4]byte by full name, with its final dot
}

func startDNS(t *testing.T, network *netns.Net) *clusterDNS {
	host, err := network.Host("dns")
	check(t, err)
	conn, err := host.ListenUDP(53)
	check(t, err)
	t.Cleanup(func() { conn.Close() })
	d := &clusterDNS{resolvConf: "search default.svc.cluster.local svc.cluster.local cluster.local\n" +
		"nameserver " + host.IP.String() + "\noptions ndots:5\n"}
	go func() {
		for packet := make([]byte, 4096); ; {
			n, from, err := conn.ReadFrom(packet)
			if err != nil {
				return
			}
			var query dnsmessage.Message
			if query.Unpack(packet[:n]) == nil && len(query.Questions) == 1 {
				response, _ := d.respond(query.ID, query.Questions[0]).Pack()
				_, _ = conn.WriteTo(response, from) // the resolver retries
			}
		}
	}()
	return d
}

func (d *clusterDNS) respond(id uint16, q dnsmessage.Question) *dnsmessage.Message {
	m := &dnsmessage.Message{Questions: []dnsmessage.Question{q},
		Header: dnsmessage.Header{ID: id, Response: true, Authoritative: true, RecursionAvailable: true}}
	if address, ok := d.addresses.Load(strings.ToLower(q.Name.String())); !ok {
		m.RCode = dnsmessage.RCodeNameError
	} else if q.Type == dnsmessage.TypeA {
		m.Answers = []dnsmessage.Resource{{Body: &dnsmessage.AResource{A: address.([4]byte)},
			Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class, TTL: 30}}}
	}
	return m
}

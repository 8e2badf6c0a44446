package cluster

import (
	"cmp"
	"net"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// host is where a master or worker runs: a host of a Net, or loopback.
type host struct {
	host *netns.Host
	loop string // an address of loopback; "" is 127.0.0.1
}

const loopback = "127.0.0.1"

func hostFor(n *netns.Net, name string) (host, error) {
	if n == nil {
		return host{}, nil
	}
	h, err := n.Host(name)
	return host{host: h}, err
}

func (h host) ip() string {
	if h.host == nil {
		return cmp.Or(h.loop, loopback)
	}
	return h.host.IP.String()
}

func (h host) addr(port int) string { return net.JoinHostPort(h.ip(), strconv.Itoa(port)) }

// place returns a copy of a configuration whose process runs on the host. Executors inherit the
// address from their worker.
func (h host) place(c proc.Config) proc.Config {
	if h.host == nil {
		return c
	}
	c.Env = append(slices.Clone(c.Env), "SPARK_LOCAL_IP="+h.ip())
	return h.host.Place(c)
}

package proc

import (
	"fmt"
	"math/rand/v2"
	"net"
	"strconv"
	"sync"
	"syscall"
)

const (
	// Ports are below the range that Linux uses for outgoing connections (32768 and up), so that no
	// connection takes the port of a process while it is down.
	lowestPort  = 18000
	highestPort = 32000
	// A process claims ranges of rangeSize ports as it needs them. With maxRanges, it reuses its ports.
	rangeSize = 400
	maxRanges = 12
	// portStep leaves the next port free, which Spark and clusterd try if theirs is taken.
	portStep = 2
)

var processPorts portPool

// Ports returns n ports that are free on 127.0.0.1, for TCP and UDP. No other process gets them from
// Ports while this one is running, and this one does not get them again soon. So a server can bind
// its port later, and again after a restart.
func Ports(n int) ([]int, error) { return processPorts.take(n) }

// portPool hands out the ports of the ranges that it has claimed, in turn.
type portPool struct {
	mu     sync.Mutex
	claims []net.Listener // abstract Unix sockets, which the kernel releases when the process exits
	ports  []int
	next   int // index in ports
}

func (p *portPool) take(n int) ([]int, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	var ports []int
	for tried := 0; len(ports) < n; tried++ {
		if p.next == len(p.ports) && !p.claimRange() {
			p.next = 0
		}
		if tried >= len(p.ports) {
			return nil, fmt.Errorf("insufficient free ports on 127.0.0.1 between %d and %d: found %d of %d",
				lowestPort, highestPort, len(ports), n)
		}
		if port := p.ports[p.next]; isFree(port) {
			ports = append(ports, port)
		}
		p.next++
	}
	return ports, nil
}

// claimRange adds a range that no other pool has, and reports whether it could.
func (p *portPool) claimRange() bool {
	if len(p.claims) == maxRanges {
		return false
	}
	for _, i := range rand.Perm((highestPort - lowestPort) / rangeSize) {
		first := lowestPort + i*rangeSize
		claim, err := net.Listen("unix", "@firesteel-test-ports-"+strconv.Itoa(first))
		if err != nil {
			continue
		}
		p.claims = append(p.claims, claim)
		for port := first; port < first+rangeSize; port += portStep {
			p.ports = append(p.ports, port)
		}
		return true
	}
	return false
}

// isFree reports whether a port can be bound. A concurrent fork would copy the probe's sockets and
// keep the port bound until its exec, so none starts meanwhile.
func isFree(port int) bool {
	syscall.ForkLock.RLock()
	defer syscall.ForkLock.RUnlock()
	address := "127.0.0.1:" + strconv.Itoa(port)
	tcp, err := net.Listen("tcp4", address)
	if err != nil {
		return false
	}
	defer tcp.Close()
	udp, err := net.ListenPacket("udp4", address)
	if err != nil {
		return false
	}
	defer udp.Close()
	return true
}

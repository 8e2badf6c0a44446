package raftnode

import (
	"context"
	"encoding/binary"
	"errors"
	"io"
	"math"
	"net"
	"os"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/hashicorp/raft"
)

// If an MTU black hole drops the packets to the leader, no large entry reaches its log, and replication
// never stalls. But each connection to it hangs at its first large message, and no TLS handshake
// completes. So the leader regularly exchanges large packets with the voters, on separate connections.

const (
	// askPadding is the byte that requests largestFrame bytes of paddingWords on a watch connection.
	askPadding = '+'
	// paddingWord differs from every duration that is sent on a watch connection.
	paddingWord = math.MaxUint32
	// overtakingHeartbeats is the number of heartbeats that must succeed during a failed exchange for it to
	// count. Overload and latency delay the heartbeats too.
	overtakingHeartbeats = 5
	// firstExchanges is the number of exchanges on a new connection. crypto/tls begins with small records,
	// and fills a jumbo frame only in the fourth.
	firstExchanges = 4
	// lossRounds is the number of consecutive rounds of failed exchanges that are a fault.
	lossRounds = 2
)

// watchLargePackets maintains Stats.LosesLargePackets. A former leader continues until its packets pass.
func (n *Node) watchLargePackets() {
	links := map[string]*packetLink{}
	for rounds := 0; rounds > 0 && n.ctx.Err() == nil || delay.For(n.ctx, n.cfg.Profile.Heartbeat); {
		var voters []Server
		if n.IsLeader() || n.losesLargePackets.Load() {
			voters = n.voters()
		}
		links = n.relink(links, voters)
		passed, lost := n.exchangeWithAll(links)
		majority := len(voters)/2 + 1
		if passed+1 >= majority {
			n.losesLargePackets.Store(false)
		}
		if lost < majority { // fewer voters could not elect a successor
			rounds = 0
		} else if rounds++; rounds >= lossRounds {
			n.losesLargePackets.Store(true)
		}
	}
	n.relink(links, nil)
}

// packetLink is the connection to one voter.
type packetLink struct {
	to   Server
	conn net.Conn // nil until it is needed, and after a failure
}

// relink returns a link to each of the other voters, and closes the links that are no longer needed.
func (n *Node) relink(old map[string]*packetLink, voters []Server) map[string]*packetLink {
	links := map[string]*packetLink{}
	for _, s := range voters {
		if l := old[s.ID]; l != nil && l.to == s {
			links[s.ID] = l
		} else if s.ID != n.cfg.ID {
			links[s.ID] = &packetLink{to: s}
		}
	}
	for id, l := range old {
		if links[id] != l {
			l.close()
		}
	}
	return links
}

// exchangeWithAll returns the number of links that carry large packets, and of those that carry only heartbeats.
func (n *Node) exchangeWithAll(links map[string]*packetLink) (passed, lost int) {
	term, timeout := n.Term(), 2*n.cfg.Profile.Heartbeat
	var mu sync.Mutex
	var exchanges sync.WaitGroup
	for id, l := range links {
		exchanges.Go(func() {
			heartbeats := func() uint64 { return n.trans.followers.get(raft.ServerID(id), term).heartbeats }
			before := heartbeats()
			err := n.exchange(l, timeout)
			mu.Lock()
			defer mu.Unlock()
			if err == nil {
				passed++
			} else if timedOut(err) && heartbeats() >= before+overtakingHeartbeats {
				lost++
			}
		})
	}
	exchanges.Wait()
	return passed, lost
}

// exchange sends a large request and reads a large response. Connecting and each exchange may take timeout.
func (n *Node) exchange(l *packetLink, timeout time.Duration) (err error) {
	exchanges := 1
	if l.conn == nil {
		ctx, cancel := context.WithTimeout(n.ctx, timeout)
		defer cancel()
		if l.conn, _, err = n.stream.dialMember(ctx, n.addressesOf(l.to.ID, l.to.Addr), streamWatch); err != nil {
			return err
		}
		exchanges = firstExchanges
	}
	conn := l.conn
	stop := context.AfterFunc(n.ctx, func() { _ = conn.Close() })
	defer stop()
	for range exchanges {
		_ = conn.SetDeadline(time.Now().Add(timeout))
		if err := exchangePadding(conn); err != nil {
			l.close()
			return err
		}
	}
	return nil
}

func (l *packetLink) close() {
	if l.conn != nil {
		_ = l.conn.Close()
		l.conn = nil
	}
}

// exchangePadding ends its request with askSilence, which earlier versions respond to as well. They ignore
// the rest, so only the way to them is tested.
func exchangePadding(conn io.ReadWriter) error {
	if _, err := conn.Write(append(make([]byte, largestFrame), askPadding, askSilence)); err != nil {
		return err
	}
	response := make([]byte, largestFrame+4)
	if _, err := io.ReadFull(conn, response[:4]); err != nil || binary.BigEndian.Uint32(response) != paddingWord {
		return err
	}
	_, err := io.ReadFull(conn, response[4:])
	return err
}

func timedOut(err error) bool {
	return errors.Is(err, context.DeadlineExceeded) || errors.Is(err, os.ErrDeadlineExceeded)
}

package netns

import (
	"fmt"
	"slices"

	"github.com/google/nftables"
	"github.com/google/nftables/expr"
	"golang.org/x/sys/unix"
)

// RejectInbound rejects new connections and datagrams to a host until Heal, like a firewall on that host.
// Established connections, the host's own connections and DNS responses pass.
func (n *Net) RejectInbound(h *Host) error {
	const flagsOffset, syn, ack, dnsPort, portUnreachable = 13, 0x02, 0x10, 53, 3
	rules := map[byte][]expr.Any{
		unix.IPPROTO_TCP: {
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Offset: flagsOffset, Len: 1},
			&expr.Bitwise{SourceRegister: 1, DestRegister: 1, Len: 1, Mask: []byte{syn | ack}, Xor: []byte{0}},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{syn}},
			&expr.Counter{}, &expr.Reject{Type: unix.NFT_REJECT_TCP_RST},
		},
		unix.IPPROTO_UDP: {
			&expr.Payload{DestRegister: 1, Base: expr.PayloadBaseTransportHeader, Len: 2}, // the source port
			&expr.Cmp{Op: expr.CmpOpNeq, Register: 1, Data: []byte{0, dnsPort}},
			&expr.Counter{}, &expr.Reject{Type: unix.NFT_REJECT_ICMP_UNREACH, Code: portUnreachable},
		},
	}
	f := n.fw
	f.mu.Lock()
	defer f.mu.Unlock()
	for protocol, rule := range rules {
		matchProtocol := []expr.Any{&expr.Meta{Key: expr.MetaKeyL4PROTO, Register: 1},
			&expr.Cmp{Op: expr.CmpOpEq, Register: 1, Data: []byte{protocol}}}
		f.conn.AddRule(&nftables.Rule{Table: f.table, Chain: f.chain,
			Exprs: slices.Concat(matchAddress(destinationOffset, h.IP), matchProtocol, rule)})
	}
	if err := f.conn.Flush(); err != nil {
		return fmt.Errorf("reject connections to %v: %w", h, err)
	}
	return nil
}

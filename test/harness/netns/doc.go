// Package netns runs processes on hosts of their own, on a network that can be cut. A host is a
// network namespace with one address, and a router in a further namespace connects all of them.
// Cuts are rules in the router's forward chain (nftables over netlink; the nft program is not
// needed), each for one source and one destination. They drop packets without a reset, as an
// unplugged cable does.
//
//	"" (where we run)          m1                m2
//	 10.x.y.254             10.x.y.2          10.x.y.3
//	      |                     |                 |
//	      +------- router, 10.x.y.1 on every line +        forward: drop saddr A daddr B
//
// It is a router and not a bridge since the machine's own firewall would filter a bridge (Docker
// drops what is forwarded), and a bridge needs another kernel module.
//
// The namespaces have no names: only our descriptors and the processes inside keep them. So the
// kernel removes everything when this process ends, however it ends, including the interface in the
// machine's own namespace.
//
// Linux and root only, see [Available]. Packets are neither delayed nor reordered.
package netns

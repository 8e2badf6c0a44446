package rpc

import "github.com/firesteel/firesteel/rpc/clusterpb"

// Protocol is the version of the messages between this release's workers and masters. Raise it if
// the leader must know that a worker understands a new message or field, instead of adding a flag.
// Masters are upgraded first, so a worker need not know the leader's.
//
//	1  0.10.0
//	2  0.11.0
const Protocol = 2

// OldestProtocol is the protocol of the previous release. The leader rejects older workers.
const OldestProtocol = 1

// ProtocolOf returns the protocol of the worker that has sent h, or 0 if it is older than 0.10.0.
func ProtocolOf(h *clusterpb.Hello) int {
	if h.GetProtocol() == 0 && h.GetGivesJobDirs() { // 0.10.0 sends no number
		return 1
	}
	return int(h.GetProtocol())
}

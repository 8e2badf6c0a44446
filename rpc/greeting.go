package rpc

import (
	"crypto/sha256"
	"fmt"
)

// RestartGreeting returns what a worker's supervisor writes to every connection on the Spark port
// while it has no agent. The leader then waits for the next agent instead of marking the worker
// lost. It depends on the incarnation, since the address may have passed to another worker, and does
// not reveal it, since the connection is not authenticated.
func RestartGreeting(incarnation string) []byte {
	sum := sha256.Sum256([]byte(incarnation))
	return fmt.Appendf(nil, "FIRESTEEL RESTARTING %x\n", sum[:8])
}

package rpc

import (
	"net"
	"time"

	"github.com/firesteel/firesteel/lib/portshare"
	"github.com/firesteel/firesteel/rpc/authority"
)

const (
	firstByteTimeout = 10 * time.Second
	handoverTimeout  = 10 * time.Second
)

// Encrypt returns a listener that encrypts connections as Share's callers expect it.
func Encrypt(ln net.Listener, credentials *authority.Credentials) net.Listener {
	return credentials.Listen(ln, refusePlain)
}

// refusePlain answers a client that does not encrypt, in the words of HTTP/1. Browsers show them, and
// gRPC's clients recognise them (see callError).
func refusePlain(conn net.Conn, _ []byte) {
	answerHTTP(conn, "400 Bad Request", "This port is encrypted: masters and workers need a cluster certificate, and "+
		"users need a login (clusterctl login)\n")
}

// Share splits a listener by the first byte of each connection: HTTP/2, which gRPC uses, begins
// with "PRI", Raft's streams with 'R', 'W' or 'M'. So masters need only one open port for each
// other. The listener closes when both results are closed; the last Close waits for connections
// whose first byte has not arrived.
func Share(ln net.Listener) (grpc, raft net.Listener) {
	branches := portshare.Split(portshare.Config{
		Listener: ln, Branches: 2, Silence: firstByteTimeout, Handover: handoverTimeout,
		Choose: func(first byte) int {
			if first == 'R' || first == 'W' || first == 'M' {
				return 1
			}
			return 0
		},
	})
	return branches[0], branches[1]
}

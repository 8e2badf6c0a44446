package rpc

import (
	"bytes"
	"net"
	"time"

	"github.com/firesteel/firesteel/lib/portshare"
)

const (
	// sparkSilence is how long a new connection to the Spark port may send nothing.
	sparkSilence = 20 * time.Second
	// tlsHandshake is the first byte of a TLS connection.
	tlsHandshake = 0x16
)

// ShareSparkPort lets a master's Spark port accept gRPC too, since a Kubernetes Service or a port
// forwarder that was set up for stock Spark exposes no other. It returns listeners that replace
// the two given. If encrypted is set, TLS connections count as gRPC. The Spark port closes when both
// results are closed.
func ShareSparkPort(sparkPort, rpcPort net.Listener, encrypted bool) (spark, rpc net.Listener) {
	branches := portshare.Split(portshare.Config{
		Listener: sparkPort, Branches: 2, Silence: sparkSilence, Handover: handoverTimeout,
		ChooseByBytes: func(first []byte) int {
			if bytes.HasPrefix(first, []byte(http2Start)) || encrypted && first[0] == tlsHandshake {
				return 1
			}
			return 0
		},
	})
	return branches[0], joinListeners([]net.Listener{rpcPort, branches[1]})
}

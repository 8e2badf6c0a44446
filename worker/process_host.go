package worker

import (
	"net"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc"
)

// processHost returns the host that executors and drivers listen on and advertise. It is the worker's
// advertised host, unless the worker is reachable only because of --bind: on its own machine, that
// host may resolve to 127.0.1.1, to nothing, or to the address of a gateway.
func processHost(advertised, bind string, listening net.IP) string {
	if bind == "" || listening.IsLoopback() || config.IsExplicitLoopback(advertised) {
		return advertised
	}
	if probe, err := rpc.Listen("executor", advertised, 0, 0); err == nil {
		defer probe.Close()
		if !probe.Addr().(*net.TCPAddr).IP.IsLoopback() {
			return advertised
		}
	}
	return config.AdvertisedHost("", listening.String(), nil)
}

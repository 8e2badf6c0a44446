package driverspec

import (
	"net"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

// UseMasters makes a spark.master that names a standalone cluster name the given masters, each as host:port. Without
// any, it changes nothing.
func (c *Command) UseMasters(addresses []string) {
	c.Rewrite(func(key, value string) (string, bool) {
		if key == appconf.MasterKey && strings.HasPrefix(value, "spark://") && len(addresses) > 0 {
			value = "spark://" + strings.Join(addresses, ",")
		}
		return value, true
	})
}

// RouteMasters makes spark.master name masters by the addresses at which the driver's worker reaches them.
// via maps advertised addresses to those, both as host:port. Addresses that Spark cannot parse are not used.
func (c *Command) RouteMasters(via map[string]string) {
	c.Rewrite(func(key, value string) (string, bool) {
		list, standalone := strings.CutPrefix(value, "spark://")
		if key != appconf.MasterKey || !standalone {
			return value, true
		}
		var addrs []string
		for addr := range strings.SplitSeq(list, ",") {
			if host, _, err := net.SplitHostPort(via[addr]); err == nil && config.CheckSparkHost(host) == nil {
				addr = via[addr]
			}
			if !slices.Contains(addrs, addr) { // one load balancer may lead to all masters
				addrs = append(addrs, addr)
			}
		}
		return "spark://" + strings.Join(addrs, ","), true
	})
}

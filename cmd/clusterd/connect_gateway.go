package main

import (
	"net/netip"
	"regexp"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/master"
	"github.com/urfave/cli/v2"
)

// defaultConnectPort is the port of an sc:// URL that has none.
const defaultConnectPort = 15002

func connectPortFlag() cli.Flag {
	return &cli.IntFlag{Name: "connect-port", EnvVars: []string{"FIRESTEEL_CONNECT_PORT"}, DefaultText: "off",
		Usage: "serve Spark Connect on `PORT`; clients default to 15002"}
}

func connectHostFlag() cli.Flag {
	return &cli.StringFlag{Name: "connect-host", EnvVars: []string{"FIRESTEEL_CONNECT_HOST"},
		Usage: "comma-separated `HOSTS` by which Spark Connect clients reach all masters, such as a DNS name or a\n" +
			"load balancer; clusterctl env uses the first (default: the advertised host)"}
}

var hostNamePattern = regexp.MustCompile(`^[\w-]{1,63}(\.[\w-]{1,63})*$`)

// connectGateway returns the gateway that a master's flags configure, or nil if it is off.
func connectGateway(c *cli.Context) (*master.ConnectGateway, error) {
	gateway := &master.ConnectGateway{Port: c.Int("connect-port"), Hosts: config.SplitList(c.String("connect-host"))}
	if !c.IsSet("connect-port") {
		if len(gateway.Hosts) > 0 {
			return nil, usage.Errorf(c, "--connect-host requires --connect-port, such as %d", defaultConnectPort)
		}
		return nil, nil
	}
	if gateway.Port < 0 || gateway.Port > 65535 {
		return nil, usage.Errorf(c, "--connect-port %d: the port must be between 0 (any free port) and 65535",
			gateway.Port)
	}
	for _, host := range gateway.Hosts {
		if _, err := netip.ParseAddr(config.Unbracket(host)); err != nil && !hostNamePattern.MatchString(host) {
			return nil, usage.Errorf(c, "--connect-host %q: use a hostname or an IP address, without a port", host)
		}
	}
	return gateway, nil
}

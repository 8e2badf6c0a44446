package main

import (
	"cmp"
	"net/netip"
	"regexp"
	"strconv"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master"
	"github.com/urfave/cli/v2"
)

// defaultConnectPort is the port of an sc:// URL that has none.
const defaultConnectPort = 15002

// connectOff is the --connect-port of a master without a gateway.
const connectOff = "off"

func connectPortFlag() cli.Flag {
	return &cli.StringFlag{Name: "connect-port", EnvVars: []string{"FIRESTEEL_CONNECT_PORT"}, Value: connectOff,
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
	text, hosts := cmp.Or(c.String("connect-port"), connectOff), config.SplitList(c.String("connect-host"))
	if text == connectOff {
		if len(hosts) > 0 {
			return nil, cliflags.Errorf(c, "--connect-host requires --connect-port, such as %d", defaultConnectPort)
		}
		return nil, nil
	}
	port, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return nil, cliflags.Errorf(c,
			"--connect-port %q: the port must be between 0 (any free port) and 65535, or off",
			text)
	}
	for _, host := range hosts {
		if _, err := netip.ParseAddr(config.Unbracket(host)); err != nil && !hostNamePattern.MatchString(host) {
			return nil, cliflags.Errorf(c, "--connect-host %q: use a hostname or an IP address, without a port", host)
		}
	}
	return &master.ConnectGateway{Port: int(port), Hosts: hosts}, nil
}

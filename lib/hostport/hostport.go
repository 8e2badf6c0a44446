// Package hostport handles hosts as Spark writes them: an IPv6 address may be in brackets.
package hostport

import (
	"net"
	"strconv"
	"strings"
)

// Join returns host:port, with exactly one pair of brackets around an IPv6 address.
func Join(host string, port int) string { return net.JoinHostPort(Unbracket(host), strconv.Itoa(port)) }

// Unbracket returns a host without the brackets of an IPv6 address.
func Unbracket(host string) string { return strings.TrimSuffix(strings.TrimPrefix(host, "["), "]") }

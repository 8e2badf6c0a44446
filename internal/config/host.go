package config

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"regexp"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/hostport"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/lib/transient"
)

// LocalHost returns the host that this machine advertises by default. It follows Spark's
// Utils.localHostName: SPARK_LOCAL_HOSTNAME, else the address of SPARK_LOCAL_IP, else the address
// of the hostname, else, if that is a loopback address, the address of the first other interface.
// Wildcard addresses are skipped. IPv6 addresses are in brackets.
func LocalHost(env Env) string {
	for _, host := range localHosts(env) {
		if !IsWildcard(host) {
			return host
		}
	}
	return bracket(cmp.Or(findLocalAddress(), fallbackHost))
}

// fallbackHost is the default host of a machine without a network address.
const fallbackHost = "127.0.0.1"

// localHosts returns the hosts that the environment specifies, in order of precedence.
func localHosts(env Env) (hosts []string) {
	if name := env.Get("SPARK_LOCAL_HOSTNAME"); name != "" {
		hosts = append(hosts, bracket(name))
	}
	if ip := env.Get("SPARK_LOCAL_IP"); ip != "" {
		address, _ := addressOf(ip) // listening on the name reports the error
		hosts = append(hosts, cmp.Or(address, bracket(ip)))
	}
	return hosts
}

// IsWildcard reports whether a host stands for all addresses of a machine, as 0.0.0.0 and :: do.
func IsWildcard(host string) bool { return net.ParseIP(Unbracket(host)).IsUnspecified() }

// IsExplicitLoopback reports whether a host is a loopback address, localhost or a name below it.
func IsExplicitLoopback(host string) bool {
	name := "." + strings.ToLower(strings.TrimSuffix(host, "."))
	return net.ParseIP(Unbracket(host)).IsLoopback() || strings.HasSuffix(name, ".localhost") ||
		name == ".localhost.localdomain"
}

// Listener describes how the --host and --bind flags of a daemon were interpreted.
type Listener struct {
	// Bind is the address to listen on: --bind, else a wildcard that was given as the host. If it is
	// empty, the daemon listens on its advertised host.
	Bind string
	// InvalidHost is the configured host if Spark cannot parse it, so that its IP address is
	// advertised instead.
	InvalidHost string
	// NoAddress is set if the advertised host is 127.0.0.1 only because no host is configured and this
	// machine has no network address.
	NoAddress bool
}

// Warn logs a warning if the advertised host is a substitute.
func (l Listener) Warn(log *slog.Logger, advertised string) {
	if l.NoAddress {
		log.Warn("no network address, advertising a loopback address", "advertised", advertised)
	}
	if l.InvalidHost != "" {
		log.Warn("invalid hostname for Spark URLs, advertising its IP address instead", "host", l.InvalidHost,
			"advertised", advertised, "error", CheckSparkHost(l.InvalidHost))
	}
}

// AdvertisedHost returns the host that a daemon advertises. host and bind are its flags and may be
// empty. An invalid host is returned unchanged; loading the settings reports it.
func AdvertisedHost(host, bind string, env Env) string {
	host, _, _ = chooseHost("", host, bind, env)
	return host
}

// LacksAddress returns [Listener.NoAddress] for the arguments of [AdvertisedHost].
func LacksAddress(host, bind string, env Env) bool {
	_, l, _ := chooseHost("", host, bind, env)
	return l.NoAddress
}

// chooseHost returns the host to advertise and the address to listen on. source names the host in
// errors.
func chooseHost(source, host, bind string, env Env) (string, Listener, error) {
	if local := localHosts(env); host == "" && len(local) > 0 {
		host = local[0]
	}
	l := Listener{Bind: bind}
	if IsWildcard(host) {
		l.Bind, host = cmp.Or(bind, host), ""
	}
	if host == "" && bind != "" && !IsWildcard(bind) {
		host = bracket(bind) // no other address of this machine accepts connections
	}
	if host == "" {
		host = LocalHost(env)
		l.NoAddress = host == fallbackHost && !slices.Contains(localHosts(env), host)
	}
	if err := checkHost(source, host); err != nil {
		return host, l, err
	}
	err := CheckSparkHost(host)
	if err == nil {
		return host, l, nil
	}
	ip, unresolved := addressOf(host)
	if unresolved == nil {
		l.InvalidHost = host
		return ip, l, nil
	}
	err = fmt.Errorf("%s: %w: %w", source, err, ErrInvalid)
	if dns, ok := errors.AsType[*net.DNSError](unresolved); ok && !dns.IsNotFound {
		err = transient.Mark(err)
	}
	return host, l, err
}

// host is chooseHost for a flag, which is nil if it was not given.
func (r *reader) host(source string, flag *string, bind string, env Env) (string, Listener) {
	var given string
	if flag != nil {
		given = *flag
		if given == "" {
			r.fail(checkHost(source, given))
		}
	}
	host, l, err := chooseHost(source, given, bind, env)
	r.fail(err)
	return host, l
}

// uriHost matches the hostnames that java.net.URI accepts (RFC 2396): labels of letters, digits and
// inner hyphens, the last of several starting with a letter.
var uriHost = regexp.MustCompile(`^(?i:[a-z\d]([a-z\d-]*[a-z\d])?` +
	`((\.[a-z\d]([a-z\d-]*[a-z\d])?)*\.[a-z]([a-z\d-]*[a-z\d])?)?)\.?$`)

// CheckSparkHost returns an error for a host that Spark rejects in spark:// URLs with "Invalid Spark
// URL" or "Invalid master URL".
func CheckSparkHost(host string) error {
	switch {
	case net.ParseIP(Unbracket(host)) != nil, uriHost.MatchString(host):
		return nil
	case strings.Contains(host, "_"):
		return fmt.Errorf("invalid hostname %q: Spark rejects URLs whose host contains an underscore; use a name "+
			"with hyphens, or an IP address", host)
	}
	return fmt.Errorf("invalid hostname %q: Spark accepts only letters, digits and inner hyphens in URLs, and a "+
		"top-level domain that starts with a letter; use another name, or an IP address", host)
}

// PublicHost returns the host shown in UI links: SPARK_PUBLIC_DNS, else host.
func PublicHost(env Env, host string) string {
	if dns := env.Get("SPARK_PUBLIC_DNS"); dns != "" {
		return dns
	}
	return host
}

// addressOf returns the address of a host, IPv4 first and IPv6 in brackets.
func addressOf(host string) (string, error) {
	addrs, err := resolve.Advertised(context.Background(), Unbracket(host))
	if err != nil {
		return "", err
	}
	return bracket(addrs[0].WithZone("").String()), nil
}

// findLocalAddress returns the address of the hostname, else that of the first interface; "" if other
// machines could reach neither.
func findLocalAddress() string {
	own := interfaceAddresses()
	limit := resolve.Brief
	if len(own) > 1 {
		limit = resolve.Patient // the hostname decides between the interfaces
	}
	if name, err := os.Hostname(); err == nil {
		addrs, _ := resolve.Own(context.Background(), name, limit) // the interfaces are the fallback
		var ips []net.IP
		for _, a := range addrs {
			ips = append(ips, a.AsSlice())
		}
		if ip := pickAddress(ips); ip != nil {
			return ip.String()
		}
	}
	if len(own) == 0 {
		return ""
	}
	return own[0].String()
}

// HasAddress reports whether this machine has an address that other machines may reach.
func HasAddress() bool { return len(interfaceAddresses()) > 0 }

// interfaceAddresses returns the preferred address of each interface that is up and has one.
func interfaceAddresses() (all []net.IP) {
	interfaces, _ := net.Interfaces() // without any, only loopback is left
	for _, i := range interfaces {
		addrs, _ := i.Addrs()
		var ips []net.IP
		for _, a := range addrs {
			if n, ok := a.(*net.IPNet); ok {
				ips = append(ips, n.IP)
			}
		}
		if ip := pickAddress(ips); ip != nil && i.Flags&net.FlagUp != 0 {
			all = append(all, ip)
		}
	}
	return all
}

// Hostname returns the name of this machine, with its domain if the resolver knows it, as hostname -f
// does. It is empty if the name is unknown.
func Hostname() string { return hostname() }

var hostname = sync.OnceValue(func() string {
	name, _ := os.Hostname()
	return resolve.FullName(name)
})

// pickAddress chooses the first address other machines may reach, IPv4 first.
func pickAddress(addrs []net.IP) net.IP {
	usable := slices.DeleteFunc(slices.Clone(addrs), func(ip net.IP) bool {
		return ip.IsLoopback() || ip.IsLinkLocalUnicast() || ip.IsUnspecified()
	})
	for _, ip := range usable {
		if ip.To4() != nil {
			return ip
		}
	}
	if len(usable) > 0 {
		return usable[0]
	}
	return nil
}

// HostPort joins a host, which may be an IPv6 address in brackets as Spark has them or without, and
// a port.
func HostPort(host string, port int) string { return hostport.Join(host, port) }

// Unbracket returns a host without the brackets of an IPv6 address.
func Unbracket(host string) string { return hostport.Unbracket(host) }

func bracket(host string) string {
	if ip := net.ParseIP(host); ip != nil && ip.To4() == nil {
		return "[" + host + "]"
	}
	return host
}

// checkHost returns an error for a host that cannot be advertised: Spark's Utils.checkHost wants a
// bare name or an IPv6 address in brackets, never host:port.
func checkHost(source, host string) error {
	if inner, ok := strings.CutPrefix(host, "["); ok {
		inner, ok = strings.CutSuffix(inner, "]")
		if ip := net.ParseIP(inner); ok && ip != nil && ip.To4() == nil {
			return nil
		}
	} else if host != "" && !strings.ContainsAny(host, ":/ \t@") {
		return nil
	}
	return fmt.Errorf("%s: expected a host name or an IPv6 address in brackets, without a port, but got %q: %w", source,
		host, ErrInvalid)
}

// MasterSearch holds the settings by which a worker chooses its master.
type MasterSearch struct {
	// PreferConfigured makes it try the address in its master URL before the advertised one
	// (spark.worker.preferConfiguredMasterAddress).
	PreferConfigured bool
	// RestoreTimeout is how long it keeps running processes of a cluster whose masters were recreated
	// without their data, so that a snapshot can be restored (spark.firesteel.worker.restoreTimeout).
	RestoreTimeout time.Duration
}

func (r *reader) masterSearch() MasterSearch {
	return MasterSearch{
		PreferConfigured: r.boolean(false, r.about("spark.worker.preferConfiguredMasterAddress",
			"try the address in the master URL before the advertised address")),
		RestoreTimeout: r.positive(10*time.Minute, time.Second, r.about("spark.firesteel.worker.restoreTimeout",
			"how long a worker keeps its processes running after the masters lose all data")),
	}
}

package membership

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/hashicorp/memberlist"
)

// Profile is a set of gossip timings.
type Profile struct {
	Name                        string
	ProbeInterval, ProbeTimeout time.Duration
	SuspicionMult               int
	SuspicionMaxMult            int
	GossipInterval              time.Duration
	AwarenessMax                int // factor by which a member that misses answers slows its own probes at most
}

// The profiles, with the median times in seconds from the silent failure of a member until it is
// suspected (hint: the leader acts on that) and until the first member detects the failure, at 10 /
// 100 / 1,000 / 5,000 members. TestProfilesInVirtualTime computes them, and compares them with pools
// of members in virtual time.
//
//	        hint   detection
//	normal  0.60    2.35 / 3.85 /  5.35 /  6.40
//	fast    0.24    0.94 / 1.54 /  2.14 /  2.56
//	wan     1.20    5.70 / 9.70 / 13.70 / 16.50
//
// One failure in a hundred takes 3.9 probe intervals longer, since by chance the member is probed
// late. fast costs 0.25 % of a core.
var (
	ProfileNormal = Profile{"normal", 500 * time.Millisecond, 250 * time.Millisecond, 3, 3, 200 * time.Millisecond, 4}
	ProfileFast   = Profile{"fast", 200 * time.Millisecond, 100 * time.Millisecond, 3, 2, 100 * time.Millisecond, 4}
	ProfileWAN    = Profile{"wan", time.Second, 500 * time.Millisecond, 4, 6, 200 * time.Millisecond, 8}
)

// ProfileByName returns the profile called normal, fast or wan; the empty name means normal.
func ProfileByName(name string) (Profile, error) {
	switch name {
	case "", ProfileNormal.Name:
		return ProfileNormal, nil
	case ProfileFast.Name:
		return ProfileFast, nil
	case ProfileWAN.Name:
		return ProfileWAN, nil
	}
	return Profile{}, fmt.Errorf("unknown profile %q: use normal, fast or wan", name)
}

// Label is the Config.Label of Firesteel's clusters. It separates them from other software that
// uses the same library.
const Label = "firesteel"

// Config describes this member. Meta (with ID and Role) and BindAddr are required.
type Config struct {
	// Label separates clusters that share a network: gossip with another label is ignored. At most
	// 255 bytes.
	Label string
	// BindAddr is an IP address or a name of this host; BindPort serves UDP and TCP, 0 picks a free
	// one.
	BindAddr string
	BindPort int
	// AdvertiseAddr is the address that the others dial, at BindPort. Default: the bound address, or
	// a private one of this host when all are bound.
	AdvertiseAddr string
	// Key encrypts all gossip (32 bytes, see LoadKeyFile). On loopback it may be missing: then all
	// processes of a user share one.
	Key     []byte
	Profile Profile
	Meta    Meta
	// PeersFile stores the addresses of some members, so that this one finds them again after a
	// restart, even if all members that Join names have new addresses. Empty: none are stored.
	PeersFile string
	// OnEvent is called for every change of another member, in order, from one goroutine. It may
	// block, but must not call Close, which waits for it.
	OnEvent func(Event)
	Logger  *slog.Logger
}

const (
	// pushPullInterval is how often a member compares its whole view with another's; the library
	// stretches it above 32 members, sixfold at 1,000.
	pushPullInterval = 15 * time.Second
	streamTimeout    = 3 * time.Second
	gossipNodes      = 3
	retransmitMult   = 4
	indirectChecks   = 3
	handoffDepth     = 4096
)

func (c *Config) setDefaults() {
	if c.Profile == (Profile{}) {
		c.Profile = ProfileNormal
	}
	if c.Logger == nil {
		c.Logger = slog.Default()
	}
	if c.Meta.Incarnation == 0 {
		c.Meta.Incarnation = uint64(time.Now().UnixNano())
	}
	c.Meta.Protocol = ProtocolVersion
}

// resolve checks the configuration and turns names into addresses, since the library would bind all
// addresses if it were given a name.
func (c *Config) resolve() error {
	if c.BindAddr == "" {
		return errors.New("gossip: no bind address given")
	}
	bind, err := resolveIP(c.BindAddr)
	if err != nil {
		return err
	}
	c.BindAddr = bind.String()
	if c.AdvertiseAddr != "" {
		advertise, err := resolveIP(c.AdvertiseAddr)
		if err != nil {
			return err
		}
		c.AdvertiseAddr = advertise.String()
	}
	switch {
	case len(c.Key) == 0 && !bind.IsLoopback():
		return fmt.Errorf("%w (bind address %s)", ErrKeyRequired, bind)
	case len(c.Key) != 0 && len(c.Key) != KeySize:
		return fmt.Errorf("%w: a key has %d bytes, this one %d", ErrKeyFile, KeySize, len(c.Key))
	case len(c.Key) == 0:
		c.Key = localKey()
	}
	return nil
}

func resolveIP(host string) (net.IP, error) {
	if ip := net.ParseIP(strings.Trim(host, "[]")); ip != nil {
		return ip, nil
	}
	if hostname, _ := os.Hostname(); isPodName(host, hostname) {
		// The pod's /etc/hosts has this name with the cluster domain. Cluster DNS may lack it, or still
		// have the address of the previous pod.
		if full := resolve.FullName(hostname); strings.HasPrefix(full, host+".") {
			host = full
		}
	}
	addrs, err := resolve.Advertised(context.Background(), host)
	if err != nil {
		return nil, fmt.Errorf("gossip: cannot resolve address %q: %w", host, err)
	}
	return addrs[0].AsSlice(), nil
}

// isPodName reports whether host is HOSTNAME.SERVICE.NAMESPACE.svc, the name of this host in Kubernetes.
func isPodName(host, hostname string) bool {
	return strings.HasPrefix(host, hostname+".") && strings.HasSuffix(host, ".svc")
}

// library returns the configuration of the library.
func (c *Config) library() *memberlist.Config {
	conf := memberlist.DefaultLANConfig()
	// Each incarnation has its own name, or the library would report a conflict when a member
	// restarts at a new address.
	conf.Name = fmt.Sprintf("%s#%x", c.Meta.ID, c.Meta.Incarnation)
	conf.Label = c.Label
	conf.BindAddr, conf.BindPort = c.BindAddr, c.BindPort
	conf.AdvertiseAddr, conf.AdvertisePort = c.AdvertiseAddr, c.BindPort
	conf.SecretKey = c.Key
	conf.GossipVerifyIncoming, conf.GossipVerifyOutgoing = true, true
	conf.EnableCompression = false // small packets; and 0.6.0 does not bound what it decompresses
	conf.ProbeInterval, conf.ProbeTimeout = c.Profile.ProbeInterval, c.Profile.ProbeTimeout
	conf.SuspicionMult, conf.SuspicionMaxTimeoutMult = c.Profile.SuspicionMult, c.Profile.SuspicionMaxMult
	conf.GossipInterval, conf.GossipNodes = c.Profile.GossipInterval, gossipNodes
	conf.RetransmitMult, conf.IndirectChecks = retransmitMult, indirectChecks
	conf.AwarenessMaxMultiplier = c.Profile.AwarenessMax
	conf.PushPullInterval, conf.TCPTimeout = pushPullInterval, streamTimeout
	conf.HandoffQueueDepth = handoffDepth
	conf.Logger = libraryLogger(c.Logger)
	return conf
}

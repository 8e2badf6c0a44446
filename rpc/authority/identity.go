package authority

import (
	"crypto/x509"
	"errors"
	"fmt"
	"net/url"
	"strconv"
	"strings"
	"time"
)

// Role is what a machine is in its cluster.
type Role string

// The roles of machines.
const (
	Master Role = "master"
	Worker Role = "worker"
)

// Identity names the machine that a certificate belongs to.
type Identity struct {
	Cluster string // the name of the cluster's authority
	Role    Role
	ID      string // of the master or worker
	// Joined is when the machine got its first certificate, in nanoseconds since the epoch. The
	// authority sets it, and renewals keep it. A machine chooses its ID, so this is what tells two
	// machines with one ID apart, and what revocations are compared with.
	Joined int64
}

// String returns the identity for messages, such as "master m1".
func (i Identity) String() string { return string(i.Role) + " " + i.ID }

// JoinedUntil reports whether the machine joined before a time, or in the same millisecond.
func (i Identity) JoinedUntil(t time.Time) bool {
	return time.Unix(0, i.Joined).UnixMilli() <= t.UnixMilli()
}

// scheme of the URI that holds an identity in a certificate, as https://spiffe.io defines it.
const scheme = "spiffe"

func (i Identity) uri() *url.URL {
	return &url.URL{Scheme: scheme, Host: i.Cluster, Path: "/" + string(i.Role) + "/" + i.ID}
}

func (i Identity) check() error {
	if i.Role != Master && i.Role != Worker {
		return fmt.Errorf("invalid host role %q: use master or worker", i.Role)
	}
	if i.ID == "" || len(i.ID) > 255 || strings.ContainsFunc(i.ID, func(r rune) bool { return r < ' ' || r == '/' }) {
		return fmt.Errorf("invalid ID %q for a %s: use 1 to 255 bytes, without slashes or control characters",
			i.ID, i.Role)
	}
	return nil
}

var errNoIdentity = errors.New("the certificate does not identify a Firesteel master or worker")

// identityOf returns the identity in a certificate, which the caller has verified.
func identityOf(c *x509.Certificate) (Identity, error) {
	if len(c.URIs) != 1 || c.URIs[0].Scheme != scheme {
		return Identity{}, errNoIdentity
	}
	role, id, _ := strings.Cut(strings.TrimPrefix(c.URIs[0].Path, "/"), "/")
	i := Identity{Cluster: c.URIs[0].Host, Role: Role(role), ID: id}
	if i.Cluster == "" || i.check() != nil {
		return Identity{}, errNoIdentity
	}
	var err error
	if i.Joined, err = strconv.ParseInt(c.Subject.SerialNumber, 10, 64); err != nil { // of an older release
		i.Joined = c.NotBefore.Add(clockSkew).UnixNano()
	}
	return i, nil
}

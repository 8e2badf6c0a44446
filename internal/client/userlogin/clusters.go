package userlogin

import (
	"context"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/token"
)

// readAll returns the default login, which is empty after a logout, and then those of the other clusters.
func readAll() ([]Login, error) {
	l, err := Read()
	all := append([]Login{l}, l.Others...)
	all[0].Others = nil
	return all, err
}

// writeAll stores the default login where older versions read it.
func writeAll(all []Login) (path string, err error) {
	first := all[0]
	first.Others = slices.DeleteFunc(all[1:], func(l Login) bool { return l.Token == "" })
	return Write(first)
}

// indexFor returns the index of the login that has one of some masters, or -1. Without masters it is the default.
func indexFor(all []Login, masters []string) int {
	if len(masters) == 0 {
		return 0
	}
	matches := func(l Login) bool { return slices.ContainsFunc(masters, l.has) }
	hasLogin := len(all) > 1 || all[0].Token != ""
	if hasLogin && !slices.ContainsFunc(all, matches) { // the masters may advertise the IP addresses of these names
		masters = resolved(masters)
	}
	return slices.IndexFunc(all, matches)
}

// resolved returns each host:port with the IP addresses of its host.
func resolved(addresses []string) (all []string) {
	hosts, ports := make([]string, len(addresses)), make([]string, len(addresses))
	for i, address := range addresses {
		hosts[i], ports[i], _ = net.SplitHostPort(address) // an empty host does not resolve
	}
	for i, ips := range resolve.All(context.Background(), hosts) {
		for _, ip := range ips {
			all = append(all, net.JoinHostPort(ip.String(), ports[i]))
		}
	}
	return all
}

// For returns the stored login of the cluster that has one of some masters, or the default login if none is given. It
// is empty if there is no such login.
func For(masters []string) (Login, error) {
	all, err := readAll()
	if i := indexFor(all, masters); i >= 0 {
		return all[i], err
	}
	return Login{}, err
}

// Add stores a login as the default. It replaces only a login of the same cluster.
func Add(l Login) (path string, err error) {
	all, err := readAll()
	if err != nil {
		return "", err
	}
	return writeAll(append([]Login{l}, slices.DeleteFunc(all, l.isOfSameCluster)...))
}

// isOfSameCluster compares no addresses, because two clusters can be behind the same forwarded port. The ID outlasts a
// rotation of the CA, and the CA outlasts a restore.
func (l *Login) isOfSameCluster(other Login) bool {
	own, _ := token.Parse(l.Token)
	theirs, _ := token.Parse(other.Token) // an invalid token has no fingerprint
	sameID := l.Cluster != "" && l.Cluster == other.Cluster
	return sameID || own.Fingerprint == theirs.Fingerprint
}

// Remove deletes the login that For returns, if any, or a file that is not readable. No other login becomes the
// default, so the next command cannot change another cluster by surprise. It returns the logins that remain.
func Remove(masters []string) (remaining []Login, err error) {
	all, unreadable := readAll()
	if i := indexFor(all, masters); i >= 0 {
		all[i] = Login{}
	}
	remaining = slices.DeleteFunc(slices.Clone(all), func(l Login) bool { return l.Token == "" })
	if unreadable == nil && len(remaining) > 0 {
		_, err := writeAll(all)
		return remaining, err
	}
	path, err := Path()
	if err != nil {
		return nil, err
	}
	if err := atomicfile.Remove(path); err != nil {
		return nil, fmt.Errorf("delete the stored token: %w", err)
	}
	_ = os.Remove(filepath.Join(filepath.Dir(path), resolve.File)) // it is not read without a login
	return nil, nil
}

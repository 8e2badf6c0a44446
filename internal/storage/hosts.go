package storage

import "path/filepath"

// HostDir returns the parent of the local storage directories of all clusters, or "" if the account has no
// home. It does not depend on a worker's directories, because the workers of one host must agree on it.
func HostDir(getenv func(string) string, uid int) string {
	switch data, home := getenv("XDG_DATA_HOME"), getenv("HOME"); {
	case filepath.IsAbs(data):
		return filepath.Join(data, "firesteel", "storage")
	case uid == 0: // other accounts cannot enter root's home
		return "/var/lib/firesteel/storage"
	case filepath.IsAbs(home) && home != "/":
		return filepath.Join(home, ".local", "share", "firesteel", "storage")
	}
	return ""
}

// Hosts counts the hosts of workers. Workers are on one host only if both their addresses and their hostnames
// are equal, since cloned machines can share a name, and containers an address.
type Hosts struct{ addresses, names map[string]bool }

// Add counts a worker. name is "" if it is unknown.
func (h *Hosts) Add(address, name string) {
	if h.addresses == nil {
		h.addresses, h.names = map[string]bool{}, map[string]bool{}
	}
	h.addresses[address] = true
	if name != "" {
		h.names[name] = true
	}
}

// Count returns the number of hosts.
func (h *Hosts) Count() int { return max(len(h.addresses), len(h.names)) }

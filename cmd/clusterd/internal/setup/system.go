package setup

import (
	"context"
	"net"
	"net/netip"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterd/internal/ownhost"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/prometheus/procfs"
)

// system is what a plan depends on besides the files below host.root: the kernel, the network and the masters.
type system struct {
	hasAddress     func([]netip.Addr) bool
	addressTowards func(ctx context.Context, peers []string) string
	reachable      func(ctx context.Context, address string) error
	tryListen      func(network, address string) error
	// listensOn reports whether a process of this host has a socket at an IP address, even one that the host has lost.
	listensOn func(ip string) bool
	// mountPoint returns the mount point of the file system that has a path.
	mountPoint func(path string) (string, error)
	// fileSystem returns the type of the file system at a mount point, or "". It does not access that file system.
	fileSystem  func(point string) string
	checkJoin   func(join.Invitation, context.Context) (*clusterpb.CheckJoinReply, error)
	checkMember func(ctx context.Context, own *authority.Credentials, masters []string, workerID string) (
		*clusterpb.CheckJoinReply, error)
	askStatus func(ctx context.Context, own *authority.Credentials, address string) (
		*clusterpb.ClusterStatusReply, error)
}

var thisSystem = system{hasAddress: ownhost.HasAny, addressTowards: addressTowards, reachable: reachable,
	tryListen: tryListen, mountPoint: mountPoint, checkJoin: join.Invitation.Check, checkMember: join.CheckMember,
	askStatus: askStatus, listensOn: listensOn, fileSystem: fileSystem}

// path returns the place of one of the host's absolute paths.
func (h *host) path(elements ...string) string {
	return filepath.Join(h.root, filepath.Join(elements...))
}

// readMounts returns the host's mounts, with the spaces in their mount points unescaped.
func readMounts() ([]*procfs.MountInfo, error) {
	mounts, err := procfs.GetMounts()
	for _, m := range mounts {
		m.MountPoint = strings.ReplaceAll(m.MountPoint, `\040`, " ")
	}
	return mounts, err
}

func mountPoint(path string) (string, error) {
	path, err := filepath.EvalSymlinks(path)
	if err != nil {
		return "", err
	}
	mounts, err := readMounts()
	deepest := "/"
	for _, m := range mounts {
		point := m.MountPoint
		if strings.HasPrefix(path+"/", point+"/") && len(point) > len(deepest) {
			deepest = point
		}
	}
	return deepest, err
}

func fileSystem(point string) (kind string) {
	mounts, _ := readMounts() // mountPoint reports an error
	for _, m := range mounts {
		if m.MountPoint == point {
			kind = m.FSType // a later mount covers an earlier one
		}
	}
	return kind
}

func listensOn(ip string) bool {
	kernel, err := procfs.NewDefaultFS()
	if err != nil {
		return false
	}
	//lint:ignore SA1019 netlink is faster, but needs a kernel module, and setup reads the table only once
	v4, _ := kernel.NetTCP() // either protocol may be disabled
	//lint:ignore SA1019 as for IPv4
	v6, _ := kernel.NetTCP6()
	for _, socket := range append(v4, v6...) {
		if socket.RemPort == 0 && socket.LocalAddr.Equal(net.ParseIP(config.Unbracket(ip))) {
			return true
		}
	}
	return false
}

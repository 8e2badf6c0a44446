package setup

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/rpc/token"
)

func TestSockets(t *testing.T) {
	const ip, clientIP = "127.83.69.1", "127.83.69.2"
	f := &fixture{T: t}
	tcp, err := net.Listen("tcp", ip+":0")
	f.must(err)
	defer tcp.Close()
	udp, err := net.ListenPacket("udp", ip+":0")
	f.must(err)
	defer udp.Close()
	for _, used := range []net.Addr{tcp.Addr(), udp.LocalAddr()} {
		f.isError(tryListen(used.Network(), used.String()), "address already in use")
		f.must(tryListen(used.Network(), ip+":0"))
	}
	f.must(reachable(t.Context(), tcp.Addr().String()))

	dialer := net.Dialer{LocalAddr: &net.TCPAddr{IP: net.ParseIP(clientIP)}}
	client, err := dialer.Dial("tcp", tcp.Addr().String())
	f.must(err)
	defer client.Close()
	f.isError(reachable(t.Context(), client.LocalAddr().String()), "connection refused")
	f.equal("listensOn(server)", listensOn(ip), true)
	f.equal("listensOn(client)", listensOn(clientIP), false)
}

func TestMountPoint(t *testing.T) {
	f := &fixture{T: t}
	dir, err := filepath.EvalSymlinks(t.TempDir())
	f.must(err)
	point, err := mountPoint(dir)
	f.must(err)
	var got, want syscall.Statfs_t
	f.must(errors.Join(syscall.Statfs(point, &got), syscall.Statfs(dir, &want)))
	if !strings.HasPrefix(dir, point) || got.Type != want.Type {
		t.Errorf("mount point of %s = %s, want a parent in the same file system", dir, point)
	}
	_, err = mountPoint(dir + "/missing")
	f.isError(err, "no such file")
}

func TestOtherAddressesAreOnIPv4Networks(t *testing.T) {
	for _, address := range otherAddresses("") {
		ip := netip.MustParseAddr(address)
		if !ip.Is4() || ip.IsLoopback() || slices.Contains(otherAddresses(address), address) {
			t.Errorf("%s is offered as another address", address)
		}
	}
}

func TestCommandsInheritNoTokenAndNoDirectory(t *testing.T) {
	f := newHost(t)
	t.Setenv(token.Variable, "secret")
	t.Setenv("HOME", f.root)
	home := f.root
	if os.Geteuid() == 0 {
		home = "/root"
	}
	f.program("probe", `echo "token=$`+token.Variable+` $(pwd) $DEBIAN_FRONTEND $HOME"`)
	h := f.host(Config{})
	cmd := h.command("probe")
	f.must(h.show(cmd))
	f.equal("output", f.out.String(), "token= / noninteractive "+home+"\n")
	f.equal("signal after the exit of setup", cmd.SysProcAttr.Pdeathsig, syscall.SIGTERM)
}

func TestAwait(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		f := &fixture{T: t}
		ctx, cancel := context.WithCancel(t.Context())
		h := &host{ctx: ctx, patience: time.Minute}
		check := func(readyAfter, wantWait time.Duration, want error) {
			began := time.Now()
			f.equal("error", h.await(func() error {
				if time.Since(began) < readyAfter {
					return syscall.EAGAIN
				}
				return nil
			}), want)
			f.equal("wait", time.Since(began).Truncate(time.Second), wantWait)
		}
		check(5*time.Second, 5*time.Second, nil)
		check(time.Hour, time.Minute, syscall.EAGAIN)
		cancel()
		check(time.Hour, 0, syscall.EAGAIN)
	})
}

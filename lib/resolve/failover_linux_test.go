package resolve

import (
	"errors"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"syscall"
	"testing"

	"golang.org/x/net/dns/dnsmessage"
	"golang.org/x/sys/unix"
)

// Go's resolver reads only /etc/resolv.conf, and uses only port 53. So the test runs again in namespaces
// of its own.
func TestShortNameWithDeadServers(t *testing.T) {
	const variable = "RESOLVE_TEST_IN_NAMESPACES"
	if os.Getenv(variable) == "" {
		t.Parallel()
		cmd := exec.CommandContext(t.Context(), os.Args[0], "-test.run=^"+t.Name()+"$")
		cmd.Env = append(os.Environ(), variable+"=1")
		cmd.SysProcAttr = &syscall.SysProcAttr{
			Cloneflags: syscall.CLONE_NEWUSER | syscall.CLONE_NEWNET, Unshareflags: syscall.CLONE_NEWNS,
			UidMappings: []syscall.SysProcIDMap{{HostID: os.Getuid(), Size: 1}},
			GidMappings: []syscall.SysProcIDMap{{HostID: os.Getgid(), Size: 1}},
		}
		out, err := cmd.CombinedOutput()
		if _, ran := errors.AsType[*exec.ExitError](err); ran {
			t.Fatalf("%v: %s", err, out)
		} else if err != nil {
			t.Skipf("user namespaces are unavailable: %v", err)
		}
		return
	}
	must := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	conf := filepath.Join(t.TempDir(), "resolv.conf")
	must(os.WriteFile(conf, []byte("nameserver 127.0.0.2\nnameserver 127.0.0.3\nnameserver 127.0.0.4\n"+
		"search a.test b.test c.test d.test e.test f.test\n"), 0o600))
	must(unix.Mount(conf, "/etc/resolv.conf", "", unix.MS_BIND, ""))
	socket, err := unix.Socket(unix.AF_INET, unix.SOCK_DGRAM, 0)
	must(err)
	loopback, err := unix.NewIfreq("lo")
	must(err)
	loopback.SetUint16(unix.IFF_UP)
	must(unix.IoctlIfreq(socket, unix.SIOCSIFFLAGS, loopback))
	for last := 2; last <= 4; last++ {
		server, err := net.ListenPacket("udp", fmt.Sprintf("127.0.0.%d:53", last))
		must(err)
		defer server.Close()
		if last == 4 {
			go serveDNS(server, map[string]byte{"m1.e.test.": 5, "m1.f.test.": 6})
		}
	}
	if addrs, err := Host(t.Context(), "m1", Patient); fmt.Sprint(addrs) != "[192.0.2.5]" {
		t.Errorf("got %v, %v; want the address in the first search domain that has the name", addrs, err)
	}
}

// serveDNS responds with addresses in 192.0.2.0/24 until conn is closed.
func serveDNS(conn net.PacketConn, hosts map[string]byte) {
	for buffer := make([]byte, 1500); ; {
		n, from, err := conn.ReadFrom(buffer)
		var m dnsmessage.Message
		if err != nil || m.Unpack(buffer[:n]) != nil {
			return
		}
		m.Response, m.RecursionAvailable = true, true
		q := m.Questions[0]
		if last, known := hosts[q.Name.String()]; !known {
			m.RCode = dnsmessage.RCodeNameError
		} else if q.Type == dnsmessage.TypeA {
			m.Answers = []dnsmessage.Resource{{Header: dnsmessage.ResourceHeader{Name: q.Name, Class: q.Class},
				Body: &dnsmessage.AResource{A: [4]byte{192, 0, 2, last}}}}
		}
		if reply, err := m.Pack(); err == nil {
			_, _ = conn.WriteTo(reply, from) // the client may have left
		}
	}
}

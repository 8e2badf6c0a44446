package main

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// offlineHost runs its arguments on a host with Debian's default /etc/hosts and no network address.
const offlineHost = `set -e
ip link set lo up
hostname m1
printf '127.0.0.1 localhost\n127.0.1.1 m1.example m1\n' >hosts
mount --bind hosts /etc/hosts
echo 'nameserver 127.0.0.1' >resolv.conf
mount --bind resolv.conf /etc/resolv.conf
export SPARK_WORKER_OPTS=-Dspark.firesteel.worker.allowRoot=true
exec "$@"`

// startOffline starts clusterd in namespaces of its own. The function gives its host a network address.
func startOffline(t *testing.T, args ...string) (*process, func()) {
	t.Helper()
	if os.Geteuid() != 0 {
		t.Skip("only root can create namespaces")
	}
	testtool.Path(t, "ip")
	p := startCommand(t, testtool.Path(t, "unshare"),
		append([]string{"--net", "--uts", "--mount", "sh", "-c", offlineHost, "sh", "clusterd"}, args...)...)
	return p, func() {
		t.Helper()
		if out, err := exec.CommandContext(t.Context(), "nsenter", "--net", "--target", fmt.Sprint(p.cmd.Process.Pid),
			"ip", "address", "add", "192.0.2.1/32", "dev", "lo").CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
	}
}

func TestLateAddress(t *testing.T) {
	t.Parallel()
	master := []string{"master", "--id", "m1", "--data-dir", "data", "--disk-reserve", "0"}
	t.Run("worker waits", func(t *testing.T) {
		t.Parallel()
		p, connect := startOffline(t, "worker", "--work-dir", "work", "spark://m2.example:7077")
		p.find(`(no network address yet)`)
		connect()
		p.find(`worker ready.*worker=worker-\d+-(192\.0\.2\.1)-`)
	})
	t.Run("master with peers waits", func(t *testing.T) {
		t.Parallel()
		key := filepath.Join(t.TempDir(), "key")
		if err := os.WriteFile(key, []byte(membership.GenerateKey()), 0o600); err != nil {
			t.Fatal(err)
		}
		p, connect := startOffline(t, append(master, "--insecure", "--gossip-key-file", key, "--join",
			"m2.example:7946")...)
		p.find(`(no network address yet)`)
		connect()
		if host := p.find(`master ready.*url=spark://(\S+):`); host != "192.0.2.1" {
			t.Errorf("it started on %s", host)
		}
	})
	t.Run("single master moves", func(t *testing.T) {
		t.Parallel()
		p, connect := startOffline(t, append(master, "--insecure", "--bootstrap-expect", "1")...)
		p.find(`(?s)no network address.*url=spark://(127\.0\.0\.1):`)
		connect()
		p.find(`(?s)network address appeared.*msg=(leading)`)
		p.find(`url=spark://(192\.0\.2\.1):`)
	})
}

func TestHostnameOnLoopback(t *testing.T) {
	t.Parallel()
	for name, args := range map[string][]string{
		"init":   {"init", "--data-dir", "data", "m1.example"},
		"master": append(masterArgs("m1", "data"), "--host", "m1.example"),
		"worker": {"worker", "--host", "m1.example", "--work-dir", "work", "spark://m2.example:7077"},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p, _ := startOffline(t, args...)
			if name == "init" {
				<-p.ended
			}
			p.find(`(?s)(loopback address).*/etc/hosts`)
		})
	}
}

package main

import (
	"context"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/grpctest"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"
)

func TestClusterStartsAfterAYear(t *testing.T) {
	t.Parallel()
	dir, ports, stopped := t.TempDir(), newPorts(t, 3), time.Now().AddDate(-1, 0, 0)
	address := "127.0.0.1:" + ports[0]
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	ctx, cancel := context.WithTimeout(t.Context(), 4*patience)
	defer cancel()
	cluster := newCluster{dataDir: filepath.Join(dir, "m1"), id: "m1", user: "admin", hosts: []string{"127.0.0.1"}}
	master := func() *process {
		p := start(t, append(masterArgs("m1", cluster.dataDir), "--rpc-port", ports[0], "--port", ports[1],
			"--disk-reserve", "1m")...)
		p.find(`msg=leading.*(workers)=`)
		return p
	}
	worker := func(id string, more ...string) *process {
		return start(t, append([]string{"worker", "--id", id, "--host", "127.0.0.1", "--webui-port", "0", "--data-dir",
			filepath.Join(dir, id), "--work-dir", t.TempDir(), "spark://127.0.0.1:" + ports[1]}, more...)...)
	}

	// The state of a year ago is written before the master has a certificate, and records today.
	m := master()
	for _, c := range []fsm.Command{
		&fsm.RecordUptime{At: stopped.UnixMilli()},
		&fsm.RevokeCertificate{Certificate: fsm.RevokedCertificate{Serial: "1", Subject: "worker revoked",
			At: stopped.UnixMilli(), Expires: stopped.Add(authority.RevocationRetention).UnixMilli()}},
	} {
		must(clusterpb.NewQuorumClient(connect(t, address, nil)).Propose(ctx,
			&clusterpb.ProposeRequest{Command: fsm.Encode(c, "")}))
	}
	m.stop(syscall.SIGTERM)
	expired := map[string]*authority.Credentials{}
	renewable := []string{"plain", "with-token", "master-gone", "other-ca"}
	former := newCluster{dataDir: filepath.Join(dir, "former"), id: "m1", user: "admin", hosts: cluster.hosts}
	must(nil, former.make())
	synctest.Test(t, func(t *testing.T) {
		issue := func(ids ...string) {
			for _, id := range ids {
				expired[id] = issueBy(t, cluster.dataDir, authority.Worker, id)
				must(nil, expired[id].Store(credentialsDir(filepath.Join(dir, id))))
			}
		}
		time.Sleep(time.Until(stopped.AddDate(0, 0, -31))) // in virtual time
		must(nil, cluster.make())
		issue("retired")
		time.Sleep(time.Until(stopped.AddDate(0, 0, -19)))
		issue(renewable...)
		issue("revoked")
		expired["master"] = issueBy(t, cluster.dataDir, authority.Master, "m2")
		other, err := authority.New()
		must(nil, err)
		expired["foreign"], err = other.Credentials(authority.Worker, "plain")
		must(nil, err)
	})

	must(nil, os.WriteFile(filepath.Join(dir, "plain", "highest-user-number"), []byte("1500\n"), 0o600))
	early := worker("plain")
	early.find(`(worker ready)`)
	masterGone := worker("master-gone", "--token", cluster.worker+"@127.0.0.1:"+ports[2])
	masterGone.find(`(not joined yet)`)
	m = master()
	worker("with-token", "--token", cluster.worker+"@"+address).find(`(session open)`)
	early.find(`(session open)`)
	m.find(`reserving user numbers.*highest=(1500)`)

	fingerprint := expired["plain"].Authorities()[0].Fingerprint
	admin, err := rpc.NewConnTo(authority.WithoutCertificate(fingerprint).Dial, address, rpc.WithToken(cluster.admin),
		grpctest.Patient())
	must(nil, err)
	defer admin.Close()
	must(clusterpb.NewCertificatesClient(admin).RevokeCertificates(ctx, // this prunes old revocations
		&clusterpb.RevokeCertificatesRequest{Identity: "worker other", Force: true}))
	worker("revoked").find(`(certificate revoked)`)
	worker("retired").find(`(certificate expired) at .*new token`)

	for id, credentials := range expired {
		conn, err := rpc.NewConnTo(credentials.Trusting(fingerprint).Dial, address, grpctest.Patient())
		must(nil, err)
		defer conn.Close()
		_, err = clusterpb.NewCertificatesClient(conn).Renew(ctx, &clusterpb.RenewRequest{})
		want := codes.Unauthenticated
		if slices.Contains(renewable, id) {
			want = codes.OK
		}
		if grpcstatus.Code(err) != want {
			t.Errorf("%s: renewal: %v", id, err)
		}
		_, err = clusterpb.NewAccessClient(conn).Identify(ctx, &clusterpb.IdentifyRequest{})
		if err == nil || !strings.Contains(err.Error(), authority.ErrUntrusted.Error()) {
			t.Errorf("%s: another request with the expired certificate: %v", id, err)
		}
	}

	// A copy of a certificate is audited although its owner has renewed it already.
	copied, err := rpc.NewConnTo(func(ctx context.Context, addr string) (net.Conn, error) {
		conn, err := (&net.Dialer{LocalAddr: &net.TCPAddr{IP: net.IPv4(127, 0, 0, 2)}}).DialContext(ctx, "tcp", addr)
		if err != nil {
			return nil, err
		}
		return expired["plain"].Client(ctx, conn)
	}, address, grpctest.Patient())
	must(nil, err)
	defer copied.Close()
	must(clusterpb.NewCertificatesClient(copied).Renew(ctx, &clusterpb.RenewRequest{}))
	audit, err := clusterpb.NewAdminClient(admin).ListAudit(ctx,
		&clusterpb.ListAuditRequest{Actions: []string{"join"}, User: "worker plain"})
	must(nil, err)
	var hosts []string
	for _, e := range audit.GetEntries() {
		hosts = append(hosts, e.GetOrigin().GetAddress())
	}
	if want := []string{"127.0.0.1", "127.0.0.2"}; !slices.Equal(hosts, want) {
		t.Errorf("audited renewals are from %v, want %v", hosts, want)
	}

	// The token of the first start is still configured, but its master was replaced or its CA was rotated.
	masterGone.find(`(session open)`)
	worker("other-ca", "--token", former.worker+"@"+address).find(`(session open)`)
}

func TestWorkerWithATokenIsRestartedWhenItsCertificateExpires(t *testing.T) {
	t.Parallel()
	dir, ports := t.TempDir(), newPorts(t, 2)
	cluster := newCluster{dataDir: filepath.Join(dir, "m1"), id: "m1", user: "admin", hosts: []string{"127.0.0.1"}}
	if err := cluster.make(); err != nil {
		t.Fatal(err)
	}
	worker := func() *process {
		return start(t, "worker", "--id", "w1", "--host", "127.0.0.1", "--webui-port", "0", "--data-dir",
			filepath.Join(dir, "w1"), "--work-dir", t.TempDir(), "--token", cluster.worker+"@127.0.0.1:"+ports[0],
			"spark://127.0.0.1:"+ports[1])
	}

	// The certificate must outlast the worker's start, which takes longer on a busy host.
	var w *process
	var expiry time.Time
	for left := 2 * time.Second; ; left *= 2 {
		expiry = time.Now().Add(left).Truncate(time.Second)
		synctest.Test(t, func(t *testing.T) {
			time.Sleep(time.Until(expiry.Add(-authority.MachineValidity))) // in virtual time
			issued := issueBy(t, cluster.dataDir, authority.Worker, "w1")
			if err := issued.Store(credentialsDir(filepath.Join(dir, "w1"))); err != nil {
				t.Fatal(err)
			}
		})
		w = worker()
		if w.find(`(worker ready|not joined yet)`); time.Now().Before(expiry) {
			break
		}
		_ = w.cmd.Process.Signal(syscall.SIGTERM) // stop would reject the error about the expired certificate
		<-w.ended
	}
	time.Sleep(time.Until(expiry))

	start(t, append(masterArgs("m1", cluster.dataDir), "--rpc-port", ports[0], "--port", ports[1],
		"--disk-reserve", "1m")...)
	w.find(`(certificate expired)`)
	<-w.ended
	if code := w.cmd.ProcessState.ExitCode(); code != exitFailed {
		t.Errorf("exit code %d, want %d, after which systemd restarts it", code, exitFailed)
	}
	worker().find(`(session open)`)
}

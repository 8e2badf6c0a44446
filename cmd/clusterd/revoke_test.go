package main

import (
	"context"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/testutil/grpctest"
)

// TestRevokedMachinesStop revokes a worker and removes a master of a cluster of clusterd init.
func TestRevokedMachinesStop(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	t.Parallel()
	dir, ports := t.TempDir(), newPorts(t, 2)
	first := "127.0.0.1:" + ports[0]
	must := func(_ any, err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	output, err := exec.CommandContext(t.Context(), "clusterd", "init", "--data-dir", filepath.Join(dir, "m1"),
		"127.0.0.1", "127.0.0.1", "127.0.0.1").Output()
	must(nil, err)
	tokenFor := func(role string) string {
		return regexp.MustCompile("fs-" + role + `-[-\w]+`).FindString(string(output))
	}
	master := func(id string, more ...string) *process {
		return start(t, append([]string{"master", "--id", id, "--host", "127.0.0.1", "--webui-port", "0", "--rest-port",
			"0", "--gossip-port", "0", "--disk-reserve", "1m", "--profile", "wan", "--data-dir",
			filepath.Join(dir, id)}, more...)...)
	}
	joining := []string{"--rpc-port", "0", "--port", "0", "--token", tokenFor("master") + "@" + first}
	master("m1", "--rpc-port", ports[0], "--port", ports[1])
	m2 := master("m2", joining...)
	worker := func(more ...string) *process {
		return start(t, append([]string{"worker", "--id", "w1", "--host", "127.0.0.1", "--webui-port", "0",
			"--data-dir", filepath.Join(dir, "w1"), "--work-dir", filepath.Join(dir, "work"),
			"spark://127.0.0.1:" + ports[1]}, more...)...)
	}
	exits := func(p *process, code int, text string) {
		t.Helper()
		p.find("(" + text + ")")
		select {
		case <-p.ended:
		case <-time.After(patience):
			t.Fatalf("%s: it keeps running", text)
		}
		if got := p.cmd.ProcessState.ExitCode(); got != code {
			t.Errorf("%s: exit code %d", text, got)
		}
	}
	w := worker("--token", tokenFor("worker")+"@"+first)
	w.find(`(session open)`)
	for path, want := range map[string]os.FileMode{"w1": 0o755, credentialsDir("w1"): 0o700} {
		info, err := os.Stat(filepath.Join(dir, path))
		must(nil, err)
		if info.Mode().Perm() != want {
			t.Errorf("%s has mode %s after the join, want %s", path, info.Mode().Perm(), want)
		}
	}
	m2.find(`(master ready)`)
	wantRedirectToMaster(t, "http://127.0.0.1:"+w.find(`pages_port=(\d+)`))

	ctx, cancel := context.WithTimeout(t.Context(), 4*patience)
	defer cancel()
	credentials, err := authority.Load(credentialsDir(filepath.Join(dir, "m1")))
	must(nil, err)
	pool := rpc.NewPoolTo(credentials.Dial)
	defer pool.Close()
	conn, err := rpc.NewConnTo(credentials.Dial, first, grpctest.Patient())
	must(nil, err)
	defer conn.Close()
	newToken := func(role string) string {
		r, err := clusterpb.NewAccessClient(conn).CreateToken(ctx, &clusterpb.CreateTokenRequest{Role: role})
		must(nil, err)
		return r.GetText() + "@" + first
	}
	must(clusterpb.NewCertificatesClient(conn).RevokeCertificates(ctx,
		&clusterpb.RevokeCertificatesRequest{Identity: "worker w1"}))
	const exitRemoved = 78
	exits(w, exitRemoved, "certificate revoked")
	exits(worker(), exitRemoved, "certificate revoked")
	exits(worker("--token", tokenFor("worker")+"@"+first, "--host", "127.0.0.2"), exitRemoved,
		"older than the revocation")
	w = worker("--token", newToken("worker"))
	w.find(`(session open)`)
	w.stop(syscall.SIGTERM)

	synctest.Test(t, func(t *testing.T) { // its clock is in the year 2000
		expired := issueBy(t, filepath.Join(dir, "m1"), authority.Worker, "old")
		must(nil, expired.Store(credentialsDir(filepath.Join(dir, "w1"))))
	})
	exits(worker(), exitConfig, "certificate expired")
	worker("--token", newToken("worker")).find(`(session open)`)

	m2.stop(syscall.SIGTERM)
	must(clusterpb.NewCertificatesClient(conn).RevokeCertificates(ctx,
		&clusterpb.RevokeCertificatesRequest{Identity: "master m2"}))
	m2 = master("m2", "--rpc-port", "0", "--port", "0", "--token", newToken("master"))
	m2.find(`(joined the cluster)`)
	m2.find(`(leader=m1)`)

	waitCluster(ctx, t, pool, first, "m2 is a healthy member", func(s *clusterpb.ClusterStatusReply) bool {
		return len(s.GetMasters()) == 2 && s.GetMasters()[1].GetHealthy()
	})
	must(clusterpb.NewQuorumClient(conn).RemoveMaster(ctx, &clusterpb.RemoveMasterRequest{Id: "m2", Force: true}))
	removed, err := authority.Load(credentialsDir(filepath.Join(dir, "m2")))
	must(nil, err)
	asRemoved, err := rpc.NewConnTo(removed.Dial, first, grpctest.Patient())
	must(nil, err)
	defer asRemoved.Close()
	_, err = clusterpb.NewAccessClient(asRemoved).ListTokens(ctx, &clusterpb.ListTokensRequest{})
	if !join.IsRevoked(err) {
		t.Errorf("the removed master lists the tokens: %v", err)
	}
	exits(m2, exitRemoved, "master must stop")
	exits(master("m2", joining...), exitRemoved, "master must stop")
}

// wantRedirectToMaster checks that a worker sends a browser to its page behind a master.
func wantRedirectToMaster(t *testing.T, worker string) {
	t.Helper()
	r, err := http.NewRequestWithContext(t.Context(), http.MethodGet, worker+"/logPage/?self", nil)
	if err != nil {
		t.Fatal(err)
	}
	r.Header.Set("Accept", "text/html")
	response, err := http.DefaultClient.Do(r)
	if err != nil {
		t.Fatal(err)
	}
	response.Body.Close()
	at := response.Request.URL
	if at.Path != "/login/" || at.Query().Get("next") != "proxy/w1/logPage/?self" || strings.Contains(worker, at.Host) {
		t.Errorf("a browser ends at %s: %s", at, response.Status)
	}
}

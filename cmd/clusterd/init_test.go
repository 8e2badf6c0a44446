package main

import (
	"context"
	"fmt"
	"net"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
)

// newPorts returns free ports of 127.0.0.1.
func newPorts(t *testing.T, n int) (ports []string) {
	t.Helper()
	for range n {
		ln, err := net.Listen("tcp", "127.0.0.1:0")
		if err != nil {
			t.Fatal(err)
		}
		defer ln.Close()
		ports = append(ports, strconv.Itoa(ln.Addr().(*net.TCPAddr).Port))
	}
	return ports
}

// clusterd init makes a cluster that other machines join by what it prints, and that goes on when its
// leader is killed.
func TestInit(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	output, err := exec.CommandContext(t.Context(), "clusterd", "init", "--user", "ann", "--data-dir",
		filepath.Join(dir, "m1"), "127.0.0.1", "127.0.0.1", "127.0.0.1").Output()
	if err != nil {
		t.Fatal(err)
	}
	if first, err := token.ReadFirst(filepath.Join(dir, "m1", "security")); err != nil || first != nil {
		t.Errorf("a backup of the credentials would bring the first tokens back: %v, %v", first, err)
	}
	if c, err := authority.Load(filepath.Join(dir, "m1", "security")); err != nil || hadNoDriverFiles(new(c.Bundle())) {
		t.Errorf("the new cluster counts as one whose drivers had no spark-defaults.conf: %v", err)
	}
	ports := newPorts(t, 2)
	tokenFor := func(role string) string {
		text := regexp.MustCompile("fs-" + role + `-\S+@127\.0\.0\.1`).FindString(string(output))
		if text == "" {
			t.Fatalf("no token for a %s in\n%s", role, output)
		}
		return text + ":" + ports[0]
	}
	master := func(id string, more ...string) *process {
		return start(t, append([]string{"master", "--id", id, "--host", "127.0.0.1", "--webui-port", "0", "--rest-port",
			"0", "--gossip-port", "0", "--disk-reserve", "1m", "--data-dir", filepath.Join(dir, id)}, more...)...)
	}
	masters := map[string]*process{
		"m1": master("m1", "--rpc-port", ports[0], "--port", ports[1]),
		"m2": master("m2", "--rpc-port", "0", "--port", "0", "--token", tokenFor("master")),
		"m3": master("m3", "--rpc-port", "0", "--port", "0", "--token", tokenFor("master")),
	}
	urls := "spark://127.0.0.1:" + ports[1]
	workers := 0
	if home := sparkHome(); home != "" {
		workers = 1
		w := start(t, "worker", "--host", "127.0.0.1", "--webui-port", "0", "--spark-home", home, "--data-dir",
			filepath.Join(dir, "w1"), "--work-dir", filepath.Join(dir, "work"), "--token", tokenFor("worker"), urls)
		w.find(`(session open)`)
	}
	masters["m3"].find(`(joined the cluster)`)

	credentials, err := authority.Load(filepath.Join(dir, "m1", "security"))
	if err != nil {
		t.Fatal(err)
	}
	pool := rpc.NewPoolTo(credentials.Dial)
	defer pool.Close()
	ctx, cancel := context.WithTimeout(t.Context(), 2*patience)
	defer cancel()
	whole := waitCluster(ctx, t, pool, "127.0.0.1:"+ports[0], "three masters vote, and the worker is there",
		func(s *clusterpb.ClusterStatusReply) bool {
			return s.GetFailureTolerance() == 1 && len(s.GetMasters()) == 3 && int(s.GetWorkers().GetAlive()) == workers
		})
	args, err := os.ReadFile(fmt.Sprintf("/proc/%d/cmdline", masters["m2"].cmd.Process.Pid))
	if err != nil || strings.Contains(string(args), "fs-master-") {
		t.Errorf("the token can be read in the list of processes: %q, %v", args, err)
	}
	// The lost token may be another user's than the default one.
	reset, err := exec.CommandContext(ctx, "clusterd", "token", "reset", "--data-dir", filepath.Join(dir, "m1"),
		"--address", "127.0.0.1:"+ports[0]).CombinedOutput()
	if err != nil || !strings.Contains(string(reset), "Administrator ann still has a token") {
		t.Errorf("token reset: %v, %s", err, reset)
	}
	if err := masters[whole.GetLeaderId()].cmd.Process.Kill(); err != nil {
		t.Fatal(err)
	}
	for _, m := range whole.GetMasters() {
		if m.GetId() != whole.GetLeaderId() {
			waitCluster(ctx, t, pool, m.GetRpc(), "another master leads", func(s *clusterpb.ClusterStatusReply) bool {
				return s.GetLeaderId() != "" && s.GetLeaderId() != whole.GetLeaderId() &&
					int(s.GetWorkers().GetAlive()) == workers
			})
		}
	}
	for id, m := range masters {
		if m.mu.Lock(); strings.Contains(m.output.String(), "fs-master-") {
			t.Errorf("%s logs a token", id)
		}
		m.mu.Unlock()
	}
}

// What init prints can be carried out: each master has an id of its own, and no host has a port.
func TestInitPrintsUsableCommands(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	output, err := exec.CommandContext(t.Context(), "clusterd", "init", "--id", "m2", "--data-dir",
		filepath.Join(dir, "m2"), "a", "b", "c").Output()
	if err != nil {
		t.Fatal(err)
	}
	ids := regexp.MustCompile(`--id \S+`).FindAllString(string(output), -1)
	if got := strings.Join(ids, " "); got != "--id m2 --id m3 --id m4" {
		t.Errorf("masters: %s", got)
	}
	for _, host := range []string{"a:7078", "spark://a", " "} {
		data := filepath.Join(dir, "refused")
		output, err := exec.CommandContext(t.Context(), "clusterd", "init", "--data-dir", data, host).CombinedOutput()
		if err == nil || !strings.Contains(string(output), "omit the port") {
			t.Errorf("host %q: %v, %s", host, err, output)
		}
	}
}

// Only the master on which clusterd init ran forms a cluster, and only once. With its credentials
// restored onto an empty disk it would else form a second one beside that of the other masters.
func TestCredentialsFormOneCluster(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		given  master.Config
		seeds  []string
		begins bool
		expect int
		join   string
	}{
		"the first start":      {begins: true, expect: 1},
		"restored credentials": {expect: 0},
		"joined by a token":    {seeds: []string{"m1:7946"}, expect: 0, join: "m1:7946"},
		"restored, and the operator says that no other master is left": {
			given: master.Config{BootstrapExpect: 1}, expect: 1},
	} {
		cfg := c.given
		joinByCredentials(&cfg, authority.Bundle{Masters: 3, Seeds: c.seeds}, c.begins)
		if cfg.BootstrapExpect != c.expect || strings.Join(cfg.Join, ",") != c.join || cfg.Voters != 3 {
			t.Errorf("%s: expects %d, joins %q, %d voters", name, cfg.BootstrapExpect, cfg.Join, cfg.Voters)
		}
	}
}

// waitCluster waits until a master describes its cluster as wanted.
func waitCluster(
	ctx context.Context, t *testing.T, pool *rpc.Pool, addr, what string, ok func(*clusterpb.ClusterStatusReply) bool,
) *clusterpb.ClusterStatusReply {
	t.Helper()
	for {
		admin, err := pool.Admin(addr)
		if err != nil {
			t.Fatal(err)
		}
		s, err := admin.Status(ctx, &clusterpb.ClusterStatusRequest{})
		if err == nil && ok(s) {
			return s
		}
		if !delay.For(ctx, 50*time.Millisecond) { // a client must poll
			t.Fatalf("waited in vain until %s: %v, %v", what, s, err)
		}
	}
}

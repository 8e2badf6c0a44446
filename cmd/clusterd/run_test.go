package main

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"fmt"
	"io"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

const (
	// patience bounds waits for what must come.
	patience = 60 * time.Second
	// stopTime is how long a process may take to stop; it takes less than a second unless the
	// machine is very busy.
	stopTime = 15 * time.Second
)

// process is a clusterd that a test runs.
type process struct {
	t      *testing.T
	cmd    *exec.Cmd
	ended  chan struct{}
	err    error // of its end
	mu     sync.Mutex
	output bytes.Buffer
	grown  chan struct{} // closed when output grows, and made again
}

func start(t *testing.T, args ...string) *process {
	t.Helper()
	return startCommand(t, "clusterd", args...)
}

func startCommand(t *testing.T, name string, args ...string) *process {
	t.Helper()
	ctx, cancel := context.WithCancel(context.Background())
	p := &process{t: t, cmd: exec.CommandContext(ctx, name, args...), ended: make(chan struct{}),
		grown: make(chan struct{})}
	p.cmd.Dir = t.TempDir()
	r, w := io.Pipe()
	p.cmd.Stdout, p.cmd.Stderr = w, w
	if err := p.cmd.Start(); err != nil {
		t.Fatal(err)
	}
	var read sync.WaitGroup
	read.Go(func() { p.read(r) })
	go func() {
		p.err = p.cmd.Wait()
		w.Close()
		read.Wait()
		close(p.ended)
	}()
	t.Cleanup(func() {
		cancel()
		<-p.ended
		if t.Failed() {
			t.Logf("%s %s printed\n%s", name, strings.Join(args, " "), p.output.String())
		}
	})
	return p
}

func (p *process) read(r io.Reader) {
	for lines := bufio.NewScanner(r); lines.Scan(); {
		p.mu.Lock()
		fmt.Fprintln(&p.output, lines.Text())
		close(p.grown)
		p.grown = make(chan struct{})
		p.mu.Unlock()
	}
}

// find waits until the process has printed a match, and returns its first group.
func (p *process) find(pattern string) string {
	p.t.Helper()
	re, timeout := regexp.MustCompile(pattern), time.After(patience)
	for {
		p.mu.Lock()
		m, grown := re.FindSubmatch(p.output.Bytes()), p.grown
		p.mu.Unlock()
		if m != nil {
			return string(m[1])
		}
		select {
		case <-grown:
		case <-p.ended:
			p.t.Fatalf("it ended (%v) and never printed %s", p.err, pattern)
		case <-timeout:
			p.t.Fatalf("it never printed %s", pattern)
		}
	}
}

// stop sends a signal and expects the end with exit code 0.
func (p *process) stop(sig syscall.Signal) {
	p.t.Helper()
	if err := p.cmd.Process.Signal(sig); err != nil {
		p.t.Fatal(err)
	}
	select {
	case <-p.ended:
	case <-time.After(stopTime):
		p.t.Fatalf("it goes on %s after the signal", stopTime)
	}
	if p.err != nil {
		p.t.Errorf("it ended with %v", p.err)
	}
	for _, word := range []string{"panic", "goroutine ", "level=ERROR"} {
		if strings.Contains(p.output.String(), word) {
			p.t.Errorf("it printed %q", word)
		}
	}
}

func get(t *testing.T, url string) []byte {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		t.Fatal(err)
	}
	client := &http.Client{Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := client.Do(req)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	body, err := io.ReadAll(resp.Body)
	if err != nil || resp.StatusCode != http.StatusOK {
		t.Fatalf("%s: %s, %v", url, resp.Status, err)
	}
	return body
}

func status(t *testing.T, page string) string {
	t.Helper()
	var doc struct{ Status, URL string }
	if err := json.Unmarshal(get(t, page+"/json/"), &doc); err != nil {
		t.Fatal(err)
	}
	return doc.Status
}

func masterArgs(id, dir string) []string {
	return []string{"master", "--host", "127.0.0.1", "--id", id, "--data-dir", dir, "--bootstrap-expect", "1",
		"--port", "0", "--webui-port", "0", "--rpc-port", "0", "--gossip-port", "0"}
}

// One master leads alone, serves its pages, stops at a signal, and starts again from its directory,
// which no other master may use.
func TestASingleMaster(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "data")
	for _, sig := range []syscall.Signal{syscall.SIGTERM, syscall.SIGINT} {
		p := start(t, masterArgs("m1", dir)...)
		page := p.find(`pages=(http://\S+)`)
		p.find(`msg=leading.*(workers)=0`)
		if got := status(t, page); got != "ALIVE" {
			t.Errorf("status %s", got)
		}
		url := strings.Replace(p.find(`url=spark:(//\S+)`), "//", "http://", 1)
		var cluster struct {
			ClusterID, Leader string
			Masters           []struct{ ID string }
		}
		if err := json.Unmarshal(get(t, url+"/v1/cluster"), &cluster); err != nil || cluster.Leader != "m1" ||
			len(cluster.Masters) != 1 {
			t.Errorf("the cluster: %+v, %v", cluster, err)
		}
		p.stop(sig)
	}
	out, err := exec.CommandContext(t.Context(), "clusterd", masterArgs("m2", dir)...).CombinedOutput()
	if exit, ok := err.(*exec.ExitError); !ok || exit.ExitCode() != exitConfig {
		t.Errorf("another id took the directory: %v", err)
	}
	want := regexp.MustCompile(`^clusterd: start master m2: .*belongs to node "m1", ` +
		`this is "m2"; use another directory, or that id\n$`)
	if !want.Match(out) {
		t.Errorf("it said %s", out)
	}
}

// A master of three that is alone waits for the others, and still stops at once.
func TestAMasterThatWaitsForOthersStops(t *testing.T) {
	t.Parallel()
	args := masterArgs("m1", "data")
	for i, a := range args {
		if a == "--bootstrap-expect" {
			args[i+1] = "3"
		}
	}
	p := start(t, args...)
	page := p.find(`pages=(http://\S+)`)
	if got := status(t, page); got != "STANDBY" {
		t.Errorf("status %s", got)
	}
	p.stop(syscall.SIGTERM)
}

// What nohup starts goes on when its terminal is closed.
func TestHangupStaysIgnored(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		args  []string
		ready string
	}{
		"master": {masterArgs("m1", "data"), `msg=leading.*(workers)=0`},
		"dev":    {[]string{"dev", "--masters", "1", "--workers", "0"}, `Web UI: +(http://\S+)`},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			p := startCommand(t, "sh", append([]string{"-c", `trap "" HUP; exec clusterd "$@"`, "sh"}, c.args...)...)
			p.find(c.ready)
			status, err := os.ReadFile(fmt.Sprintf("/proc/%d/status", p.cmd.Process.Pid))
			if err != nil {
				t.Fatal(err)
			}
			mask := regexp.MustCompile(`SigIgn:\s*([0-9a-f]+)`).FindStringSubmatch(string(status))[1]
			ignored, err := strconv.ParseUint(mask, 16, 64)
			if err != nil || ignored&(1<<(syscall.SIGHUP-1)) == 0 {
				t.Fatalf("SIGHUP is not ignored any more: %x, %v", ignored, err)
			}
			if err := p.cmd.Process.Signal(syscall.SIGHUP); err != nil {
				t.Fatal(err)
			}
			p.stop(syscall.SIGTERM)
		})
	}
}

// docs/getting-started/start.md goes on with these ports, and clusterctl without --address. A network of its own keeps
// them free for this test.
func TestDevHasTheDefaultPorts(t *testing.T) {
	t.Parallel()
	unshare, ip := testtool.Path(t, "unshare"), testtool.Path(t, "ip")
	if err := exec.Command(unshare, "--map-root-user", "--net", "true").Run(); err != nil {
		t.Skipf("this machine has no namespaces for users: %v", err)
	}
	p := startCommand(t, unshare, "--map-root-user", "--net", "sh", "-c",
		`"$0" link set lo up && exec clusterd dev --masters 1 --workers 0`, ip)
	p.find(`Spark URL: +(spark://127\.0\.0\.1:7077)\n`)
	p.find(`Web UI: +(http://127\.0\.0\.1:8080)\n`)
	p.find(`gRPC: +(127\.0\.0\.1:7078)\n`)
	p.stop(syscall.SIGINT)
}

func TestDevWithoutWorkers(t *testing.T) {
	t.Parallel()
	p := start(t, "--log-level", "warn", "dev", "--masters", "1", "--workers", "0")
	page := p.find(`Web UI: +(http://\S+)`)
	p.find(`pyspark --master (spark://\S+)`)
	if c, err := net.Dial("tcp", p.find(`gRPC: +(\S+)`)); err != nil {
		t.Error(err)
	} else {
		c.Close()
	}
	if got := status(t, page); got != "ALIVE" {
		t.Errorf("status %s", got)
	}
	p.stop(syscall.SIGINT)
}

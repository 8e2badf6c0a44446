package main

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"testing"
	"time"

	server "github.com/firesteel/firesteel/master"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	chaosclient "github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/testcluster"
	"github.com/rogpeppe/go-internal/testscript"
)

var errNotYet = errors.New("it has not come to that")

// patience bounds waits for what must come.
const patience = 60 * time.Second

// The commands of testdata/script run this binary as clusterctl.
func TestMain(m *testing.M) {
	testscript.Main(m, map[string]func(){"clusterctl": main})
}

// TestScripts runs clusterctl against real masters in this process, and workers that start no
// processes.
func TestScripts(t *testing.T) {
	t.Parallel()
	testscript.Run(t, testscript.Params{
		Dir: filepath.Join("testdata", "script"),
		Setup: func(env *testscript.Env) error {
			env.Values[clusterKey{}] = &testCluster{dir: env.WorkDir, ctx: t.Context()}
			env.Defer(func() { env.Values[clusterKey{}].(*testCluster).close() })
			return nil
		},
		Cmds: map[string]func(*testscript.TestScript, bool, []string){
			"cluster": startCluster, "worker": startWorker, "app": startApp, "stopmaster": stopMaster,
			"startmaster": startMaster, "supervisor": setSupervisor,
			"runs": driverRuns, "ends": driverEnds, "prints": driverPrints, "apptold": appTold,
			"leaves": workerLeaves, "exits": exits, "keys": keys, "field": field, "until": until, "damage": damage,
			"noleader": noLeader, "lines": countLines, "follow": follow, "followed": followed, "once": once,
			"objectstore": startObjectStore, "losefiles": loseFiles, "rejects": rejects,
		},
	})
}

type clusterKey struct{}

// testCluster is what a script has started.
type testCluster struct {
	ctx     context.Context
	dir     string
	masters *testcluster.Cluster[server.Config, *server.Master] // nil before the command cluster
	workers map[string]*simWorker
	apps    map[string]*testApp

	followers []*exec.Cmd
}

type testApp struct {
	*chaosclient.App
	told chan string // what it was told of its end
}

func of(ts *testscript.TestScript) *testCluster { return ts.Value(clusterKey{}).(*testCluster) }

func (c *testCluster) close() {
	for _, f := range c.followers {
		_ = f.Process.Kill()
		_ = f.Wait()
	}
	c.followers = nil
	for _, a := range c.apps {
		_ = a.Close()
	}
	for _, w := range c.workers {
		w.close()
	}
	if c.masters != nil {
		_ = c.masters.Close()
	}
}

// cluster [NAME | secure]: three masters, and CLUSTERCTL_ADDRESS, M1, M2, M3 name them.
func startCluster(ts *testscript.TestScript, _ bool, args []string) {
	c := of(ts)
	c.close()
	c.workers, c.apps = map[string]*simWorker{}, map[string]*testApp{}
	secure := newSecurity(ts, args)
	var addresses []string
	var err error
	dir := filepath.Join(c.dir, strings.Join(append([]string{"cluster"}, args...), "-"))
	c.masters, err = testcluster.New(dir, 3, func(m testcluster.Member) server.Config {
		spark, err := testcluster.SparkSettings()
		ts.Check(err)
		addresses = append(addresses, testcluster.Address(m.RPCPort))
		ts.Setenv(strings.ToUpper(m.ID), testcluster.Address(m.RPCPort))
		// The long timeouts of the wan profile keep the leader in place on a busy machine.
		return server.Config{
			ID: m.ID, DataDir: m.DataDir, Spark: spark, RPCPort: m.RPCPort, GossipPort: m.GossipPort,
			BootstrapExpect: 3, Join: m.Join, Profile: "wan", DiskReserve: -1, Exit: func(int) {},
			Logger: slog.New(slog.DiscardHandler), Credentials: secure.credentials(ts, m.ID, m.DataDir),
		}
	}, func(cfg server.Config) (*server.Master, error) { return server.Open(c.ctx, cfg) })
	ts.Check(err)
	ts.Setenv("CLUSTERCTL_ADDRESS", strings.Join(addresses, ","))
	ts.Check(c.masters.Start(c.masters.IDs()...))
	c.leader(ts)
}

// leader waits until one of the masters leads, and returns its ID.
func (c *testCluster) leader(ts *testscript.TestScript) string { return c.awaitLeading(ts, true) }

// awaitLeading waits until a master leads, or until none does.
func (c *testCluster) awaitLeading(ts *testscript.TestScript, want bool) string {
	ctx, cancel := context.WithTimeout(c.ctx, patience)
	defer cancel()
	id, err := c.masters.AwaitLeader(ctx, want)
	ts.Check(err)
	return id
}

// which returns the ID of a master, given as "leader", "follower" or its ID.
func (c *testCluster) which(ts *testscript.TestScript, word string) string {
	switch word {
	case "leader":
		return c.leader(ts)
	case "follower":
		l := c.leader(ts)
		other := func(id string) bool { return id == l || c.masters.Running[id] == nil }
		return slices.DeleteFunc(c.masters.IDs(), other)[0]
	}
	return word
}

// stopmaster leader|follower|ID
func stopMaster(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(of(ts).masters.Stop(of(ts).which(ts, args[0])))
}

// losefiles: all masters lose the first chunk of each upload.
func loseFiles(ts *testscript.TestScript, _ bool, _ []string) {
	masters := of(ts).masters
	ts.Check(masters.Close()) // otherwise they would copy it from each other
	for _, cfg := range masters.Configs {
		chunks, err := filepath.Glob(filepath.Join(cfg.DataDir, "jobs", "upload-*", "0-0-0"))
		ts.Check(err)
		for _, chunk := range chunks {
			ts.Check(os.Remove(chunk))
		}
	}
	ts.Check(masters.Start(masters.IDs()...))
}

// startmaster ID
func startMaster(ts *testscript.TestScript, _ bool, args []string) {
	ts.Check(of(ts).masters.Start(args[0]))
}

// worker ID...: starts workers, and waits until they are registered.
func startWorker(ts *testscript.TestScript, _ bool, args []string) {
	c := of(ts)
	for _, id := range args {
		w, err := startSimWorker(c.ctx, id, c.dir, strings.Split(ts.Getenv("CLUSTERCTL_ADDRESS"), ","))
		ts.Check(err)
		c.workers[id] = w
	}
	ctx, cancel := context.WithTimeout(c.ctx, patience)
	defer cancel()
	ts.Check(c.masters.Running[c.leader(ts)].WaitWorkers(ctx, len(c.workers)))
}

// leaves WORKER: its process ends in order.
func workerLeaves(ts *testscript.TestScript, _ bool, args []string) {
	c := of(ts)
	c.workers[args[0]].leave()
	c.workers[args[0]].close()
	delete(c.workers, args[0])
}

// app NAME CORES [waits [unreachable]]: an application with so many executors; waits for one of
// them, unless there are to be none yet. The address of an unreachable driver leads nowhere. APP is
// its id.
func startApp(ts *testscript.TestScript, _ bool, args []string) {
	c := of(ts)
	cores, err := strconv.Atoi(args[1])
	ts.Check(err)
	a := &testApp{told: make(chan string, 100)}
	announce := ""
	if slices.Contains(args, "unreachable") {
		announce = "127.0.0.2"
	}
	a.App, err = chaosclient.NewApp(chaosclient.AppConfig{Cores: cores, Announce: announce,
		Observe: func(_ *rpcenv.Peer, m messages.Message) {
			if gone, ok := m.(*messages.ApplicationRemoved); ok {
				a.told <- gone.Reason
			}
		}})
	ts.Check(err)
	c.apps[args[0]] = a
	var masters []string
	for _, m := range c.masters.Masters() {
		masters = append(masters, strings.TrimPrefix(m.URL(), "spark://"))
	}
	ctx, cancel := context.WithTimeout(c.ctx, patience)
	defer cancel()
	id, _, err := a.Register(ctx, args[0], masters, 100*time.Millisecond)
	ts.Check(err)
	if cores > 0 && len(c.workers) > 0 && !slices.Contains(args, "waits") {
		ts.Check(a.WaitRunning(ctx))
	}
	ts.Setenv("APP", id)
}

// apptold NAME TEXT: its driver is told that it was removed, in these words.
func appTold(ts *testscript.TestScript, _ bool, args []string) {
	select {
	case text := <-of(ts).apps[args[0]].told:
		if !strings.Contains(text, args[1]) {
			ts.Fatalf("told %q", text)
		}
	case <-time.After(patience):
		ts.Fatalf("it was told nothing")
	}
}

// runs WORKER RUN: waits until the worker runs the driver.
func driverRuns(ts *testscript.TestScript, _ bool, args []string) {
	ctx, cancel := context.WithTimeout(of(ts).ctx, patience)
	defer cancel()
	ts.Check(of(ts).workers[args[0]].runs(ctx, args[1]))
}

// ends WORKER RUN STATE [MESSAGE]
func driverEnds(ts *testscript.TestScript, _ bool, args []string) {
	s, ok := driverStateOf(args[2])
	if !ok {
		ts.Fatalf("%s is no state", args[2])
	}
	of(ts).workers[args[0]].driver(args[1], s, strings.Join(args[3:], " "))
}

// prints WORKER RUN TEXT: the driver writes a line to its stdout.
func driverPrints(ts *testscript.TestScript, _ bool, args []string) {
	of(ts).workers[args[0]].log(args[1], "stdout", strings.Join(args[2:], " ")+"\n")
}

// exits CODE COMMAND ARGS...: what it says on stderr must be one line, unless it succeeds.
func exits(ts *testscript.TestScript, neg bool, args []string) {
	want, err := strconv.Atoi(args[0])
	ts.Check(err)
	got := 0
	if err := ts.Exec(args[1], args[2:]...); err != nil {
		exit, ok := errors.AsType[*exec.ExitError](err)
		if !ok {
			ts.Fatalf("%v", err)
		}
		got = exit.ExitCode()
	}
	said := strings.Split(strings.TrimSpace(ts.ReadFile("stderr")), "\n")
	last := said[len(said)-1]
	switch {
	case got != want:
		ts.Fatalf("exit code %d, want %d", got, want)
	case got != 0 && !strings.HasPrefix(last, "clusterctl: "), strings.Contains(last, "rpc error"),
		strings.Contains(last, "goroutine"):
		ts.Fatalf("it says %q", said)
	}
}

// keys LIST: the JSON on stdout has these top-level keys, in this order. It may have others too.
func keys(ts *testscript.TestScript, _ bool, args []string) {
	d := json.NewDecoder(strings.NewReader(ts.ReadFile("stdout")))
	_, err := d.Token()
	ts.Check(err)
	var got []string
	want := strings.Split(args[0], ",")
	for d.More() {
		key, err := d.Token()
		ts.Check(err)
		if slices.Contains(want, key.(string)) {
			got = append(got, key.(string))
		}
		var skip any
		ts.Check(d.Decode(&skip))
	}
	if !slices.Equal(got, want) {
		ts.Fatalf("keys %s", strings.Join(got, ","))
	}
}

// field VAR PATH: a value of the JSON on stdout, such as drivers.0.id.
func field(ts *testscript.TestScript, _ bool, args []string) {
	var v any
	ts.Check(json.Unmarshal([]byte(ts.ReadFile("stdout")), &v))
	for part := range strings.SplitSeq(args[1], ".") {
		switch x := v.(type) {
		case map[string]any:
			v = x[part]
		case []any:
			i, err := strconv.Atoi(part)
			ts.Check(err)
			if i >= len(x) {
				ts.Fatalf("there are only %d", len(x))
			}
			v = x[i]
		}
	}
	ts.Setenv(args[0], fmt.Sprint(v))
}

// until REGEXP COMMAND ARGS...: repeats a command until it succeeds and prints what matches.
func until(ts *testscript.TestScript, neg bool, args []string) {
	ctx, cancel := context.WithTimeout(context.Background(), patience)
	defer cancel()
	wanted, err := regexp.Compile(args[0])
	ts.Check(err)
	// there is nothing else to wait on from outside
	ts.Check(chaosclient.Poll(ctx, strings.Join(args, " "), func(context.Context) error {
		err := ts.Exec(args[1], args[2:]...)
		if err == nil && wanted.MatchString(ts.ReadFile("stdout")) == neg {
			err = errNotYet
		}
		return err
	}))
}

// damage FILE TO: a copy with one bit turned over in the middle.
func damage(ts *testscript.TestScript, _ bool, args []string) {
	b, err := os.ReadFile(ts.MkAbs(args[0]))
	ts.Check(err)
	b[len(b)/2] ^= 1
	ts.Check(os.WriteFile(ts.MkAbs(args[1]), b, 0o600))
}

// noleader waits until the remaining masters have no leader.
func noLeader(ts *testscript.TestScript, _ bool, _ []string) { of(ts).awaitLeading(ts, false) }

// lines N TEXT: so many lines of stdout begin with the text.
func countLines(ts *testscript.TestScript, _ bool, args []string) {
	n := 0
	for line := range strings.Lines(ts.ReadFile("stdout")) {
		if strings.HasPrefix(line, args[1]) {
			n++
		}
	}
	if strconv.Itoa(n) != args[0] {
		ts.Fatalf("%d lines begin with %s", n, args[1])
	}
}

// follow FILE COMMAND ARGS...: a command that runs until the end of the script, and writes to the
// file.
func follow(ts *testscript.TestScript, _ bool, args []string) {
	out, err := os.Create(ts.MkAbs(args[0]))
	ts.Check(err)
	defer out.Close()
	self, err := os.Executable() // clusterctl by its name, see TestMain
	ts.Check(err)
	cmd := exec.Command(self, args[2:]...)
	cmd.Args[0], cmd.Stdout = args[1], out
	cmd.Env = append(os.Environ(), "CLUSTERCTL_ADDRESS="+ts.Getenv("CLUSTERCTL_ADDRESS"))
	ts.Check(cmd.Start())
	of(ts).followers = append(of(ts).followers, cmd)
}

// followed FILE TEXT: waits until the file has the text.
func followed(ts *testscript.TestScript, _ bool, args []string) {
	ctx, cancel := context.WithTimeout(of(ts).ctx, patience)
	defer cancel()
	ts.Check(chaosclient.Poll(ctx, args[1]+" in "+args[0], func(context.Context) error { // a file must be polled
		if !strings.Contains(ts.ReadFile(args[0]), args[1]) {
			return errNotYet
		}
		return nil
	}))
}

// once FILE: every event in the file is there once, and in its order.
func once(ts *testscript.TestScript, _ bool, args []string) {
	last := uint64(0)
	for line := range strings.Lines(ts.ReadFile(args[0])) {
		var e struct{ Seq uint64 }
		ts.Check(json.Unmarshal([]byte(line), &e))
		if e.Seq <= last {
			ts.Fatalf("event %d follows %d", e.Seq, last)
		}
		last = e.Seq
	}
	if last == 0 {
		ts.Fatalf("there is no event")
	}
}

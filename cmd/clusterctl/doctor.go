package main

import (
	"context"
	"fmt"
	"net"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/usage"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/diagnose"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func doctorCommand() *cli.Command {
	return &cli.Command{
		Name: "doctor", Usage: "examine all machines of the cluster, and run a small job on it",
		Description: "Every master and worker reports its clock, disks, Java, Python, Spark homes and limits, and\n" +
			"connects to the others. Then a driver with one executor is run, and each step timed. Nothing\n" +
			"else is changed. Exit code 1: there is a problem.",
		Flags: []cli.Flag{
			&cli.BoolFlag{Name: "no-canary", Usage: "run no job"},
			&cli.StringFlag{Name: "spark-version",
				Usage: "Spark `VERSION` of the job, such as 3.5 (default: the newest that a worker has)"},
			&cli.DurationFlag{Name: "canary-timeout", Value: 2 * time.Minute,
				Usage: "`TIME` after which the job is killed"},
		},
		Action: runDoctor,
	}
}

func runDoctor(c *cli.Context) error {
	if limit := c.Duration("canary-timeout"); limit <= 0 {
		return usage.Errorf(c, "--canary-timeout %s: give a time above 0, such as 2m", limit)
	}
	return with(c, 0, 0, "", func(ctx context.Context, cl *client) error {
		d, out, err := examineCluster(ctx, cl, progress(c))
		if err != nil {
			return err
		}
		if d.status.Leader != "" && d.status.Workers.Alive > 0 && !c.Bool("no-canary") &&
			!cl.lacksRole(ctx, fsm.RoleSubmitter) {
			run := canaryRun{client: cl, say: d.say, version: c.String("spark-version"),
				limit: c.Duration("canary-timeout"), forwarded: d.forwarded}
			var found diagnose.Finding
			out.Canary, found = run.run(ctx, d.status)
			out.add(found)
		}
		if ctx.Err() != nil {
			return ctx.Err()
		}
		if err := show(c, out); err != nil {
			return err
		}
		switch {
		case d.status.Leader == "":
			return exit(exitUnavailable, "%v", errNoLeader)
		case out.Problems > 0:
			return exit(exitFailed, "%s found", plural(int32(out.Problems), "problem"))
		}
		return nil
	})
}

// examineCluster returns the findings about masters, workers and their machines.
func examineCluster(ctx context.Context, cl *client, say func(string, ...any)) (*doctor, *doctorJSON, error) {
	best, failed := cl.overview(ctx, false)
	if best == nil {
		return nil, nil, noMaster(failed, false, cl.timeout)
	}
	cl.learn(ctx)
	d := &doctor{client: cl, status: statusOf(best), say: say}
	out := &doctorJSON{Findings: []findingJSON{}, Machines: []machineJSON{}}
	out.add(d.quorum(ctx, failed)...)
	if d.status.Leader != "" {
		list, err := cl.listWorkers(ctx, false)
		if err != nil {
			return nil, nil, err
		}
		d.workers = list.Workers
		out.add(d.workerStates()...)
	}
	if cl.lacksRole(ctx, fsm.RoleOperator) {
		out.add(diagnose.Finding{Check: "machines", Level: diagnose.Warning,
			Text: "not examined: that needs the role operator", Advice: "run doctor with an operator's token"})
		return d, out, nil
	}
	machines, targets := d.examineAll(ctx)
	out.add(diagnose.Machines(machines, targets)...)
	for _, m := range machines {
		if m.Forwarded(targets) {
			d.forwarded = append(d.forwarded, m)
		}
		if m.Report != nil {
			out.Machines = append(out.Machines, machineOf(m))
		}
	}
	return d, out, nil
}

// doctor examines a cluster.
type doctor struct {
	*client
	status  *statusJSON
	workers []workerJSON
	say     func(format string, args ...any)

	forwarded []*diagnose.Machine // workers that reach the masters through a forwarder
}

// quorum returns what is wrong with the masters as a whole.
func (d *doctor) quorum(ctx context.Context, failed []*failure) []diagnose.Finding {
	const name = "masters"
	var out []diagnose.Finding
	s := d.status
	if text := d.differentClusters(ctx); text != "" {
		out = append(out, diagnose.Finding{Check: name, Level: diagnose.Problem,
			Text:   "the masters belong to different clusters, which schedule independently: " + text,
			Advice: "give --address only masters of one cluster; to merge them see docs/operations/masters.md"})
	}
	for _, f := range failed {
		out = append(out, diagnose.Finding{Check: name, Level: diagnose.Problem, Where: f.addr, Text: f.text(),
			Advice: "see whether that master runs, and whether --address names it"})
	}
	if s.Leader == "" {
		return append(out, diagnose.Finding{Check: name, Level: diagnose.Problem, Text: "no master leads. " + s.Problem,
			Advice: "start masters until a majority of the voters runs"})
	}
	if s.Problem != "" {
		out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning, Text: s.Problem})
	}
	for _, m := range s.Masters {
		if m.Member && !m.Healthy {
			out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning, Where: "master " + m.ID,
				Text: "it is not healthy" + because(m.Problem), Advice: "see its log"})
		} else if m.Member && !m.Alive {
			out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning, Where: "master " + m.ID,
				Text:   "it replicates the log, but is missing from gossip",
				Advice: "check its gossip key and gossip port (TCP and UDP), or restart it with --join"})
		}
	}
	if s.Voters > 0 && s.FailureTolerance == 0 {
		out = append(out, diagnose.Finding{Check: name, Level: diagnose.Warning,
			Text:   "the cluster stops when one more master fails",
			Advice: "keep at least three masters healthy (docs/operations/masters.md)"})
	}
	if len(out) == 0 {
		out = append(out, diagnose.Finding{Check: name, Text: s.Leader + " leads; " + s.quorum()})
	}
	return out
}

// differentClusters asks each master for the id of its cluster. It returns "" if all have the same.
func (d *doctor) differentClusters(ctx context.Context) string {
	ctx, cancel := context.WithTimeout(ctx, min(statusPatience, d.timeout))
	defer cancel()
	var mu sync.Mutex
	var all sync.WaitGroup
	by := map[string][]string{}
	for _, addr := range d.list() {
		all.Go(func() {
			s, err := call(ctx, d.client, addr, func(
				ctx context.Context, m master,
			) (*clusterpb.ClusterStatusReply, error) {
				return m.admin.Status(ctx, &clusterpb.ClusterStatusRequest{Stale: true})
			})
			if err != nil || s.GetClusterId() == "" {
				return
			}
			mu.Lock()
			defer mu.Unlock()
			by[s.GetClusterId()] = append(by[s.GetClusterId()], addr)
		})
	}
	all.Wait()
	if len(by) < 2 {
		return ""
	}
	var out []string
	for id, addresses := range by {
		slices.Sort(addresses)
		out = append(out, strings.Join(addresses, ", ")+" to "+id)
	}
	slices.Sort(out)
	return strings.Join(out, "; ")
}

// workerStates returns why workers get no work.
func (d *doctor) workerStates() []diagnose.Finding {
	const name = "workers"
	var out []diagnose.Finding
	add := func(level diagnose.Level, where, text, advice string) {
		out = append(out, diagnose.Finding{Check: name, Level: level, Where: where, Text: text, Advice: advice})
	}
	if d.status.Workers.Alive == 0 {
		add(diagnose.Problem, "", "no worker is ALIVE: no application gets an executor",
			"start workers with the addresses of these masters (docs/operations/production.md)")
	}
	for _, w := range d.workers {
		switch {
		case w.State == "DEAD":
			add(diagnose.Warning, "worker "+w.ID, "it is DEAD"+because(w.Reason),
				"start it again; it is forgotten after some time")
		case w.Suspected != 0, w.Quarantined != 0:
			add(diagnose.Warning, "worker "+w.ID, w.condition()+", nothing new is placed there: "+w.Problem,
				"see its log")
		}
	}
	for _, r := range d.status.RefusedWorkers {
		add(diagnose.Problem, strings.Join(r.Workers, ", "),
			fmt.Sprintf("%d workers run and are refused: %s", r.Count, r.Reason), "see docs/operations/masters.md")
	}
	for _, w := range d.status.Waiting {
		if w.Nowhere {
			add(diagnose.Warning, "", w.who()+" waits, and no worker can take it: "+w.Reason,
				"clusterctl explain "+w.who())
		}
	}
	if len(out) == 0 {
		t := d.status.Workers
		add(diagnose.OK, "", fmt.Sprintf("%d ALIVE; %d of %d cores are free", t.Alive, t.Cores-t.CoresUsed, t.Cores),
			"")
	}
	return out
}

// examineAtOnce bounds the machines that are examined at the same time.
const examineAtOnce = 16

// examineAll has every master and live worker report on its machine and connect to the others.
func (d *doctor) examineAll(ctx context.Context) ([]*diagnose.Machine, []diagnose.Target) {
	var all []*diagnose.Machine
	for _, m := range d.status.Masters {
		if m.Alive || m.Member {
			all = append(all, &diagnose.Machine{ID: m.ID})
		}
	}
	for _, w := range d.workers {
		if w.State != "DEAD" {
			all = append(all, &diagnose.Machine{ID: w.ID, Worker: true, Foreign: w.Kind == "jvm"})
		}
	}
	d.say("examining %d machines", len(all))
	ofMasters, ofWorkers := d.targets()
	slots := make(chan struct{}, examineAtOnce)
	var wait sync.WaitGroup
	for i, m := range all {
		if m.Foreign {
			continue
		}
		wait.Go(func() {
			slots <- struct{}{}
			defer func() { <-slots }()
			d.examine(ctx, m, dialsOf(i, ofMasters, ofWorkers))
		})
	}
	wait.Wait()
	return all, append(ofMasters, ofWorkers...)
}

// dialsOf returns the addresses that the i-th machine connects to: all masters, and as many workers
// as one request may name. In a large cluster each machine gets others.
func dialsOf(i int, masters, workers []diagnose.Target) []string {
	var out []string
	for _, t := range masters {
		out = append(out, t.Address)
	}
	for k := range workers {
		out = append(out, workers[(i*machine.MaxDials+k)%len(workers)].Address)
	}
	return out[:min(len(out), machine.MaxDials)]
}

// targets returns the addresses of masters and workers that the other machines need.
func (d *doctor) targets() (masters, workers []diagnose.Target) {
	const grpcPort = "gRPC"
	add := func(list *[]diagnose.Target, address, of, port string) {
		if address = dialAddress(address); address != "" {
			*list = append(*list, diagnose.Target{Address: address, What: of + " (" + port + ")", Machine: of,
				Session: port == grpcPort})
		}
	}
	for _, m := range d.status.Masters {
		if m.Alive {
			add(&masters, m.Spark, "master "+m.ID, "Spark's RPC")
			add(&masters, m.RPC, "master "+m.ID, grpcPort)
			add(&masters, m.Web, "master "+m.ID, "web")
		}
	}
	for _, w := range d.workers {
		if w.State != "DEAD" {
			add(&workers, net.JoinHostPort(w.Host, strconv.Itoa(int(w.Port))), "worker "+w.ID, "Spark's RPC")
			add(&workers, w.WebUI, "worker "+w.ID, "web")
		}
	}
	return masters, workers
}

// dialAddress returns the host and port of a URL, and any other address unchanged.
func dialAddress(address string) string {
	if u, err := url.Parse(address); err == nil && u.Host != "" {
		return u.Host
	}
	return address
}

// examine fills in the report of a machine, or why there is none.
func (d *doctor) examine(ctx context.Context, m *diagnose.Machine, dial []string) {
	r := &clusterpb.ExamineMachineRequest{MasterId: m.ID, Examine: &clusterpb.ExamineMachine{Dial: dial}}
	if m.Worker {
		r.MasterId, r.WorkerId = "", m.ID
	}
	report, err := askOnce(ctx, d.client, func(ctx context.Context, via master) (*clusterpb.MachineReport, error) {
		sent := time.Now()
		report, err := via.admin.ExamineMachine(ctx, r)
		if err == nil {
			machine.Compare(report, sent)
		}
		return report, err
	})
	if err != nil {
		m.NoReport = oneLine(err)
		return
	}
	m.Report = report
}

type doctorJSON struct {
	Problems int           `json:"problems"`
	Warnings int           `json:"warnings"`
	Findings []findingJSON `json:"findings"`
	Machines []machineJSON `json:"machines"` // those that have reported
	Canary   *canaryJSON   `json:"canary"`   // null: no job was run
}

type findingJSON struct {
	Check  string `json:"check"`
	Result string `json:"result"` // ok, warning, PROBLEM
	Where  string `json:"where"`  // "": everywhere
	Text   string `json:"text"`
	Advice string `json:"advice"`
}

func (d *doctorJSON) add(found ...diagnose.Finding) {
	for _, f := range found {
		switch f.Level {
		case diagnose.Problem:
			d.Problems++
		case diagnose.Warning:
			d.Warnings++
		}
		d.Findings = append(d.Findings, findingJSON{f.Check, f.Level.String(), f.Where, f.Text, f.Advice})
	}
}

func (d *doctorJSON) table(t *table) {
	var rows [][]string
	for _, f := range d.Findings {
		rows = append(rows, []string{f.Check, f.Result, f.Where, f.Text})
	}
	t.rows([]string{"CHECK", "RESULT", "WHERE", "FINDING"}, rows)
	if d.Canary != nil {
		t.line("")
		d.Canary.table(t)
	}
	if d.Problems+d.Warnings == 0 {
		return
	}
	t.line("\nWhat to do")
	var said []string
	for _, f := range d.Findings {
		if line := f.Check + ": " + f.Advice; f.Advice != "" && !slices.Contains(said, line) {
			said = append(said, line)
			t.line("  %s", line)
		}
	}
}

// machineJSON is what a machine has reported.
type machineJSON struct {
	Name         string      `json:"name"` // such as "worker w1"
	Hostname     string      `json:"hostname"`
	Version      string      `json:"version"`
	Cores        int32       `json:"cores"`
	MemoryMB     int64       `json:"memoryMb"`
	ClockAheadMS int64       `json:"clockAheadMs"` // of this machine's clock
	Disks        []diskJSON  `json:"disks"`
	OpenFiles    uint64      `json:"openFiles"` // limits; 0: not known
	Processes    uint64      `json:"processes"`
	Java         programJSON `json:"java"`
	Python       programJSON `json:"python"`
	Spark        []homeJSON  `json:"sparkHomes"`
}

type diskJSON struct {
	Purpose string `json:"purpose"`
	Dir     string `json:"dir"`
	FreeMB  int64  `json:"freeMb"`
	TotalMB int64  `json:"totalMb"`
	Problem string `json:"problem"`
}

type programJSON struct {
	Path    string `json:"path"`
	Version string `json:"version"`
	Problem string `json:"problem"`
}

type homeJSON struct {
	Version string `json:"version"`
	Scala   string `json:"scala"`
	Dir     string `json:"dir"`
}

func machineOf(m *diagnose.Machine) machineJSON {
	r := m.Report
	program := func(p *clusterpb.Program) programJSON {
		return programJSON{p.GetPath(), p.GetVersion(), p.GetProblem()}
	}
	out := machineJSON{Name: m.Name(), Hostname: r.GetHostname(), Version: r.GetVersion(), Cores: r.GetCores(),
		MemoryMB: r.GetMemoryBytes() >> 20, ClockAheadMS: r.GetAheadUs() / 1000, Disks: []diskJSON{},
		OpenFiles: r.GetOpenFiles(), Processes: r.GetProcesses(), Java: program(r.GetJava()),
		Python: program(r.GetPython()), Spark: []homeJSON{}}
	for _, d := range r.GetDisks() {
		out.Disks = append(out.Disks, diskJSON{d.GetPurpose(), d.GetDir(), d.GetFreeBytes() >> 20,
			d.GetTotalBytes() >> 20, d.GetProblem()})
	}
	for _, h := range r.GetHomes() {
		out.Spark = append(out.Spark, homeJSON{h.GetVersion(), h.GetScala(), h.GetDir()})
	}
	return out
}

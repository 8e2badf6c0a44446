package doctor

import (
	"context"
	"net"
	"net/url"
	"slices"
	"strconv"
	"sync"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
)

// examineAtOnce bounds the machines that are examined at the same time.
const examineAtOnce = 16

// examineMachines adds the findings about all hosts to a report.
func (d *doctor) examineMachines(ctx context.Context, out *Report) {
	machines, targets := d.examineAll(ctx)
	if lost := d.lostInRestore(ctx, machines); len(lost) > 0 {
		out.add(lostFinding(lost))
		machines, targets = withoutMachines(machines, targets, lost)
	}
	d.measureStorage(ctx, machines)
	var pools []string
	if d.status.Leader != "" {
		pools = sparkPools(ctx, d.cl)
	}
	found := diagnose.Machines(machines, targets, pools...)
	if len(d.catalogs) > 0 {
		diagnose.AcceptMissingStorage(found)
	}
	out.add(found...)
	out.Storage = storageOf(machines)
	for _, m := range machines {
		if m.Forwarded(targets) {
			d.forwarded = append(d.forwarded, m)
		}
		if m.Report != nil {
			out.Machines = append(out.Machines, machineOf(m))
		}
	}
}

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
	d.say("checking %s", units.Plural(len(all), "node"))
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
			d.examine(ctx, m, &clusterpb.ExamineMachine{Dial: dialsOf(i, ofMasters, ofWorkers)})
		})
	}
	wait.Wait()
	return all, append(ofMasters, ofWorkers...)
}

// ExamineSparkWorkers returns the reports of the live Firesteel workers with Spark that respond.
func ExamineSparkWorkers(ctx context.Context, cl *client.Client) ([]*diagnose.Machine, error) {
	list, err := objects.ListWorkers(ctx, cl, false)
	if err != nil {
		return nil, err
	}
	var all []*diagnose.Machine
	var running errgroup.Group
	running.SetLimit(examineAtOnce)
	for _, w := range list.Workers {
		if runsSpark(w) {
			m := &diagnose.Machine{ID: w.ID, Worker: true}
			all = append(all, m)
			running.Go(func() error {
				(&doctor{cl: cl}).examine(ctx, m, &clusterpb.ExamineMachine{})
				return nil
			})
		}
	}
	_ = running.Wait() // no function returns an error
	return slices.DeleteFunc(all, func(m *diagnose.Machine) bool { return m.Report == nil }), nil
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
			add(&masters, m.Spark, "master "+m.ID, "Spark RPC")
			add(&masters, m.RPC, "master "+m.ID, grpcPort)
			add(&masters, m.Web, "master "+m.ID, "web")
		}
	}
	for _, w := range d.workers {
		if w.State != "DEAD" {
			add(&workers, net.JoinHostPort(w.Host, strconv.Itoa(int(w.Port))), "worker "+w.ID, "Spark RPC")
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
func (d *doctor) examine(ctx context.Context, m *diagnose.Machine, what *clusterpb.ExamineMachine) {
	r := &clusterpb.ExamineMachineRequest{MasterId: m.ID, Examine: what}
	if m.Worker {
		r.MasterId, r.WorkerId = "", m.ID
	}
	report, err := client.Do(ctx, d.cl.Once(), func(ctx context.Context, conn *grpc.ClientConn) (
		*clusterpb.MachineReport, error) {
		sent := time.Now()
		report, err := clusterpb.NewAdminClient(conn).ExamineMachine(ctx, r)
		if err == nil {
			machine.Compare(report, sent)
		}
		return report, err
	})
	if err != nil {
		m.NoReport = output.ErrorText(err)
		return
	}
	m.Report = report
}

package view

import (
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/scheduler"
	"github.com/firesteel/firesteel/spark/releases"
)

// Explained is the response of GET /v1/explain?id=ID, for an active application or driver.
type Explained struct {
	Index        uint64        `json:"index"`
	Explanations []Explanation `json:"explanations"` // empty if nothing is pending
	// Driver reports which workers can connect to the driver of an application; nil for a driver.
	Driver *DriverReach `json:"driver,omitempty"`
}

// Explanation says why an application or a driver is pending, and what to do about it.
type Explanation struct {
	Wait
	Needs   scheduler.Capacity `json:"needs"` // on one worker, for the driver or for one executor
	Missing int                `json:"missing,omitempty"`
	Since   int64              `json:"since"`
	Same    int                `json:"same"` // how many others have the same needs
	Advice  string             `json:"advice"`
	// Releases are the Spark versions of the ALIVE workers, if none has the required one.
	Releases []string                 `json:"releases,omitempty"`
	Nearest  []scheduler.NearbyWorker `json:"nearest,omitempty"`
}

// Explain returns why an active application or driver is pending. ok is false if the ID is not found.
// Unless it is nil, reach has workers try to connect to the driver of an application, and returns what is
// known when the context ends.
func (r *Reader) Explain(ctx context.Context, id string, reach func(context.Context, *fsm.App) *DriverReach) (
	out Explained, ok bool) {
	if _, isApp := r.FindApp(id); !isApp {
		if _, isDriver := r.FindDriver(id); !isDriver {
			return out, false
		}
	}
	all, ok := r.explainer(r.unavailable).Explain(r.subjectOf(id))
	if !ok {
		return out, false
	}
	out = Explained{Index: r.state.Index(), Explanations: each(all, r.explanation)}
	out.Explanations = append(out.Explanations, r.rejections(r.subjectOf(id))...) // the scheduler never sees them
	out.Explanations = append(out.Explanations, r.serverWaits(id)...)
	out.Explanations = append(out.Explanations, r.unreachableWorkers(r.subjectOf(id))...)
	if a, isApp := r.state.App(id); isApp && reach != nil {
		out.Driver = reach(ctx, a)
		out.Explanations = out.Driver.correct(out.Explanations,
			Wait{App: a.ID, Name: a.Name, Release: releases.DescribeLabel(a.Release)})
	}
	return out, true
}

// subjectOf returns the ID of the server that runs the queries of a running Connect job, and any other ID as it is.
func (r *Reader) subjectOf(id string) string {
	if d, live := r.state.Driver(id); live && d.Workload() == fsm.WorkloadConnectJob && !d.Waiting() {
		if server, live := r.state.Driver(d.Client.ServerID); live {
			return server.ID
		}
	}
	return id
}

// serverWaits explains a Connect job that the gateway keeps waiting.
func (r *Reader) serverWaits(id string) []Explanation {
	d, live := r.state.Driver(id)
	if !live || d.Workload() != fsm.WorkloadConnectJob || d.Client.Wait == 0 || d.Waiting() {
		return nil
	}
	wait := Wait{Driver: d.ID, Cause: "WAITS_FOR_SERVER", Reason: r.clientReason(d)}
	return []Explanation{{Wait: wait, Since: d.Started,
		Advice: "wait for the other server to stop, or stop it with clusterctl connect stop"}}
}

// Diagnose returns the explanations of Explain without the advice on capacity and limits. It is fast enough
// for each row of a list.
func (r *Reader) Diagnose(id string) []Explanation {
	_, isApp := r.FindApp(id)
	if _, isDriver := r.FindDriver(id); !isApp && !isDriver {
		return nil
	}
	if r.diagnose == nil {
		r.diagnose = r.explainer(r.unavailable).Diagnoser()
	}
	all, _ := r.diagnose(r.subjectOf(id))
	return each(all, r.explanation)
}

func (r *Reader) explanation(x scheduler.Explanation) Explanation {
	for i := range x.Nearest {
		x.Nearest[i].Holders = r.holders(x.Nearest[i].Holders)
	}
	return Explanation{Wait: r.waitsOf([]scheduler.Wait{x.Wait})[0], Missing: x.Missing, Since: x.Since, Same: x.Same,
		Advice: r.advice(x), Nearest: x.Nearest, Releases: releaseNames(x.Releases),
		Needs: scheduler.Capacity{Cores: x.Shape.Cores, MemoryMB: x.Shape.MemoryMB, Resources: x.Shape.Resources}}
}

// holders returns the holders that the caller may see, with their principals as users.
func (r *Reader) holders(all []scheduler.Holder) (out []scheduler.Holder) {
	for _, h := range all {
		if a, ok := r.FindApp(h.AppID); ok {
			h.User = admissionOf(r.App(a)).Principal()
		} else if d, ok := r.FindDriver(h.DriverID); ok {
			h.User = admissionOf(r.Driver(d)).Principal()
		} else {
			continue
		}
		out = append(out, h)
	}
	return out
}

// ExplainView returns an explanation as the reply of the Admin service.
func ExplainView(e Explained) *clusterpb.ExplainReply {
	out := &clusterpb.ExplainReply{Index: e.Index, Explanations: each(e.Explanations, explanationView)}
	if r := e.Driver; r != nil {
		out.Driver = &clusterpb.DriverReach{Address: r.Address, NotTried: r.NotTried,
			Tried: each(r.Tried, func(d DriverDial) *clusterpb.DriverDial {
				return &clusterpb.DriverDial{WorkerId: d.Worker, Problem: d.Problem}
			})}
	}
	return out
}

func explanationView(x Explanation) *clusterpb.Explanation {
	return &clusterpb.Explanation{Waiting: waitingView(x.Wait), Needs: capacityView(x.Needs), Release: x.Release,
		Missing: int32(x.Missing), SinceMs: x.Since, Same: int32(x.Same), Releases: x.Releases, Advice: x.Advice,
		Nearest: each(x.Nearest, nearbyView)}
}

func nearbyView(w scheduler.NearbyWorker) *clusterpb.NearbyWorker {
	return &clusterpb.NearbyWorker{WorkerId: w.WorkerID, Obstacle: w.Obstacle.String(), Lacks: capacityView(w.Lacks),
		LacksEmpty: capacityView(w.LacksEmpty), Holders: each(w.Holders, func(h scheduler.Holder) *clusterpb.Holder {
			return &clusterpb.Holder{AppId: h.AppID, DriverId: h.DriverID, Name: h.Name, User: h.User,
				Uses: capacityView(h.Uses)}
		})}
}

func capacityView(c scheduler.Capacity) *clusterpb.Capacity {
	v := &clusterpb.Capacity{Cores: int32(c.Cores), MemoryMb: int32(c.MemoryMB), Resources: map[string]int32{}}
	for _, r := range c.Resources {
		v.Resources[r.Name] = int32(r.Amount)
	}
	return v
}

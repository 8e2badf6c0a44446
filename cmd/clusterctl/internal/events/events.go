// Package events fetches and renders the cluster history: events, the audit log and failovers.
package events

import (
	"cmp"
	"context"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// earlier writes how many entries a list omits, and how to see them.
func earlier(t *output.Table, n int32) {
	if n > 0 {
		t.Line("%s not shown; use --all to see all", units.Plural(n, "older record"))
	}
}

type List struct {
	Index     uint64  `json:"index"`
	Events    []Event `json:"events"`    // oldest first
	NotListed int32   `json:"notListed"` // earlier ones

	Warnings []string `json:"-"` // for standard error
}

// Event renders a view.Event.
type Event view.Event

func eventsOf(r *clusterpb.ListEventsReply) *List {
	out := &List{Index: r.GetIndex(), Events: []Event{}, NotListed: r.GetEarlier(), Warnings: r.GetWarnings()}
	for _, e := range r.GetEvents() {
		out.Events = append(out.Events, Event(view.EventOf(e)))
	}
	return out
}

func (e *List) Table(t *output.Table) {
	earlier(t, e.NotListed)
	for i := range e.Events {
		e.Events[i].Table(t)
	}
}

// kindWidth is the length of the longest kind of event.
const kindWidth = 21

// Table implements output.Result.
func (e *Event) Table(t *output.Table) {
	t.Entry(e.At, e.Kind, kindWidth, eventColour(e.Kind, e.State), output.FirstLine(e.Text))
}

// eventColour returns red for losses and failures, yellow for what may become one.
func eventColour(kind, state string) output.Colour {
	switch {
	case kind == "WORKER_LOST", state == "FAILED", state == "ERROR", state == "LOST":
		return output.Red
	case kind == "WORKER_SUSPECTED", kind == "WORKER_QUARANTINED", kind == "LEADER_CHANGED",
		kind == "DRIVER_UNREACHABLE", kind == "REMOVALS_PAUSED", kind == "DRIVER_RELAUNCHING",
		kind == "WORKER_RELOAD_FAILED", kind == "WORKER_AGENT_CRASHED", kind == "WORKER_DISK_FULL",
		kind == "POOL_FAILED", kind == "STATE_REVERTED", kind == "INSTALLATION_BROKEN",
		kind == "MEMORY_BORROWED", kind == "MEMORY_WAIVED", kind == "DRIVER_RESTARTED", kind == "REQUEST_REJECTED":
		return output.Yellow
	}
	return ""
}

func ListEvents(ctx context.Context, cl *client.Client, r *clusterpb.ListEventsRequest) (*List, error) {
	reply, err := cl.Admin().ListEvents(ctx, r)
	return eventsOf(reply), err
}

// Follow prints events until ctx ends. Events have the same sequence numbers on all masters, so it resumes
// on another master after a failure. warn gets the warnings about the request.
func Follow(ctx context.Context, cl *client.Client, r *clusterpb.ListEventsRequest, p output.Printer,
	warn func([]string)) error {
	cl.Discover(ctx)
	var failed error
	first := true
	err := client.Watch(ctx, cl, func(ctx context.Context, conn *grpc.ClientConn) (
		grpc.ServerStreamingClient[clusterpb.ListEventsReply], error) {
		return clusterpb.NewAdminClient(conn).WatchEvents(ctx, r)
	}, func(reply *clusterpb.ListEventsReply) bool {
		list := eventsOf(reply)
		if first {
			warn(list.Warnings)
		}
		if first && p.Tabular() {
			failed = p.Print(&List{NotListed: list.NotListed})
		}
		for _, e := range list.Events {
			failed = cmp.Or(failed, p.PrintNext(&e))
			r.Since, r.Limit = e.Seq, 0
		}
		first = false
		return failed == nil
	})
	if ctx.Err() != nil {
		return exit.Errorf(exit.Interrupted, "")
	}
	return cmp.Or(err, failed)
}

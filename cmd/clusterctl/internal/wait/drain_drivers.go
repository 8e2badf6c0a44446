package wait

import (
	"context"
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// maxNamedDrivers bounds the drivers that a drain names. driver list has them all.
const maxNamedDrivers = 20

// nameDrivers reports each driver that the drain waits for, once.
func (w *drainWait) nameDrivers(ctx context.Context) {
	reply, err := w.cl.Admin().ListDrivers(ctx, &clusterpb.ListDriversRequest{})
	if err != nil {
		return // the drain does not depend on the names
	}
	for _, d := range view.DriverListOf(reply, view.Filter{}).Drivers {
		isAwaited := d.Ended == 0 && !d.KillRequested && slices.Contains(w.ids, d.Worker)
		if isAwaited && len(w.named) < maxNamedDrivers && !slices.Contains(w.named, d.ID) {
			w.named = append(w.named, d.ID)
			w.say("waiting for %s on %s: %s", d.ID, d.Worker, describeDriver(d))
		}
	}
}

// describeDriver returns what a driver is and whose it is, and how to stop a server of notebooks.
func describeDriver(d view.Driver) string {
	s := d.Service
	if s == nil || s.Kind != string(fsm.ConnectServer) {
		if d.User == "" {
			return d.Name()
		}
		return d.Name() + " of " + d.User
	}
	server := fmt.Sprintf("Spark Connect server %s/%s", s.User, s.Label())
	if s.OfJobs() {
		return server + ", which stops with its job"
	}
	return server + ", which stops when it is no longer used; to end its sessions now, run " +
		"clusterctl connect stop " + d.ID
}

package sparkrpc

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/releases"
)

// admitDriverClaim checks a.DriverID, the run of the cluster-mode driver that an application says has
// started it. Any user can set that value, and it ties the application's lifetime, ownership and pages
// to the driver, so it counts only if both have the same owner. Task drivers prove their run with
// a secret instead (master/tasks), and cannot be claimed here.
//
// An invalid claim of a user is refused. That of an application without an owner is cleared, and so is
// a claim of an unknown run, which could otherwise be created before the registration is applied.
func (e *Endpoint) admitDriverClaim(ctx context.Context, a *fsm.App) error {
	if a.DriverID == "" {
		return nil
	}
	d, found := driverOfRun(e.deps.State(), a.DriverID)
	if !found && e.deps.Ready != nil { // this master may be behind
		if err := e.deps.Ready(ctx); err != nil {
			return fmt.Errorf("look up driver %q: %w", a.DriverID, err)
		}
		d, found = driverOfRun(e.deps.State(), a.DriverID)
	}
	switch {
	case found && d.Owner == a.Owner && d.Workload() != fsm.WorkloadDetachedJob:
		return nil
	case found && a.Owner != "":
		return refuse("permission denied: %s is not a Spark driver of user %s; remove spark.executorEnv.%s from "+
			"the application's settings", a.DriverID, a.Owner, releases.DriverRun)
	}
	e.deps.Log.Warn("application's claim of a driver ignored", "name", a.Name, "run", a.DriverID, "exists", found)
	a.DriverID = ""
	return nil
}

// driverOfRun returns the live or completed driver that has had a run.
func driverOfRun(s *fsm.State, runID string) (*fsm.Driver, bool) {
	if d, ok := s.Driver(runID); ok {
		return d, true
	}
	return s.CompletedDriver(runID)
}

package apps

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
)

// driverStartup is how long after its registration a driver is assumed to be still on its way to its
// first job. That takes a few seconds, and ten on a busy host.
const driverStartup = 20 * time.Second

// tellEndAfterStartup is tellEnd, but delays the news that an application has failed with its executors
// until the driver has had time to start its first job.
//
// Executors that cannot start use up their retries within a second of the registration. A driver that
// is told then stops its SparkContext while it submits that job, and may wait for the job forever
// (docs/internals/spark-protocol.md, "Removal during startup"). A job that is already running is aborted.
func (d *driverNotifier) tellEndAfterStartup(ctx context.Context, conn driverConn, final *fsm.App) {
	// Submitted may come from another master's clock, hence the bound.
	wait := min(time.Until(time.UnixMilli(final.Submitted).Add(driverStartup)), driverStartup)
	early := wait > 0 && final.State == fsm.AppFailed && final.Failures > 0 && !final.DriverGone
	if early && !delay.For(ctx, wait) {
		return // the next leader repeats recent ends
	}
	d.tellEnd(conn, final)
}

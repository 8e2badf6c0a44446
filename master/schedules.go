package master

import (
	"time"

	"github.com/firesteel/firesteel/master/schedules"
)

// clockWait bounds how long overdue runs wait for the clocks of the other masters.
const clockWait = 30 * time.Second

func (d *leader) scheduleParts() components { return components{d.recurringRuns(), d.webhooks()} }

// recurringRuns returns the part of a term that starts the runs of schedules.
func (d *leader) recurringRuns() component {
	m, clock, began := d.m, d.m.quorum.Clock(), time.Now()
	c := schedules.New(schedules.Deps{
		Log: d.log, Now: clock.Now, Elapsed: func() time.Duration { return time.Since(began) },
		Informed: func() bool { return d.workers.Heard() && (clock.Known() || time.Since(began) >= clockWait) },
		Replica:  m.limiter.Wrap(m.quorum.AsLeader()),
		Prepare:  m.submission.Prepare, Secured: !m.guard.Open(), RetainedDrivers: m.cfg.Spark.RetainedDrivers,
	})
	return component{handle: c.Handle, run: c.Run}
}

// webhooks returns the part of a term that delivers notices about schedules.
func (d *leader) webhooks() component {
	n := schedules.NewNotifier(schedules.NotifierDeps{Log: d.log, Replica: d.m.quorum.AsLeader(),
		WebURL: d.m.browserURL})
	return component{handle: n.Handle, run: n.Run}
}

func (m *Master) schedulesServer() schedules.Server {
	return schedules.Server{Cluster: m.admin.Cluster(), Prepare: m.submission.Prepare, CheckSize: m.limiter.CheckSize,
		Now:         m.quorum.Clock().Now,
		CopyUploads: m.jobs.CopyUploads}
}

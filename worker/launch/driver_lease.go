package launch

import (
	"time"

	"github.com/firesteel/firesteel/worker/process/reaper"
)

// needsLease reports whether the driver must not outlive the worker's lease and its own extension.
func (s DriverSpec) needsLease() bool { return s.Supervise || s.Leased }

func (d *Drivers) leaseExpired() bool { return d.cfg.Lease != nil && d.cfg.Lease.Expired() }

// extended reports whether a run has an extension that has not expired.
func (d *Drivers) extended(spec DriverSpec) bool {
	return spec.Extension.Max > 0 && d.cfg.Lease != nil && d.cfg.Lease.LeftWith(spec.Extension) > 0
}

// ExpireLease ends the supervised and leased drivers, because a master may launch them, or their successors,
// elsewhere now. Others keep running: they are never launched again. So does a run during its extension.
func (d *Drivers) ExpireLease() {
	for _, info := range d.Running() {
		if info.Spec.needsLease() && !d.extended(info.Spec) {
			d.fence(info.Spec)
		}
	}
}

func (d *Drivers) fence(spec DriverSpec) {
	d.log.Warn("lease expired, ending driver", "driver", spec.ID, "run", spec.RunID)
	d.stop(spec.RunID, ErrLeaseExpired)
}

// watchExtension ends a run when its extension expires, unless done is closed first.
func (d *Drivers) watchExtension(spec DriverSpec, done <-chan struct{}) {
	for d.extended(spec) {
		select {
		case <-time.After(d.cfg.Lease.LeftWith(spec.Extension)):
		case <-done:
			return
		}
	}
	d.fence(spec)
}

// reaperExtension returns the run's extension for the reaper, which kills after the grace period.
func (r *driverRun) reaperExtension() reaper.Extension {
	e := r.spec.Extension
	if e.Max == 0 {
		return reaper.Extension{}
	}
	return reaper.Extension{Until: reaper.Now().Add(time.Until(e.Until)).Add(r.cfg.KillGrace), Max: e.Max}
}

package scheduler

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/units"
)

// fit is what the workers offer to a shape.
type fit struct {
	Wait      // why it fits on no worker
	free bool // it does fit on a worker that accepts work
}

// workersFor returns what the workers offer to a shape.
func (e *explainer) workersFor(n *fsm.Shape) fit {
	u := fit{Wait: Wait{Release: n.Release, Needs: needsText(n)}}
	alive, run, labelled, large, unconfirmed, drained := 0, 0, 0, 0, 0, 0
	maxCores, maxMemory := 0, 0
	requested, onlyStock := n.RequestedLabels(), false
	var unusable *fsm.Worker   // has free capacity for the shape, but gets no work
	var drainedFit *fsm.Worker // could run the shape if it were not drained
	var lender *fsm.Worker     // would have it without its loans
	var full []*fsm.Worker     // large enough, but low on disk space
	var broken []*fsm.Worker   // large enough, but its installation is unusable
	var foreign *fsm.Worker    // large enough, but serves another user
	for w := range e.state.Workers() {
		if w.State == fsm.WorkerDecommissioned && isFeasible(w, n) {
			drained++
			if drainedFit == nil && w.Kind == fsm.WorkerFiresteel && largeEnough(w, n) {
				drainedFit = w
			}
		}
		if w.State != fsm.WorkerAlive {
			continue
		}
		if alive++; !w.Runs(n.Release) {
			continue
		}
		if run++; !w.HasLabels(n.Labels) {
			onlyStock = onlyStock || w.HasLabels(requested)
			continue
		}
		if !w.Serves(n.Owner) && largeEnough(w, n) {
			foreign = w
			continue
		}
		labelled++
		if maxCores, maxMemory = max(maxCores, w.Cores), max(maxMemory, w.MemoryMB); !largeEnough(w, n) {
			continue
		}
		large++
		if !w.CanStart(n.Release) {
			unconfirmed++
			broken = append(broken, w)
			continue
		}
		free := unreservedOn(w)
		if holds := free.holds(n, n.Cores); !e.closed[w.ID] && !e.isExcluded(w.ID) {
			u.free = u.free || holds
			if free.memory += w.MemoryBorrowedMB(); !holds && free.holds(n, n.Cores) {
				lender = w
			}
		} else if !e.closed[w.ID] { // withPools reports those
			unconfirmed++
			if w.DiskFull() {
				full = append(full, w)
			}
			if unusable == nil && holds {
				unusable = w
			}
		}
	}
	switch {
	case alive == 0:
		u.Cause, u.Reason = NoWorkers, "no worker is ALIVE"
	case run == 0:
		u.Cause, u.Reason = NoRelease, fmt.Sprintf("no worker runs Spark build %s (%d workers are ALIVE)", n.Release,
			alive)
	case large == 0 && foreign != nil:
		u.Wait = withForeignAccount(u.Wait, "worker "+foreign.ID, foreign)
	case labelled == 0 && onlyStock:
		u.Cause, u.Reason = NoLabels, "all suitable workers are stock Spark Workers, which cannot run Spark Connect "+
			"servers, History Servers, drivers with uploads, or work with secrets"
		u.Advice = "start a worker with clusterd worker"
	case labelled == 0:
		labels := strings.Join(requested, ",")
		u.Cause, u.Reason = NoLabels, "no suitable worker has the labels "+labels
		u.Advice = "start a worker with --labels " + labels + ", or submit without these labels or to another queue"
	case large == 0:
		u.Cause, u.Reason = TooLarge,
			fmt.Sprintf("asks for %s on one worker; no worker has that (most cores %d, most memory %d MiB)", u.Needs,
				maxCores, maxMemory)
	case unconfirmed == large && len(full) > 0:
		u.Cause, u.Reason = DiskFull, fmt.Sprintf("insufficient disk space on %s; worker %s: %s",
			units.Plural(len(full), "suitable worker"), full[0].ID, full[0].Disk.Reason)
	case unconfirmed == large && len(broken) > 0:
		u.Cause, u.Reason = WorkersUnconfirmed, fmt.Sprintf("broken installation on %s; worker %s: %s",
			units.Plural(len(broken), "suitable worker"), broken[0].ID, broken[0].Broken.Reason)
		u.Advice = "repair Spark or Java on these workers, or mount their storage; they then get work again"
	case unconfirmed == large:
		u.Cause, u.Reason = WorkersUnconfirmed,
			fmt.Sprintf("all workers that are large enough are unresponsive, quarantined or still reconnecting (%s)",
				units.Plural(large, "worker"))
	default:
		u.Cause, u.Reason = WaitsForRoom,
			fmt.Sprintf("insufficient free capacity: needs %s on one worker; %d of %d ALIVE workers are large enough",
				u.Needs, large, alive)
		if unusable != nil && unusable.DiskFull() {
			u.Reason += "; worker " + unusable.ID + " has the capacity, but is low on disk space"
		} else if unusable != nil {
			u.Reason += "; worker " + unusable.ID + " has the capacity, but is " +
				cmp.Or(ObstacleOf(unusable, e.at).String(), "still reconnecting")
		} else if lender != nil && !u.free {
			u.Reason += fmt.Sprintf("; worker %s has the capacity, but %d MiB of its memory are borrowed", lender.ID,
				lender.MemoryBorrowedMB())
		} else if len(broken) > 0 {
			u.Reason += "; worker " + broken[0].ID + " has a broken installation"
		} else if foreign != nil {
			u.Reason += "; " + describeAccount("worker "+foreign.ID, foreign)
		}
	}
	if drained == 1 {
		u.Reason += "; 1 worker that runs it is DECOMMISSIONED"
	} else if drained > 1 {
		u.Reason += fmt.Sprintf("; %d workers that run it are DECOMMISSIONED", drained)
	}
	if drainedFit != nil && u.Cause.NeedsOtherWorkers() {
		u.Advice = "an operator can undrain a worker that fits: clusterctl worker undrain " + drainedFit.ID
	}
	return u
}

// describe returns the reason and the advice for a result of blocker, and for Reserved.
func (e *explainer) describe(r *request, cause Cause) (reason, advice string) {
	switch d := r.driver; cause {
	case LastRunMayLive:
		return e.describeHold(d),
			"if the host is certainly down, an operator can run clusterctl worker confirm-down " + d.WorkerID
	case WaitsForPredecessor:
		return "it runs when " + d.Job.After + " has finished", ""
	case TooManyDrivers:
		return "spark.deploy.maxDrivers allows no more than " +
			units.Plural(e.settings.MaxDrivers, "running driver"), ""
	case CoresMaxTooSmall:
		setting := "spark.executor.cores"
		if r.sliced {
			setting = "spark.task.cpus"
		}
		return fmt.Sprintf("an executor takes %d cores (%s), and the application may have %d at most (spark.cores.max)",
			r.Cores, setting, r.app.MaxCores), ""
	case Held:
		if r.work().admission().Hold == fsm.HeldByOperator {
			return "put on hold by an operator", "ask an operator to run: clusterctl app resume " + r.id()
		}
		return "put on hold by its owner", "resume it with: clusterctl app resume " + r.id()
	case CrashLoop:
		return crashLoopOf(e.state, r.app.App).describe()
	case StartFailed:
		return describeRetry(d)
	case Idle:
		return "it is idle, so its executors are available to others",
			"no action is needed; it gets executors again when it starts a job"
	case Headroom:
		cores, _ := e.headroom(r)
		return "it was preempted recently, and leaves " + units.Plural(cores, "core") + " free for new applications " +
				"(preemption.headroom)",
			"no action is needed; to use all cores, set preemption.headroom to 0% (clusterctl queues apply)"
	case Reserved:
		return e.describeReservation(r)
	}
	return e.describeLimit(r, cause), ""
}

// describeClientLimit is describeLimit for a Connect client.
func describeClientLimit(u *userAccount, cause Cause) string {
	q, key := u.queue, "max"
	if cause == DriverShare {
		return fmt.Sprintf("Spark Connect clients have reached the driver share of queue %s (driverShare %g%%): they "+
			"hold %d MiB there, of which user %s holds %d MiB", q.Name, q.DriverShare, q.held.Clients.MemoryMB, u.name,
			u.held.Clients.MemoryMB)
	} else if cause == UserMax {
		key = "maxPerUser"
	}
	return fmt.Sprintf("it requests more than the %s of queue %s", key, q.Name)
}

// describeLimit returns the reason for a limit of a queue. Its advice takes trials, see advise.
func (e *explainer) describeLimit(r *request, cause Cause) string {
	u, q, need := r.user, r.user.queue, r.growth(r.Cores).Used
	if r.isClient() {
		return describeClientLimit(u, cause)
	}
	switch cause {
	case UserMaxApps:
		return fmt.Sprintf("user %s has reached the limit of %s in queue %s (maxAppsPerUser)", u.name,
			units.Plural(q.MaxAppsPerUser, "running application"), q.Name)
	case DriverShare:
		return fmt.Sprintf("cluster-mode drivers have reached the driver share of queue %s (driverShare %g%%): they "+
			"hold %s there, and %s in the cluster", q.Name, q.DriverShare,
			units.Plural(q.held.Drivers.Cores, "core"),
			units.Plural(e.all.Drivers.Cores, "core"))
	}
	who, key, used, limit := "queue "+q.Name, "max", q.held.Used, q.Max.Of(e.grown)
	if cause == UserMax {
		who, key, used, limit = "user "+u.name+" in "+who, "maxPerUser", u.held.Used, q.MaxPerUser.Of(e.grown)
	}
	unit, held, more, most := "cores", used.Cores, need.Cores, limit.Cores
	if need.GPUs > 0 && used.GPUs+need.GPUs > limit.GPUs {
		unit, held, more, most = "GPUs", used.GPUs, need.GPUs, limit.GPUs
	} else if held+more <= most {
		unit, held, more, most = "MiB", used.MemoryMB, need.MemoryMB, limit.MemoryMB
	}
	reason := fmt.Sprintf("%s holds %d of at most %d %s (%s), and this needs %d more", who, held, most, unit, key, more)
	if more > most {
		reason += ", so it can never start within this limit"
	} else if mb := e.driverLoans(u, cause == QueueMax); mb > 0 && unit == "MiB" {
		reason += fmt.Sprintf("; its drivers have borrowed %d MiB of what it holds", mb)
	}
	return reason
}

// driverLoans returns the MiB that the drivers of a user, or of the user's whole queue, have borrowed.
func (e *explainer) driverLoans(u *userAccount, wholeQueue bool) (mb int) {
	if e.borrowers == nil {
		e.borrowers = []*fsm.Driver{}
		for d := range e.state.Drivers() {
			if d.LoanMB > 0 {
				e.borrowers = append(e.borrowers, d)
			}
		}
	}
	for _, d := range e.borrowers {
		if d.Admission.Queue == u.queue.Name && (wholeQueue || d.QueueUser() == u.name) {
			mb += d.LoanMB
		}
	}
	return mb
}

// needsText describes a need to a person. Memory is exact, since a rounded size could seem to fit.
func needsText(n *fsm.Shape) string {
	var b strings.Builder
	fmt.Fprintf(&b, "%s and %d MiB", units.Plural(n.Cores, "core"), n.MemoryMB)
	for _, r := range n.Resources {
		fmt.Fprintf(&b, ", %d of %s", r.Amount, r.Name)
	}
	if labels := n.RequestedLabels(); len(labels) > 0 {
		b.WriteString(", with the labels " + strings.Join(labels, ","))
	}
	return b.String()
}

func seconds(ms int64) string { return fmt.Sprintf("%d s", (ms+999)/1000) }

// describeHold returns why a driver is held.
func (e *explainer) describeHold(d *fsm.Driver) string {
	limit := "within " + seconds(d.FenceMS)
	if d.LeaseExtension().MaxMS > 0 {
		limit += " or, if that is later, when its retry or the next run is due"
	}
	if d.FencedUntil != 0 && e.at != 0 {
		limit = "within " + seconds(max(d.FencedUntil-e.at, 0))
	}
	if w, ok := e.state.Worker(d.WorkerID); ok && w.State != fsm.WorkerDead && w.Incarnation != d.FencedIncarnation {
		return fmt.Sprintf("its run %s may be alive at %s, and stops by itself %s; worker %s has registered again "+
			"from another address, which does not prove that the first host is down",
			d.RunID, d.WorkerAddr, limit, w.ID)
	}
	consequence := "it is not restarted before then, so that it never runs twice"
	if d.KillRequested || !d.Supervise {
		consequence = "it does not end before then, unless the worker returns"
	}
	return fmt.Sprintf("its run %s may be alive on worker %s, which is unresponsive and stops the run by itself %s; %s",
		d.RunID, d.WorkerID, limit, consequence)
}

package fsm

import "cmp"

// accountsUsage makes Apply record what executors and drivers were allocated, by user and queue. An
// allocation is charged when it is released or changes its queue; reports add those that are live.
const accountsUsage behaviour = "accounts usage"

// account is the user and queue that an allocation is charged to.
type account struct{ user, queue string }

// maxAccountUser is the length in bytes to which user names are cut. Clients may choose them.
const maxAccountUser = 255

func appAccount(a *App) account {
	return account{clipTo(cmp.Or(a.Admission.Principal, a.Owner, a.User), maxAccountUser), a.Admission.Queue}
}

func driverAccount(d *Driver) account {
	return account{clipTo(cmp.Or(d.Admission.Principal, d.Owner, d.User), maxAccountUser), d.Admission.Queue}
}

// allocation is what an executor or a driver holds, and the time from which it has not been charged.
type allocation struct {
	account
	cores, memoryMB, gpus int
	since                 int64
	unusedMB              int // of memoryMB
}

func executorAllocation(a *App, e *Executor) allocation {
	if a.Admission.Uncharged {
		return allocation{}
	}
	return allocation{appAccount(a), e.CoresCounted(), e.MemoryMB, len(e.Resources["gpu"]),
		max(e.Launched, a.ChargedUntil), e.Peaks.unusedMB(e.MemoryMB, e.NonHeap)}
}

func driverAllocation(d *Driver) allocation {
	if d.Admission.Uncharged {
		return allocation{}
	}
	return allocation{driverAccount(d), d.CoresHeld(), d.MemoryMB, len(d.Resources["gpu"]),
		max(d.Started, d.ChargedUntil), d.Peaks.unusedMB(d.MemoryMB, d.NonHeap)}
}

// chargeExecutor charges a live executor that releases its resources.
func (t *txn) chargeExecutor(a *App, e *Executor, at int64) {
	if t.does(accountsUsage) {
		t.charge(executorAllocation(a, e), at)
	}
}

// settleApp charges the live executors of an application up to a time, so that its queue can change.
// It returns a copy of the application, which the caller must store.
func (t *txn) settleApp(a *App, at int64) *App {
	a = copyApp(a)
	if !t.does(accountsUsage) {
		return a
	}
	for _, e := range list(&t.executors, seqKey(a.Seq)) {
		if !e.State.Finished() {
			t.charge(executorAllocation(a, e), at)
		}
	}
	a.ChargedUntil = max(a.ChargedUntil, at)
	return a
}

// settleDriver charges a driver up to a time if it is running. It returns a copy of the driver, which
// the caller must store.
func (t *txn) settleDriver(d *Driver, at int64) *Driver {
	d = copyDriver(d)
	if t.does(accountsUsage) && d.State == DriverRunning {
		t.charge(driverAllocation(d), at)
		d.ChargedUntil = max(d.ChargedUntil, at)
	}
	return d
}

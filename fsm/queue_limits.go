package fsm

// Amount is a quantity of the resources that queues share.
type Amount struct {
	Cores    int `json:"cores"`
	MemoryMB int `json:"memoryMb"`
	GPUs     int `json:"gpus"`
}

// gpu is Spark's name of the custom resource.
const gpu = "gpu"

// AmountOf returns the amount that an executor or a driver takes.
func AmountOf(cores, memoryMB int, resources []ResourceAmount) Amount {
	a := Amount{Cores: cores, MemoryMB: memoryMB}
	for _, r := range resources {
		if r.Name == gpu {
			a.GPUs = r.Amount
		}
	}
	return a
}

// Plus returns a + n*b.
func (a Amount) Plus(n int, b Amount) Amount {
	return Amount{a.Cores + n*b.Cores, a.MemoryMB + n*b.MemoryMB, a.GPUs + n*b.GPUs}
}

// Min returns the smaller amount of each resource.
func (a Amount) Min(b Amount) Amount {
	return Amount{min(a.Cores, b.Cores), min(a.MemoryMB, b.MemoryMB), min(a.GPUs, b.GPUs)}
}

// Share returns the dominant share: the largest fraction that a is of any resource in total.
func (a Amount) Share(total Amount) float64 {
	fraction := func(part, all int) float64 {
		if all <= 0 {
			return 0
		}
		return float64(part) / float64(all)
	}
	return max(fraction(a.Cores, total.Cores), fraction(a.MemoryMB, total.MemoryMB), fraction(a.GPUs, total.GPUs))
}

// fits reports whether a can grow by need within a limit. Only the resources that grow matter.
func (a Amount) fits(need, limit Amount) bool {
	return (need.Cores == 0 || a.Cores+need.Cores <= limit.Cores) &&
		(need.MemoryMB == 0 || a.MemoryMB+need.MemoryMB <= limit.MemoryMB) &&
		(need.GPUs == 0 || a.GPUs+need.GPUs <= limit.GPUs)
}

// Holdings is what a user in a queue, a queue or all queues hold. Decommissioned executors do not
// count.
type Holdings struct {
	Used    Amount // by executors and drivers
	Drivers Amount // the part of Used that cluster-mode drivers hold, except for idle servers
	// Apps counts those drivers, and applications with executors that no cluster-mode driver has started.
	Apps int
	// Clients is what Connect clients hold. It is not part of Used, and limits only other clients.
	Clients Amount
}

// Plus returns h + n*o.
func (h Holdings) Plus(n int, o Holdings) Holdings {
	return Holdings{h.Used.Plus(n, o.Used), h.Drivers.Plus(n, o.Drivers), h.Apps + n*o.Apps,
		h.Clients.Plus(n, o.Clients)}
}

// Holdings returns what the application adds to the holdings of its queue.
func (a *App) Holdings() Holdings {
	h := Holdings{Used: Amount{Cores: a.Cores}.Plus(1, Amount(a.Correction))}
	for i := range a.Profiles {
		p := &a.Profiles[i]
		h.Used = h.Used.Plus(p.Live, AmountOf(0, p.MemoryMB, p.Resources))
	}
	if a.Cores > 0 && a.DriverID == "" {
		h.Apps = 1
	}
	return h
}

// Growth returns what another executor of a profile, with this many cores, adds to Holdings.
func (a *App) Growth(p *Profile, cores int) Holdings {
	h := Holdings{Used: AmountOf(cores, p.MemoryMB, p.Resources)}
	if a.Cores == 0 && a.DriverID == "" {
		h.Apps = 1
	}
	return h
}

// Holdings returns what the driver adds to the holdings of its queue while it is running. That includes
// its loan, which is never reclaimed.
func (d *Driver) Holdings() Holdings {
	used := AmountOf(d.CoresHeld(), d.MemoryMB+d.LoanMB, d.Needs)
	if d.Client != nil {
		return Holdings{Clients: used}
	}
	if d.Idle() {
		return Holdings{Used: used}
	}
	return Holdings{Used: used, Drivers: used, Apps: 1}
}

// Standing is what the limits of a queue are checked against.
type Standing struct {
	Capacity         Amount // see State.MaxCapacity
	All, Queue, User Holdings
}

// Limit is a limit of a queue.
type Limit uint8

const (
	// WithinLimits means that no limit is exceeded.
	WithinLimits Limit = iota
	// LimitQueueMax is QueueSpec.Max.
	LimitQueueMax
	// LimitUserMax is QueueSpec.MaxPerUser.
	LimitUserMax
	// LimitUserApps is QueueSpec.MaxAppsPerUser.
	LimitUserApps
	// LimitDriverShare is QueueSpec.DriverShare.
	LimitDriverShare
)

// Exceeded returns the limit that a user's holdings would exceed if they grew by more. The scheduler
// and ApplyPlan both decide by it.
func (q *QueueSpec) Exceeded(st *Standing, more Holdings) Limit {
	queueMax, userMax := q.Max.Of(st.Capacity), q.MaxPerUser.Of(st.Capacity)
	switch {
	case more.Clients != Amount{}:
		return q.exceededByClients(st, more.Clients)
	case more.Apps > 0 && q.MaxAppsPerUser > 0 && st.User.Apps+more.Apps > q.MaxAppsPerUser:
		return LimitUserApps
	case !st.User.Used.fits(more.Used, userMax):
		return LimitUserMax
	case !st.Queue.Used.fits(more.Used, queueMax):
		return LimitQueueMax
	case more.Drivers == Amount{}:
		return WithinLimits
	}
	// A user's first driver may use half of the rest, so that the drivers of others cannot lock it out.
	percent := q.DriverShare
	if st.User.Drivers == (Amount{}) {
		percent = (percent + 100) / 2
	}
	// The share applies to the whole cluster too: many queues must not add up to all of it.
	if !driversFit(st.User.Drivers, more.Drivers, userMax.Min(st.Capacity), percent) ||
		!driversFit(st.Queue.Drivers, more.Drivers, queueMax.Min(st.Capacity), percent) ||
		!driversFit(st.All.Drivers, more.Drivers, st.Capacity, percent) {
		return LimitDriverShare
	}
	return WithinLimits
}

// driversFit reports whether drivers stay within a percentage of a limit, rounded down. One driver
// always does.
func driversFit(held, more, limit Amount, percent float64) bool {
	part := func(n int) int { return n - percentOf(n, 100-percent) }
	return held == Amount{} || held.fits(more, Amount{part(limit.Cores), part(limit.MemoryMB), part(limit.GPUs)})
}

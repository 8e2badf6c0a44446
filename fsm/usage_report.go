package fsm

import (
	"cmp"
	"slices"
)

// UsageReport is what was allocated to executors and drivers during a period. Times are in
// milliseconds since the Unix epoch.
type UsageReport struct {
	// Since and Until are the period that the report covers. It is the requested one, extended to whole
	// hours (days, if the hours have been merged) and limited to the retained records and the present.
	Since, Until int64
	// Truncated is set if records of the requested period have been dropped.
	Truncated bool
	Accounts  []AccountUsage // by user, then by queue
}

// AccountUsage is what was allocated to one user in one queue.
type AccountUsage struct {
	User  string
	Queue string // empty while queues were disabled

	CoreHours, MemoryGiBHours, GPUHours float64

	// RemovedUser is 0 for the latest user with the name. Earlier, removed ones are numbered from 1.
	RemovedUser int

	// UnusedMemoryGiBHours is the part of MemoryGiBHours that measured processes never used.
	UnusedMemoryGiBHours float64
}

// UsageReport returns the usage from since to until, including what is still running at now.
func (s *State) UsageReport(since, until, now int64) UsageReport {
	since, until = min(max(since, 0), now), min(max(until, 0), now)
	out := UsageReport{Truncated: since < s.counters.UsageSince}
	since = max(since-since%s.usageResolution(since), s.counters.UsageSince)
	step := s.usageResolution(until)
	until = max(since, (until+step-1)/step*step)
	out.Since, out.Until = since, max(since, min(until, now))

	sums := usageSums{}
	for _, records := range []tree[*usageRecord]{s.ledger.days, s.ledger.hours} {
		it := records.sorted().from(seqKey(uint64(since - since%dayMS)))
		for _, r, ok := it.Next(); ok && r.Start < until; _, r, ok = it.Next() {
			if ms := min(r.Start+r.Length, until) - max(r.Start, since); ms > 0 {
				part := func(all uint64) float64 { return float64(all) * float64(ms/hourMS) / float64(r.Length/hourMS) }
				sums.add(s.accountOf(r), part(r.CoreMS), part(r.MemoryMS), part(r.GPUMS), part(r.UnusedMS))
			}
		}
	}
	for a := range s.Apps() {
		for e := range s.Executors(a) {
			if !e.State.Finished() {
				sums.addLive(executorAllocation(a, e), out.Since, out.Until)
			}
		}
	}
	for d := range all(s.driversOn) {
		sums.addLive(driverAllocation(d), out.Since, out.Until)
	}
	out.Accounts = sums.hours()
	return out
}

// usageResolution returns the length of the ledger's records at a time.
func (s *State) usageResolution(at int64) int64 {
	if at < s.counters.UsageHoursSince {
		return dayMS
	}
	return hourMS
}

// usageSums has the core, MiB, GPU and unused MiB milliseconds of each account.
type usageSums map[reportedAccount][4]float64

// reportedAccount is an account, and AccountUsage.RemovedUser.
type reportedAccount struct {
	account
	removedUser int
}

// accountOf returns the account of a record.
func (s *State) accountOf(r *usageRecord) reportedAccount {
	a, holder := reportedAccount{account: account{r.User, r.Queue}}, r.Holder
	u, known := s.UserRecord(r.User)
	if !s.does(separatesUsers) {
		holder = r.holderByTime(u)
	}
	if known && holder < u.holder() {
		a.removedUser = holder + 1
	}
	return a
}

func (u usageSums) add(a reportedAccount, coreMS, memoryMS, gpuMS, unusedMS float64) {
	sum := u[a]
	u[a] = [4]float64{sum[0] + coreMS, sum[1] + memoryMS, sum[2] + gpuMS, sum[3] + unusedMS}
}

func (u usageSums) addLive(a allocation, since, until int64) {
	if ms := float64(until - max(a.since, since)); a.since > 0 && ms > 0 {
		u.add(reportedAccount{account: a.account}, float64(a.cores)*ms, float64(a.memoryMB)*ms, float64(a.gpus)*ms,
			float64(a.unusedMB)*ms)
	}
}

func (u usageSums) hours() []AccountUsage {
	out := make([]AccountUsage, 0, len(u))
	for a, sum := range u {
		out = append(out, AccountUsage{a.user, a.queue, sum[0] / hourMS, sum[1] / 1024 / hourMS, sum[2] / hourMS,
			a.removedUser, sum[3] / 1024 / hourMS})
	}
	slices.SortFunc(out, func(a, b AccountUsage) int {
		return cmp.Or(cmp.Compare(a.User, b.User), cmp.Compare(a.RemovedUser, b.RemovedUser),
			cmp.Compare(a.Queue, b.Queue))
	})
	return out
}

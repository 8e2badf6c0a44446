package fault

import "time"

// harm is what a kind of fault may do to a driver. The zero value means that a worker may be without a
// leader for longer than the run's short lease.
type harm int

const (
	// harmless means that workers keep their leader.
	harmless harm = iota + 1
	// silences means that the leader may not hear a worker at all while the fault lasts.
	silences
	// destroys means that the processes on a worker end.
	destroys
)

const (
	// aftermath is how long a fault may have effects after its end, as workers reconnect.
	aftermath = 15 * time.Second
	// workerTimeout is the default of spark.worker.timeout.
	workerTimeout = time.Minute
)

// justifiesLoss reports whether the faults justify the loss of a driver without a lease in a
// period. Silence does so only if it lasts; faults that follow each other closely add up.
func (h history) justifiesLoss(from, to time.Time) bool {
	var silence time.Duration
	var silentUntil time.Time
	for _, e := range h {
		if e.start.After(to) {
			break
		}
		effective := e.end.Add(aftermath).After(from)
		switch kinds[e.kind].harm {
		case destroys:
			if effective {
				return true
			}
		case silences:
			if e.start.Sub(silentUntil) > aftermath {
				silence = 0
			}
			silence, silentUntil = silence+min(e.end.Sub(e.start), to.Sub(e.start)), e.end
			if effective && silence+aftermath >= workerTimeout {
				return true
			}
		}
	}
	return false
}

// justifiesFencing is justifiesLoss for a driver with a lease.
func (h history) justifiesFencing(from, to time.Time) bool {
	for _, k := range h.during(from.Add(-aftermath), to) {
		if kinds[k].harm != harmless {
			return true
		}
	}
	return false
}

// checkCause reports a job that has failed or run again in a period, unless a fault justifies that.
func (s *scenario) checkCause(what string, leased bool, from, to time.Time) {
	justifies := s.history.justifiesLoss
	if leased {
		justifies = s.history.justifiesFencing
	}
	if !justifies(from, to) {
		s.problem("no fault justifies that %.500s; from %.1fs to %.1fs, during %v", what, from.Sub(s.began).Seconds(),
			to.Sub(s.began).Seconds(), s.history.during(from, to))
	}
}

package fsm

// WithdrawnDrained means that the server was idle on a drained worker, see StopDrainedServer.
const WithdrawnDrained Withdrawal = "drained"

// OfIdleServer reports whether a server was stopped only because it was idle at the time.
func (w Withdrawal) OfIdleServer() bool { return w == WithdrawnIdle || w == WithdrawnDrained }

// IdleOnDrainedWorker reports whether a server is idle, and keeps a drained worker from becoming empty.
func (s *State) IdleOnDrainedWorker(d *Driver) bool {
	w, found := s.Worker(d.WorkerID)
	return found && idleAndDrained(d, w)
}

func idleAndDrained(d *Driver, w *Worker) bool {
	return d.Idle() && !d.Ending() && w.State == WorkerDecommissioned
}

// StopDrainedServer stops an idle server on a drained worker, unless the server has woken or the drain has ended
// since that was decided.
type StopDrainedServer struct {
	ID       string `cbor:"1,keyasint"`
	At       int64  `cbor:"2,keyasint"`
	Retained int    `cbor:"3,keyasint"`
}

func (c *StopDrainedServer) apply(t *txn) (any, *Refusal) {
	d, live := t.driver(c.ID)
	if !live {
		return nil, &Refusal{CodeUnknownDriver, RefusalUnknownServer}
	}
	if w, found := t.worker(d.WorkerID); !found || !idleAndDrained(d, w) {
		return nil, &Refusal{CodeInvalid, RefusalServerBusy}
	}
	return nil, t.withdraw(d, WithdrawnDrained, c.At, c.Retained)
}

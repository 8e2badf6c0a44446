package view

// WorkerHealth is what the leader knows about the health of live workers: suspects, workers in
// quarantine, and whether removals are paused because many workers failed at once. Times are
// milliseconds since the epoch. It is replicated, so every master returns the same.
//
// Spark's /json/ has no state for a suspect: it is ALIVE until it is DEAD.
type WorkerHealth struct {
	Suspects     []SuspectInfo    `json:"suspects"`                      // by id
	Quarantined  []QuarantineInfo `json:"quarantined"`                   // by id
	Restarting   []RestartInfo    `json:"restarting"`                    // by id
	DiskFull     []DiskFullInfo   `json:"diskFull"`                      // by id
	Broken       []BrokenInfo     `json:"brokenInstallations,omitempty"` // by id
	RemovalPause *PauseInfo       `json:"removalPause"`                  // null unless removals are paused
}

// SuspectInfo is a worker that did not answer a probe: nothing new is placed there.
type SuspectInfo struct {
	ID     string `json:"id"`
	Since  int64  `json:"since"`
	Reason string `json:"reason"`
}

// QuarantineInfo is a worker that fails repeatedly: nothing new is placed there until then, unless
// that holds for most workers.
type QuarantineInfo struct {
	ID    string `json:"id"`
	Until int64  `json:"until"`
	Flaps int    `json:"flaps"` // a failure counts 2, a suspicion that ended 1; the number decays
}

// DiskFullInfo is a worker with a nearly full disk: nothing new is placed there.
type DiskFullInfo struct {
	ID     string `json:"id"`
	Since  int64  `json:"since"`
	Reason string `json:"reason"`
}

// BrokenInfo is a worker with an unusable Spark home or JDK: it gets no work that needs it.
type BrokenInfo struct {
	ID     string `json:"id"`
	Since  int64  `json:"since"`
	Reason string `json:"reason"`
}

// PauseInfo describes a pause of the removal of failed workers.
type PauseInfo struct {
	Since    int64 `json:"since"`
	Until    int64 `json:"until"`
	Suspects int   `json:"suspects"` // when it started
	Workers  int   `json:"workers"`
}

// WorkerHealth returns the health of all workers.
func (r *Reader) WorkerHealth() WorkerHealth {
	out := WorkerHealth{Suspects: []SuspectInfo{}, Quarantined: []QuarantineInfo{}, Restarting: []RestartInfo{},
		DiskFull: []DiskFullInfo{}}
	for w := range r.state.Workers() {
		h := r.Health(w)
		if since := h.GetSuspectedMs(); since != 0 {
			out.Suspects = append(out.Suspects, SuspectInfo{ID: w.ID, Since: since, Reason: w.Health().SuspectReason})
		}
		if since := h.GetRestartingMs(); since != 0 {
			out.Restarting = append(out.Restarting, RestartInfo{ID: w.ID, Since: since})
		}
		if since := h.GetDiskFullMs(); since != 0 {
			out.DiskFull = append(out.DiskFull, DiskFullInfo{ID: w.ID, Since: since, Reason: w.Disk.Reason})
		}
		if since := h.GetBrokenInstallationMs(); since != 0 {
			out.Broken = append(out.Broken, BrokenInfo{ID: w.ID, Since: since, Reason: w.Broken.Reason})
		}
		if until := h.GetQuarantinedUntilMs(); until != 0 {
			out.Quarantined = append(out.Quarantined, QuarantineInfo{ID: w.ID, Until: until, Flaps: w.Health().Flaps})
		}
	}
	if b := r.state.RemovalPause(); b.Since != 0 {
		out.RemovalPause = &PauseInfo{Since: b.Since, Until: b.Until, Suspects: b.Suspects, Workers: b.Workers}
	}
	return out
}

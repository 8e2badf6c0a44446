package health

// standing is what the scheduler and the mass failure guard need to know of a worker. It is kept up to
// date for each worker, so that a change takes the same time in a cluster of any size.
type standing struct {
	live         bool // not just marked lost
	suspected    bool
	unresponsive bool // a suspect that has failed a probe
	avoided      bool // see Monitor.Avoided
}

// counts are the numbers of workers with a standing.
type counts struct{ live, suspected, unresponsive int }

// most reports whether a number of workers is more than half of all.
func (c counts) most(workers int) bool { return 2*workers > c.live }

func (c *counts) add(s standing, n int) {
	if s.live {
		c.live += n
	}
	if s.suspected {
		c.suspected += n
	}
	if s.unresponsive {
		c.unresponsive += n
	}
}

// publish must follow each change of a worker's incarnation, suspicion, quarantine or restart. The
// caller holds mu.
func (m *Monitor) publish(h *workerHealth) {
	if m.workers[h.id] == h { // otherwise it was forgotten meanwhile
		m.setStanding(h, h.standing())
	}
}

func (h *workerHealth) standing() standing {
	live := h.incarnation != ""
	return standing{
		live: live, suspected: live && h.suspicion != nil,
		unresponsive: live && h.suspicion != nil && h.suspicion.probeFailed,
		avoided:      h.suspicion != nil || h.quarantined || !h.restartingSince.IsZero(),
	}
}

func (m *Monitor) setStanding(h *workerHealth, s standing) {
	m.counts.add(h.published, -1)
	m.counts.add(s, 1)
	if s.avoided {
		m.avoided.Store(h.id, nil)
	} else {
		m.avoided.Delete(h.id)
	}
	h.published = s
}

// Avoided reports whether nothing new should be placed on a worker, because it is suspected,
// quarantined or restarting. It takes no lock: the scheduler calls it for every worker.
func (m *Monitor) Avoided(workerID string) bool {
	_, avoided := m.avoided.Load(workerID)
	return avoided
}

// countsWith returns the counts with a failed worker among the unresponsive workers.
func (m *Monitor) countsWith(failed *workerHealth) counts {
	m.mu.Lock()
	defer m.mu.Unlock()
	c := m.counts
	if !failed.published.unresponsive {
		c.unresponsive++
	}
	return c
}

// unresponsive returns the suspects that have failed a probe.
func (m *Monitor) unresponsive() (ids []string) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if m.counts.unresponsive == 0 {
		return nil
	}
	for id, h := range m.workers {
		if h.published.unresponsive {
			ids = append(ids, id)
		}
	}
	return ids
}

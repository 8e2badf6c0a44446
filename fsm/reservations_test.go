package fsm

import "testing"

// claimMemory claims memory without a core for a new driver, twice, and returns the number of skipped claims.
func (h *harness) claimMemory() (skipped int) {
	h.t.Helper()
	job := h.driver(supervised, func(d *Driver) { d.Cores, d.Job = 0, &DetachedJob{Folder: "f", TaskMemoryMB: 100} })
	claim := Claim{For: Claimant{DriverID: job}, WorkerID: "w", MemoryMB: 128}
	return h.preempt(5, claim, claim).Skipped
}

func TestDriverReservesMemoryWithoutACore(t *testing.T) {
	h, victim, claimant := contested(t)
	for range 3 {
		equal(t, "skipped claims of a driver", h.claimMemory(), 1)
	}
	claim := claimOf(claimant, victim, 1, PreemptFairShare)
	equal(t, "skipped claims of a core beside them", h.preempt(5, claim).Skipped, 0)
	claim.Cores, claim.Victims = 0, nil
	equal(t, "skipped claims of an application without a core", h.preempt(5, claim).Skipped, 1)
}

func TestClaimsNeedACoreBeforeFormat10(t *testing.T) {
	h := firstFormat(t)
	h.do(&RaiseFormat{To: 9}, nil)
	h.worker("w")
	equal(t, "skipped claims", h.claimMemory(), 2)
}

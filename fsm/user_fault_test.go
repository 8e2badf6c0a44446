package fsm

import "testing"

func TestFaultsOfUsersDoNotQuarantine(t *testing.T) {
	t.Parallel()
	noSecret := func(c *ExecutorStateChanged) { c.UserFault = true }
	for _, tc := range []struct {
		name        string
		owners      []string
		fails       func(h *harness, a *App)
		quarantined bool
	}{
		{"missing secrets of several users", []string{"ana", "bob", "eve", "ana"},
			func(h *harness, a *App) { h.failsToStart(a, "w", noSecret) }, false},
		{"failed launches of one user", []string{"ana", "ana", "ana", "ana"},
			func(h *harness, a *App) { h.failsToStart(a, "w", asIs) }, false},
		{"early exits of one user", []string{"ana", "ana", "ana", "ana"},
			func(h *harness, a *App) { h.exitsAtOnce(a, "w") }, false},
		{"early exits of two users", []string{"ana", "ana", "ana", "bob"},
			func(h *harness, a *App) { h.exitsAtOnce(a, "w") }, true},
		{"a full disk", []string{"ana"}, func(h *harness, a *App) { h.failsToStart(a, "w", faultThere) }, true},
	} {
		t.Run(tc.name, func(t *testing.T) {
			t.Parallel()
			h := newHarness(t)
			h.worker("w")
			h.worker("good")
			for i, owner := range tc.owners {
				a := h.app(i+1, func(a *App) { a.Owner = owner })
				tc.fails(h, a)
				c := stateReport(a, h.place(a, "good")[0], ExecutorRunning)
				c.At, c.FlapPenalty = h.now, holdsAtOnce()
				h.do(c, nil)
				h.do(&FinishApplication{AppID: a.ID, State: AppFinished, At: h.now + 5000, Retained: 10,
					FlapPenalty: holdsAtOnce()}, nil)
			}
			if health := h.getWorker("w").Health(); (health.QuarantinedUntil > h.now) != tc.quarantined {
				t.Errorf("got %+v, want quarantined: %v", health, tc.quarantined)
			}
		})
	}
}

func TestDriverWithoutItsSecretTriesEachWorker(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w1")
	h.worker("w2")
	id := h.driver()
	for _, worker := range []string{"w1", "w2", "w1"} {
		h.placeDriver(id, worker)
		h.do(&DriverStateChanged{ID: h.getDriver(id).RunID, State: DriverError, Exception: "no secret", At: h.now,
			WorkerID: worker, Retained: 5, UserFault: true, MaxRetries: 10, FlapPenalty: holdsAtOnce()}, nil)
		if health := h.getWorker(worker).Health(); health != (WorkerHealth{}) {
			t.Errorf("%s is blamed: %+v", worker, health)
		}
	}
	if d := h.lastDriver(); d.ID != id || d.State != DriverError || d.Exception != "no secret" {
		t.Errorf("got %+v", d)
	}
}

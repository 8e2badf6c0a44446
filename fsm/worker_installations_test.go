package fsm

import (
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

func TestBrokenInstallationGetsNoWorkUntilItIsRepaired(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	a, builds := h.app(1), []string{"other", testBuild}
	report := func(reason string, at int64, broken ...string) *SetInstallations {
		return &SetInstallations{ID: "w", Releases: builds, BrokenReleases: broken, Reason: reason, At: at}
	}
	h.notes(report("", 5))
	equal(t, "builds", h.getWorker("w").Releases, builds)
	h.notes(report("no java", 10, "other"), history.InstallationBroken)
	equal(t, "fits while another build is broken", h.fits(a), true)
	h.notes(report("no java", 20, builds...))
	equal(t, "fits", h.fits(a), false)
	h.notes(report("no jars", 30, builds...))
	equal(t, "broken", h.getWorker("w").Broken, BrokenInstallation{Since: 10, Reason: "no jars", Releases: builds})
	equal(t, "a repeated report changes it", report("no jars", 40, builds...).Changes(h.getWorker("w")), false)
	h.ignored(report("too large", 40, textOf(maxWorkerRecord)))
	h.notes(report("", 50), history.InstallationRepaired)
	equal(t, "fits after the repair", h.fits(a), true)
}

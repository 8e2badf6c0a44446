package fsm

import (
	"slices"
	"testing"
)

func TestJournalHasOneWriter(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	h.worker("w")
	id := h.driver(supervised, func(d *Driver) { d.Cores, d.Job = 0, &DetachedJob{Folder: "f", TaskMemoryMB: 100} })
	if s := h.getDriver(id).Shape(); s.Cores != 0 || s.MemoryMB != 512 {
		t.Errorf("shape = %+v, want what the driver holds: no core and 512 MiB", s)
	}
	h.refused(CodeUnknownDriver, &CommitJournal{id, JournalPart{Writer: 1}})
	h.placeDriver(id, "w")
	// Writer 1 repeats itself, and writer 2 ends before it has written anything.
	for _, p := range []JournalPart{{1, 0, 0}, {1, 2, 1}, {1, 1, 0}, {1, 0, 0}, {2, 0, 0}, {3, 0, 0}, {3, 1, 0}} {
		h.do(&CommitJournal{id, p}, nil)
	}
	h.refused(CodeInvalid, &CommitJournal{id, JournalPart{1, 3, 1}})
	h.refused(CodeInvalid, &CommitJournal{id, JournalPart{2, 1, 0}})
	h.do(&WorkerLost{ID: "w"}, nil)
	h.worker("v")
	h.placeDriver(id, "v")
	h.refused(CodeUnknownDriver, &CommitJournal{id, JournalPart{3, 2, 0}})
	if got := h.getDriver(id).Job.Journal; !slices.Equal(got, []JournalPart{{1, 2, 1}, {3, 1, 0}}) {
		t.Errorf("the journal is %v", got)
	}
}

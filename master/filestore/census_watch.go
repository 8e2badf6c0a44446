package filestore

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// auditedFiles is how many of its complete files a master checks again in each census.
	auditedFiles = 32
	// lateGrace is how long the inventory of a master counts while its responses time out.
	lateGrace = 30 * time.Second
	// needsLifetime bounds how long the needs of an unchanged state are reused, because jobs expire.
	needsLifetime = time.Minute
)

// censusWatch repeats a census at a cost that depends on what has changed, not on what is stored. It asks each master
// about new and incomplete files, and about a few complete ones in rotation. If a master has lost one of those, it is
// asked about all files again.
type censusWatch struct {
	s       *Server
	census  *storedfiles.Census // the latest; it is never changed
	masters map[string]*watchedMaster
	audited int // the position of the rotation in the needs

	// What the needs were derived from, and when.
	index   uint64
	records string
	derived time.Time
}

// watchedMaster is what a censusWatch knows of a master.
type watchedMaster struct {
	inventory storedfiles.Inventory // shared with the census, so it is replaced, not changed
	open      []storedfiles.Need    // the files that it is not known to have
	responded time.Time             // or when it was first asked
	late      bool
}

// WatchFiles returns a function that takes the next census of all needed files. That returns the same pointer as
// long as nothing changes, and must not be called concurrently.
func (s *Server) WatchFiles() func(context.Context) *storedfiles.Census {
	w := &censusWatch{s: s, census: &storedfiles.Census{}, masters: map[string]*watchedMaster{}}
	return w.next
}

func (w *censusWatch) next(ctx context.Context) *storedfiles.Census {
	ctx, cancel := context.WithTimeout(ctx, censusTimeout)
	defer cancel()
	needs, needsChanged := w.currentNeeds()
	census := &storedfiles.Census{Needs: needs, Members: w.s.members(), Inventories: map[string]storedfiles.Inventory{}}
	audit := w.nextAudit(needs)
	masters := map[string]*watchedMaster{}
	changes := make([]bool, len(census.Members))
	var asking sync.WaitGroup
	for i, member := range census.Members {
		m := w.masters[member.ID]
		if m == nil {
			m = &watchedMaster{open: needs, responded: time.Now()}
		} else if needsChanged {
			m.follow(w.census.Needs, needs)
		}
		masters[member.ID] = m
		asking.Go(func() { changes[i] = w.ask(ctx, member.ID, m, needs, audit) })
	}
	asking.Wait()
	w.masters = masters
	for _, member := range census.Members {
		m := masters[member.ID]
		if m.inventory != nil {
			census.Inventories[member.ID] = m.inventory
		}
		if m.late {
			census.Late = append(census.Late, member.ID)
		}
	}
	sameMembers := slices.Equal(census.Members, w.census.Members) && slices.Equal(census.Late, w.census.Late)
	if needsChanged || !sameMembers || slices.Contains(changes, true) {
		w.census = census
	}
	return w.census
}

// currentNeeds returns the needed files, and reports whether they differ from those of the latest census.
func (w *censusWatch) currentNeeds() (needs []storedfiles.Need, changed bool) {
	state, records := w.s.deps.State(), w.s.recordsVersion()
	if state.Index() == w.index && records == w.records && time.Since(w.derived) < needsLifetime {
		return w.census.Needs, false
	}
	w.index = state.Index()
	w.records = records
	w.derived = time.Now()
	needs = w.s.needs(state)
	if slices.EqualFunc(needs, w.census.Needs, storedfiles.Need.Equal) {
		return w.census.Needs, false
	}
	return needs, true
}

// nextAudit returns the files whose turn it is to be checked again.
func (w *censusWatch) nextAudit(needs []storedfiles.Need) []storedfiles.Need {
	if w.audited >= len(needs) {
		w.audited = 0
	}
	audit := needs[w.audited:min(w.audited+auditedFiles, len(needs))]
	w.audited += auditedFiles
	return audit
}

// ask updates what is known of a master, and reports whether its inventory has changed.
func (w *censusWatch) ask(ctx context.Context, id string, m *watchedMaster, needs, audit []storedfiles.Need) bool {
	var err error
	if id != w.s.deps.MasterID {
		err = w.s.syncJobsOf(ctx, id) // the next census includes the jobs that are new here
	}
	var reported storedfiles.Inventory
	if err == nil {
		reported, err = w.s.inventoryOf(ctx, id, slices.Concat(audit, m.open), false)
	}
	if err == nil || len(reported) > 0 {
		m.responded = time.Now()
	}
	timedOut := status.Code(err) == codes.DeadlineExceeded
	m.late = timedOut && time.Since(m.responded) < lateGrace
	if err != nil && !m.late { // it may return with another disk
		w.s.checked.forget(id)
		changed := m.inventory != nil
		m.inventory = nil
		m.open = needs
		return changed
	}
	hasLostFile := slices.ContainsFunc(audit, func(need storedfiles.Need) bool {
		now, isReported := reported[need.Key]
		return isReported && isSettled(m.inventory[need.Key]) && !isSettled(now)
	})
	if hasLostFile {
		m.inventory = nil
		m.open = needs
		w.ask(ctx, id, m, needs, nil)
		return true
	}
	return m.merge(reported)
}

// isSettled reports whether a master has nothing left to copy of a file.
func isSettled(c storedfiles.Copy) bool {
	return c.Holding == storedfiles.Complete || c.Holding == storedfiles.Removed
}

// merge adds what a master has reported, and reports whether that is new.
func (m *watchedMaster) merge(reported storedfiles.Inventory) bool {
	changed := m.inventory == nil && reported != nil
	for key, now := range reported {
		changed = changed || now != m.inventory[key]
	}
	if changed {
		inventory := make(storedfiles.Inventory, len(m.inventory))
		maps.Copy(inventory, m.inventory)
		maps.Copy(inventory, reported)
		m.inventory = inventory
		m.open = slices.DeleteFunc(slices.Clone(m.open), func(need storedfiles.Need) bool {
			return isSettled(inventory[need.Key])
		})
	}
	return changed
}

// follow retains what is known of the files that are still needed with the same content.
func (m *watchedMaster) follow(before, needs []storedfiles.Need) {
	if m.inventory == nil {
		m.open = needs
		return
	}
	previous := make(map[storedfiles.Key]*storedfiles.Need, len(before))
	for i := range before {
		previous[before[i].Key] = &before[i]
	}
	inventory := make(storedfiles.Inventory, len(needs))
	m.open = nil
	for _, need := range needs {
		if old := previous[need.Key]; old != nil && old.SameContent(need) {
			inventory[need.Key] = m.inventory[need.Key]
		}
		if !isSettled(inventory[need.Key]) {
			m.open = append(m.open, need)
		}
	}
	m.inventory = inventory
}

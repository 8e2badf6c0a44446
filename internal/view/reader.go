package view

import (
	"context"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/scheduler"
)

// Reader returns the views of one state at one time. It caches what is expensive to compute, so create
// one for each request. It is not safe for concurrent use.
type Reader struct {
	state    *fsm.State
	settings scheduler.Settings
	now      int64           // milliseconds since the epoch
	ctx      context.Context // carries the caller; see For

	noProgress func() string  // see WithLeaderFault; may be nil
	master     *config.Master // see WithMaster; may be nil

	waits     []Wait                           // see Waits
	waitsByID func(id string) []scheduler.Wait // see waitsFor
	available string                           // see availableReleases

	diagnose func(id string) ([]scheduler.Explanation, bool) // see Diagnose

	lastReleases, lastNames []string // see releasesOf

	completed   map[string]*fsm.App        // by ID
	completedOf map[string][]*fsm.App      // by the ID of their driver
	servers     map[string]*fsm.Driver     // the retained servers, by ID
	executors   map[uint64][]*fsm.Executor // of completed applications, by App.Seq
}

// NewReader returns a Reader. settings must be those that the master schedules with.
func NewReader(s *fsm.State, settings scheduler.Settings, now time.Time) *Reader {
	return &Reader{state: s, settings: settings, now: now.UnixMilli(), ctx: context.Background()}
}

// Lookup returns a Reader for callers that need no pending reasons, and thus no scheduler settings.
func Lookup(s *fsm.State) *Reader { return NewReader(s, scheduler.Settings{}, time.Now()) }

// For limits all lookups and lists to the applications and drivers that the caller of a request
// may see, and removes from their views what the caller may not read. It returns r.
func (r *Reader) For(ctx context.Context) *Reader {
	r.ctx = ctx
	return r
}

// WithLeaderFault makes pending reasons report a leader that makes no progress. noProgress returns
// the cause or "", and is called at most once. WithLeaderFault returns r.
func (r *Reader) WithLeaderFault(noProgress func() string) *Reader {
	r.noProgress = sync.OnceValue(noProgress)
	return r
}

// Apps returns the active applications, then the retained ones, each oldest first.
func (r *Reader) Apps() []*fsm.App {
	all := slices.Collect(r.state.Apps())
	for c := range r.state.CompletedApps() {
		all = append(all, c.App)
	}
	return slices.DeleteFunc(all, func(a *fsm.App) bool { return !access.SeesApp(r.ctx, r.state, a) })
}

// Index returns the log index of the state.
func (r *Reader) Index() uint64 { return r.state.Index() }

// Drivers returns the active drivers, then the retained ones, each oldest first.
func (r *Reader) Drivers() []*fsm.Driver {
	all := slices.AppendSeq(slices.Collect(r.state.Drivers()), r.state.CompletedDrivers())
	return slices.DeleteFunc(all, func(d *fsm.Driver) bool { return !access.SeesDriver(r.ctx, d) })
}

// FindApp returns an active or retained application.
func (r *Reader) FindApp(id string) (*fsm.App, bool) {
	a, ok := r.state.App(id)
	if !ok {
		r.indexCompleted()
		a, ok = r.completed[id]
	}
	return a, ok && access.SeesApp(r.ctx, r.state, a)
}

// FindDriver returns an active or retained driver by its ID or the ID of one of its runs.
func (r *Reader) FindDriver(id string) (*fsm.Driver, bool) {
	d, ok := r.state.Driver(id)
	if !ok {
		d, ok = r.state.CompletedDriver(id)
	}
	return d, ok && access.SeesDriver(r.ctx, d)
}

func (r *Reader) indexCompleted() {
	if r.completed != nil {
		return
	}
	r.completed, r.completedOf = map[string]*fsm.App{}, map[string][]*fsm.App{}
	r.executors = map[uint64][]*fsm.Executor{}
	for c := range r.state.CompletedApps() {
		r.executors[c.App.Seq] = c.Executors
		r.completed[c.App.ID] = c.App // the newest wins if the ID pattern has produced duplicates
		if id := c.App.DriverID; id != "" {
			r.completedOf[id] = append(r.completedOf[id], c.App)
		}
	}
}

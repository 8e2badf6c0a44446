// Package clockskew compares a master's clock with those of the other voters. A master whose clock is wrong
// would issue certificates that nobody accepts, expire tokens and files early, and start or kill scheduled runs.
package clockskew

import (
	"context"
	"errors"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

const (
	// limit is the largest accepted skew: half of what certificates tolerate between two hosts.
	limit = 30 * time.Minute

	interval = 5 * time.Second
	// urgentInterval replaces interval while no majority agrees. It is shorter than an election.
	urgentInterval = 200 * time.Millisecond
	askTimeout     = time.Second
	maxAge         = time.Minute // of a reading
)

// ErrSkewed is the cause of the errors of a [Monitor].
var ErrSkewed = errors.New("clock skew")

// Deps is what a Monitor needs.
type Deps struct {
	ID     string           // of this master
	Now    func() time.Time // its wall clock
	Voters func() []string
	// Ask returns another master's time; zero if its version does not report it.
	Ask func(ctx context.Context, id string) (time.Time, error)
}

// reading is another master's time. It is advanced by the monotonic clock, so a step of this master's wall
// clock shows at once.
type reading struct{ theirs, received time.Time }

func (r reading) current() time.Time { return r.theirs.Add(time.Since(r.received)) }

// Monitor has the latest readings of the other voters' clocks.
type Monitor struct {
	deps Deps

	mu       sync.Mutex
	voters   []string
	readings map[string]reading
	agreed   reading // the last time of a majority; see Now
}

// New returns a Monitor without readings.
func New(d Deps) *Monitor { return &Monitor{deps: d, readings: map[string]reading{}} }

// Run keeps the readings current until ctx ends.
func (m *Monitor) Run(ctx context.Context) {
	for pause := time.Duration(0); delay.For(ctx, pause); {
		m.measure(ctx)
		if pause = interval; !m.agrees() {
			pause = urgentInterval
		}
	}
}

// measure asks all other voters, and returns early if this master's clock turns out to be right.
func (m *Monitor) measure(ctx context.Context) {
	ctx, cancel := context.WithTimeout(ctx, askTimeout)
	defer cancel()
	voters, urgent := m.deps.Voters(), !m.agrees()
	m.mu.Lock()
	m.voters = voters
	maps.DeleteFunc(m.readings, func(_ string, r reading) bool { return time.Since(r.received) > maxAge })
	m.mu.Unlock()
	var requests sync.WaitGroup
	for _, id := range voters {
		if id == m.deps.ID {
			continue
		}
		requests.Go(func() {
			theirs, err := m.deps.Ask(ctx, id)
			if err != nil {
				return
			}
			m.mu.Lock()
			m.readings[id] = reading{theirs: theirs.Round(0), received: time.Now()}
			m.mu.Unlock()
			if urgent && m.agrees() {
				cancel()
			}
		})
	}
	requests.Wait()
	m.majorityOffset() // remembers an agreement, in case a voter fails
}

// offsets returns how far this master's clock is ahead of each known voter's, in ascending order.
func (m *Monitor) offsets() (offsets []time.Duration, majority int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	earlier := 0 // voters of a version that reports no time
	for _, id := range m.voters {
		switch r, ok := m.readings[id]; {
		case id == m.deps.ID:
			offsets = append(offsets, 0)
		case ok && r.theirs.IsZero():
			earlier++
		case ok:
			offsets = append(offsets, m.deps.Now().Sub(r.current()))
		}
	}
	if !slices.ContainsFunc(offsets, disagrees) { // they cannot settle a disagreement
		offsets = append(offsets, make([]time.Duration, earlier)...)
	}
	slices.Sort(offsets)
	return offsets, len(m.voters)/2 + 1
}

// Skew returns how far this master's clock is ahead of a majority of the voters; negative if it is behind.
// It is 0 for the voter with the median clock, so there is always one that may lead.
func (m *Monitor) Skew() time.Duration {
	offsets, majority := m.offsets()
	if len(offsets) < majority {
		return 0
	}
	return max(offsets[len(offsets)-majority], 0) + min(offsets[majority-1], 0)
}

// Err returns an error if the latest readings show that this master's clock is wrong.
func (m *Monitor) Err() error {
	skew, direction := m.Skew(), "ahead of"
	if skew.Abs() <= limit {
		return nil
	}
	if skew < 0 {
		direction = "behind"
	}
	return fmt.Errorf("%w: master %s is %s %s the majority of the masters; correct its clock", ErrSkewed, m.deps.ID,
		skew.Abs().Round(time.Minute), direction)
}

// Check is Err, verified by new readings: all clocks may have been set together.
func (m *Monitor) Check(ctx context.Context) error {
	if m.Err() == nil {
		return nil
	}
	m.measure(ctx)
	return m.Err()
}

// Confirm reports whether a majority of the voters agrees with this master's clock, and asks them if necessary.
func (m *Monitor) Confirm(ctx context.Context) bool {
	if !m.agrees() {
		m.measure(ctx)
	}
	return m.agrees()
}

func (m *Monitor) agrees() bool {
	offsets, majority := m.offsets()
	return len(slices.DeleteFunc(offsets, disagrees)) >= majority
}

func disagrees(offset time.Duration) bool { return offset.Abs() > limit }

package clockskew

import (
	"fmt"
	"time"
)

const (
	// precision is the largest error of a reading. A smaller offset is not corrected.
	precision = 2 * askTimeout
	// reportedSkew is the offset from which a voter's clock is shown as a problem.
	reportedSkew = 10 * time.Second
)

// Now returns the time of the majority of the voters, so that one wrong clock has no effect.
//
// If the voters that respond are evenly split, the last time on which a majority agreed decides between them.
// Without one, the earlier clock is used: a late start or kill does less harm than an early one.
func (m *Monitor) Now() time.Time {
	offset, _ := m.majorityOffset()
	if offset.Abs() <= precision {
		offset = 0
	}
	return m.deps.Now().Add(-offset)
}

// Known reports whether Now is based on a majority of the clocks, and not only on this master's.
func (m *Monitor) Known() bool {
	_, known := m.majorityOffset()
	return known
}

// majorityOffset returns how far this master's clock is ahead of the majority's time.
func (m *Monitor) majorityOffset() (offset time.Duration, known bool) {
	offsets, majority := m.offsets()
	m.mu.Lock()
	defer m.mu.Unlock()
	own, remembered := m.deps.Now().Round(0), !m.agreed.theirs.IsZero()
	if remembered {
		offset = own.Sub(m.agreed.current())
	}
	if len(offsets) < majority {
		return offset, remembered
	}
	least, most := offsets[len(offsets)-majority], offsets[majority-1]
	if most <= least+precision {
		m.agreed = reading{theirs: own.Add(-most), received: time.Now()}
	} else if remembered {
		return min(max(offset, least), most), true
	}
	return most, true
}

// Problem describes a voter's clock if it differs from the majority's; otherwise it returns "".
func (m *Monitor) Problem(id string) string {
	m.mu.Lock()
	r := m.readings[id]
	m.mu.Unlock()
	theirs := r.current()
	if id == m.deps.ID {
		theirs = m.deps.Now()
	} else if r.theirs.IsZero() {
		return ""
	}
	skew, direction := theirs.Round(0).Sub(m.Now()), "ahead of"
	if skew.Abs() < reportedSkew {
		return ""
	}
	if skew < 0 {
		direction = "behind"
	}
	return fmt.Sprintf("%s: its clock is %s %s the other masters; synchronize the clocks", ErrSkewed,
		skew.Abs().Round(time.Second), direction)
}

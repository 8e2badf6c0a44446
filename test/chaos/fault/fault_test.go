package fault

import (
	"slices"
	"testing"
)

func draw(seed uint64, n int, allowed []Kind) []Fault {
	s := newSchedule(seed, allowed)
	var all []Fault
	for range n {
		all = append(all, s.next())
	}
	return all
}

func TestSeedDeterminesSchedule(t *testing.T) {
	t.Parallel()
	a, b, other := draw(7, 200, Kinds()), draw(7, 200, Kinds()), draw(8, 200, Kinds())
	if !slices.Equal(a, b) {
		t.Error("two schedules of one seed")
	}
	if slices.Equal(a, other) {
		t.Error("one schedule of two seeds")
	}
	for _, f := range a {
		if f.Duration <= 0 || f.Pause < 0 || f.Pick < 0 {
			t.Errorf("%+v", f)
		}
	}
}

// Each kind is drawn once before any is drawn again. After that kinds are drawn by weight.
func TestEveryKindComesFirst(t *testing.T) {
	t.Parallel()
	all := Kinds()
	drawn := draw(3, len(all)+5000, all)
	seen := map[Kind]bool{}
	for _, f := range drawn[:len(all)] {
		seen[f.Kind] = true
	}
	if len(seen) != len(all) {
		t.Errorf("%d of %d kinds in the first %d faults", len(seen), len(all), len(all))
	}
	count := map[Kind]int{}
	for _, f := range drawn[len(all):] {
		count[f.Kind]++
	}
	if count[KillLeader] < 2*count[KillAll] {
		t.Errorf("weights have no effect: %v", count)
	}
	if len(draw(3, 10, []Kind{KillAll})) != 10 {
		t.Error("one kind alone")
	}
}

func TestParseKinds(t *testing.T) {
	t.Parallel()
	if all, err := ParseKinds(""); err != nil || len(all) != len(kinds) {
		t.Errorf("all: %v, %v", all, err)
	}
	if two, err := ParseKinds("kill-leader, cut-leader"); err != nil ||
		!slices.Equal(two, []Kind{KillLeader, CutLeader}) {
		t.Errorf("two: %v, %v", two, err)
	}
	if _, err := ParseKinds("kill-leader,tickle-leader"); err == nil {
		t.Error("an unknown kind is accepted")
	}
}

// On loopback, kinds that need a network of their own are left out.
func TestPossibleOnLoopback(t *testing.T) {
	t.Parallel()
	s := &scenario{Config: Config{Faults: Kinds()}}
	for _, k := range s.possible() {
		if kinds[k].network || kinds[k].jobs {
			t.Errorf("%s, without a network and without jobs", k)
		}
	}
	if !slices.Contains(s.possible(), KillLeader) {
		t.Errorf("possible: %v", s.possible())
	}
}

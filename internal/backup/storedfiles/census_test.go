package storedfiles

import (
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

// censusOf returns the census of one file on the voters m1, m2 and so on. Each letter is a holding:
// complete, partial, absent, removed, or ? for no response.
func censusOf(holdings string, completed bool) Census {
	need := Need{Key: Key{SHA256: "aa"}, Work: []Work{{Driver: "d"}}}
	if completed {
		need.Completed = &fsm.Driver{ID: "d"}
	}
	c := Census{Needs: []Need{need}, Inventories: map[string]Inventory{}}
	for i, letter := range holdings {
		id := fmt.Sprint("m", i+1)
		c.Members = append(c.Members, Member{ID: id, Voter: true})
		if holding, ok := map[rune]Holding{'c': Complete, 'p': Partial, 'a': Absent, 'r': Removed}[letter]; ok {
			c.Inventories[id] = Inventory{need.Key: {Holding: holding}}
		}
	}
	return c
}

func TestConclusions(t *testing.T) {
	const lost, few, none = "would be lost", "fewer than", "on no reachable master"
	for _, tt := range []struct {
		holdings  string
		completed bool
		tolerance int    // at most 2
		problem   string // a part of it
		withoutM1 string // a part of the error
	}{
		{holdings: "ccc", tolerance: 2},
		{holdings: "acc", tolerance: 1},
		{holdings: "?cc", tolerance: 1},
		{holdings: "ccp", tolerance: 1, withoutM1: few},
		{holdings: "cc?", tolerance: 1, withoutM1: few},
		{holdings: "cpa", problem: few, withoutM1: lost},
		{holdings: "?ca", problem: few},
		{holdings: "aca", problem: few},
		{holdings: "?aa", problem: none, withoutM1: lost},
		{holdings: "ppa", problem: none, withoutM1: lost},
		{holdings: "aaa", problem: none},
		{holdings: "ccaaa", tolerance: 1, problem: few, withoutM1: few},
		{holdings: "cccca", tolerance: 2},
		{holdings: "caa", completed: true, problem: few, withoutM1: lost},
		{holdings: "cra", completed: true, tolerance: 2},
		{holdings: "aaa", completed: true, tolerance: 2},
	} {
		c := censusOf(tt.holdings, tt.completed)
		expect := func(what, got, want string) {
			if !strings.Contains(got, want) || (got == "") != (want == "") {
				t.Errorf("%s: %s = %q, want %q", tt.holdings, what, got, want)
			}
		}
		if got := min(c.FailureTolerance(), 2); got != tt.tolerance {
			t.Errorf("%s: tolerance = %d, want %d", tt.holdings, got, tt.tolerance)
		}
		expect("problem", c.Problem(), tt.problem)
		if hasShortage := len(c.Shortages()) > 0; hasShortage != (tt.problem != "") {
			t.Errorf("%s: shortages = %v, but the problem is %q", tt.holdings, c.Shortages(), tt.problem)
		}
		refusal := ""
		if err := c.CheckWithout("m1"); err != nil {
			refusal = err.Error()
		}
		expect("refusal", refusal, tt.withoutM1)
	}
}

package bench

import (
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/bench/tpch"
)

func TestLateRoundsAgainstBaseline(t *testing.T) {
	t.Parallel()
	variant := func(name string, lateSeconds ...time.Duration) *tpchVariant {
		v := &tpchVariant{name: name}
		for _, seconds := range lateSeconds {
			early := []tpch.Query{{Number: 1, Wall: time.Hour}}
			late := []tpch.Query{{Number: 1, Wall: seconds * time.Second}, {Number: 2, Wall: time.Hour}}
			v.runs = append(v.runs, tpchRun{Result: &tpch.Result{Rounds: [][]tpch.Query{early, early, late, late}}})
		}
		return v
	}
	var got []string
	for _, l := range lateRounds(4, 1)[:1].compare([]*tpchVariant{variant("a", 6, 4, 9), variant("b", 4, 5, 6)}) {
		got = append(got, l.Subject+": "+l.Figure+string(l.Rating))
	}
	want := []string{"a, rounds 3 to 4: 12 s (8 to 18)", "a, rounds 3 to 4, ratio: 1.20 x (0.80 to 1.50)missed",
		"b, rounds 3 to 4: 10 s (8 to 12)"}
	if !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}

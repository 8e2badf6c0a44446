package fault

import (
	"testing"
	"time"
)

func TestCausesOfADisruption(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	during := func(k Kind, start, end int64) episode { return episode{kind: k, start: at(start), end: at(end)} }
	for name, c := range map[string]struct {
		history       history
		loss, fencing bool
	}{
		"no fault":                  {},
		"a killed follower":         {history{during(KillFollower, 101, 105)}, false, false},
		"no quorum":                 {history{during(KillAll, 40, 115)}, false, true},
		"a killed worker":           {history{during(KillWorker, 101, 105)}, true, true},
		"an earlier killed worker":  {history{during(KillWorker, 50, 55)}, false, false},
		"a later killed worker":     {history{during(KillWorker, 121, 125)}, false, false},
		"a short partition":         {history{during(CutWorker, 101, 111)}, false, true},
		"a long partition":          {history{during(CutWorker, 50, 115)}, true, true},
		"early in a long partition": {history{during(CutWorker, 110, 180)}, false, true},
		"consecutive silences":      {history{during(StopWorker, 50, 80), during(CutWorker, 82, 112)}, true, true},
		"separate silences":         {history{during(StopWorker, 10, 40), during(CutWorker, 82, 112)}, false, true},
	} {
		loss, fencing := c.history.justifiesLoss(at(100), at(120)), c.history.justifiesFencing(at(100), at(120))
		if loss != c.loss || fencing != c.fencing {
			t.Errorf("%s: justifies a loss: %t, fencing: %t", name, loss, fencing)
		}
	}
}

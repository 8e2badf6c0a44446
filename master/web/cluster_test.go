package web

import (
	"encoding/json"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
)

// withSuspect is a Master that has a suspected worker.
type withSuspect struct{ Master }

func (m withSuspect) Masters() view.Cluster { return m.Master.Cluster() }

func (m withSuspect) Cluster() view.Cluster {
	c := m.Masters()
	c.WorkerHealth.Suspects = []view.SuspectInfo{{ID: "w1"}}
	return c
}

func TestClusterOmitsTheWorkersOnlyOnRequest(t *testing.T) {
	h := RPCPortHandler(withSuspect{newFake(t, false)}, nil)
	for query, suspects := range map[string]int{"": 1, "?workers=true": 1, "?workers=false": 0} {
		var got view.Cluster
		if err := json.Unmarshal([]byte(body(t, h, "/v1/cluster"+query)), &got); err != nil {
			t.Fatal(err)
		}
		if len(got.WorkerHealth.Suspects) != suspects || len(got.Masters) == 0 {
			t.Errorf("%q: %+v, want the masters and %d suspects", query, got, suspects)
		}
	}
}

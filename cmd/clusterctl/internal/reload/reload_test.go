package reload

import (
	"fmt"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestLateRollbackStopsTheRollout(t *testing.T) {
	reloaded := map[string]*reply{"w1": {Id: "w1", Generation: 2}}
	for _, c := range []struct {
		id, start  string
		generation uint32
		want       string
	}{
		{"w1", "reloaded", 2, "<nil>"},
		{"w1", "crashed", 3, "<nil>"},
		{"w1", "rolled-back", 1, "<nil>"}, // an earlier attempt
		{"w2", "rolled-back", 3, "<nil>"},
		{"w1", "rolled-back", 3, "worker w1 was rolled back after its reload: exit code 2"},
	} {
		agent := &clusterpb.AgentView{Start: c.start, Generation: c.generation, Detail: "exit code 2"}
		if got := fmt.Sprint(rolledBack([]*clusterpb.WorkerView{{Id: c.id, Agent: agent}}, reloaded)); got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

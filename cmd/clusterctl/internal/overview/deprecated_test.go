package overview

import (
	"encoding/json"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// TestDeprecatedKeys checks the values of the renamed keys, from replies without the deprecated fields.
func TestDeprecatedKeys(t *testing.T) {
	t.Parallel()
	health := &clusterpb.WorkerHealth{WorkerId: "w1", SuspectedMs: 1000, QuarantinedUntilMs: 2000, Reason: "silent"}
	status := &clusterpb.ClusterStatusReply{UnhealthyWorkers: []*clusterpb.WorkerHealth{health},
		RemovalsPausedUntilMs: 3000}
	for want, value := range map[string]any{
		`"doubts":[{"worker":"w1","suspectedSince":"1970-01-01T00:00:01Z","heldUntil":"1970-01-01T00:00:02Z",` +
			`"reason":"silent"}],"verdictsHeldUntil":"1970-01-01T00:00:03Z"`: statusOf(status),
		`"doubts":[],"verdictsHeldUntil":null`:                statusOf(&clusterpb.ClusterStatusReply{}),
		`"heldUntil":"1970-01-01T00:00:02Z","doubt":"silent"`: view.WorkerOf(&clusterpb.WorkerView{Health: health}),

		`"killAsked":true`: view.DriverOf(&clusterpb.DriverView{KillRequested: true}),
	} {
		got, err := json.Marshal(value)
		if err != nil || !strings.Contains(strings.ReplaceAll(string(got), ".000Z", "Z"), want) {
			t.Errorf("got %s, %v\nwant it to contain %s", got, err, want)
		}
	}
}

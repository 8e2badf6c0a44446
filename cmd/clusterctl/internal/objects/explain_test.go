package objects

import (
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// A driver whose worker was lost waits since then, not since it was submitted.
func TestExplainSaysSinceWhenADriverWaits(t *testing.T) {
	t.Parallel()
	now := time.Now()
	ago := func(d time.Duration) int64 { return now.Add(-d).UnixMilli() }
	e := &view.Report{ID: "driver-1", State: "RELAUNCHING", Submitted: view.Time(ago(time.Hour)),
		Since: view.Time(ago(time.Hour))}
	e.Add(&clusterpb.ExplainReply{Explanations: []*clusterpb.Explanation{{SinceMs: ago(4 * time.Second),
		Waiting: &clusterpb.WaitingView{DriverId: "driver-1", Cause: "WAITS_FOR_ROOM"}}}})
	out := &output.Table{Now: now}
	Explanation(out, e)
	if !strings.HasPrefix(out.String(), "driver-1 has been RELAUNCHING for 4s\n") {
		t.Errorf("got %s", out.String())
	}
}

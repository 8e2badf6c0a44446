package events

import (
	"context"
	"fmt"
	"strconv"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

type Failovers struct {
	Index     uint64     `json:"index"`
	Failovers []Failover `json:"failovers"` // oldest first
}

func (f *Failovers) Table(t *output.Table) {
	var rows [][]string
	for _, f := range f.Failovers {
		lasted := ""
		if f.Millis != nil {
			lasted = fmt.Sprintf("%.0f ms", *f.Millis)
		}
		rows = append(rows, []string{t.Clock(f.Ready), f.From, f.To, lasted, f.Cause, f.Reason,
			strconv.FormatUint(f.Term, 10)})
	}
	t.Rows([]string{"TIME", "FROM", "TO", "LEADERLESS", "CAUSE", "REASON", "|", "TERM"}, rows)
}

type Failover struct {
	Term        uint64    `json:"term"`
	From        string    `json:"from"` // "": there was no leader before
	To          string    `json:"to"`
	LastContact view.Time `json:"lastContact"` // of the new leader with the old one
	Ready       view.Time `json:"ready"`       // when the new leader began to accept commands
	Millis      *float64  `json:"durationMs"`  // between the two; null: not known
	Cause       string    `json:"cause"`
	Reason      string    `json:"reason"`
}

func ListFailovers(ctx context.Context, cl *client.Client, stale bool) (*Failovers, error) {
	reply, err := cl.Admin().ListFailovers(ctx, &clusterpb.ListFailoversRequest{Stale: stale})
	out := &Failovers{Index: reply.GetIndex(), Failovers: []Failover{}}
	for _, f := range reply.GetFailovers() {
		next := Failover{Term: f.GetTerm(), From: f.GetFrom(), To: f.GetTo(), Cause: f.GetCause(),
			Reason: f.GetReason(), LastContact: view.Time(f.GetLastContactMs()), Ready: view.Time(f.GetReadyMs())}
		if us := f.GetDurationUs(); us > 0 {
			ms := float64(us) / 1000
			next.Millis = &ms
		}
		out.Failovers = append(out.Failovers, next)
	}
	return out, err
}

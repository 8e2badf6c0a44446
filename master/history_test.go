package master

import (
	"net/url"
	"slices"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/wire"
)

// What people ask for through any master and any interface is in the audit trail of all masters, with
// who asked; so are changes of the leader, with their cause.
func TestHistoryOfTheCluster(t *testing.T) {
	t.Parallel()
	masters := openThree(t)
	f := follower(t, masters)
	_, _, byWeb := startJob(t, f, 1)
	_, _, byCall := startJob(t, f, 1)
	post(t, f, "/app/kill/", url.Values{"id": {byWeb}, "terminate": {"true"}})

	conn, err := patientConn(nil, f.RPCAddr())
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	ana := history.WithOrigin(t.Context(), &history.Origin{User: "ana", Via: history.ViaClusterctl})
	if _, err := clusterpb.NewAdminClient(conn).KillApp(ana, &clusterpb.KillAppRequest{Id: byCall}); err != nil {
		t.Fatal(err)
	}
	old := leaderOf(t, masters)
	to := slices.IndexFunc(masters, func(m *Master) bool { return m != old && m != f })
	if _, err := clusterpb.NewQuorumClient(conn).TransferLeadership(ana, // forwarded by a follower
		&clusterpb.TransferLeadershipRequest{Id: masters[to].cfg.ID}); err != nil {
		t.Fatal(err)
	}
	spark := newSparkSide(t, newestTable(), peers.Driver, wire.Address{})
	askOn(t, spark.dial(f), "Master", &messages.RequestClearCompletedDriversAndApps{})

	host, id := "127.0.0.1", f.cfg.ID
	want := []history.AuditEntry{
		{Action: "app kill", Subject: byWeb, Origin: history.Origin{Via: history.ViaWeb, Address: host, Master: id}},
		{Action: "app kill", Subject: byCall,
			Origin: history.Origin{User: "ana", Via: history.ViaClusterctl, Address: host, Master: id}},
		{Action: "masters transfer-leadership", Subject: masters[to].cfg.ID,
			Origin: history.Origin{User: "ana", Via: history.ViaClusterctl, Address: host, Master: id}},
		{Action: "completed clear", Origin: history.Origin{Via: history.ViaSpark, Address: host, Master: id}},
	}
	agree(t, masters, "all that was asked for is recorded", func(s *fsm.State) bool {
		got := s.History().Audit(history.AuditFilter{})
		for i := range got {
			if got[i].Origin.At == 0 {
				t.Errorf("%+v has no time", got[i])
			}
			got[i].Seq, got[i].Origin.At = 0, 0
		}
		if len(got) == len(want) && !slices.Equal(got, want) {
			t.Errorf("got  %+v\nwant %+v", got, want)
		}
		return len(got) >= len(want)
	})
	agree(t, masters, "the change of the leader is recorded", func(s *fsm.State) bool {
		return slices.ContainsFunc(s.History().Failovers(), func(f history.Failover) bool {
			return f.From == old.cfg.ID && f.To == masters[to].cfg.ID && f.Cause == history.HandedOver &&
				f.DurationUS > 0
		})
	})
}

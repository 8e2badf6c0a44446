package master

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestMasterReportsItsConnections(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	const clients = 5
	var admin clusterpb.AdminClient
	for range clients {
		conn, err := patientConn(nil, m.RPCAddr())
		if err != nil {
			t.Fatal(err)
		}
		t.Cleanup(func() { _ = conn.Close() })
		admin = clusterpb.NewAdminClient(conn)
		if _, err := admin.ListWorkers(t.Context(), &clusterpb.ListWorkersRequest{Stale: true}); err != nil {
			t.Fatal(err)
		}
	}
	report, err := admin.ExamineMachine(t.Context(), &clusterpb.ExamineMachineRequest{})
	if err != nil {
		t.Fatal(err)
	}
	var open int32
	for _, p := range report.GetPorts() {
		if p.GetLimit() < 1 || p.GetLimit() > p.GetMaxLimit() {
			t.Errorf("invalid limits: %v", p)
		}
		if strings.HasPrefix(p.GetPort(), "gRPC") {
			open = p.GetOpen()
		}
	}
	if open < clients || report.GetOpenFilesUsed() < clients {
		t.Errorf("with %d clients: %d open files, ports %v", clients, report.GetOpenFilesUsed(), report.GetPorts())
	}
}

package doctor

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestOlderProcessesAreListedWithTheirRemedies(t *testing.T) {
	t.Parallel()
	var machines []*diagnose.Machine
	var workers []view.Worker
	add := func(id string, generation uint32, older *clusterpb.OlderProcesses) {
		report := &clusterpb.MachineReport{OlderProcesses: older}
		machines = append(machines, &diagnose.Machine{ID: id, Worker: true, Report: report})
		workers = append(workers, view.Worker{ID: id, Agent: &view.Agent{Generation: generation}})
	}
	add("current", 3, &clusterpb.OlderProcesses{})
	add("previous", 1, nil)
	add("reloaded", 2, nil)
	add("old", 3, &clusterpb.OlderProcesses{Supervisor: true, Drivers: []*clusterpb.OlderDriver{
		{Id: "d1", ServiceKind: "connect"}, {Id: "d2", ServiceKind: "history"}, {Id: "d3"}}})
	wanted := []diagnose.Finding{
		{Where: "worker reloaded", Text: "not checked", Advice: "clusterctl worker reload reloaded"},
		{Where: "worker old", Text: "supervisor", Advice: "drain and restart"},
		{Where: "worker old", Text: "Spark Connect server d1", Advice: "clusterctl connect stop d1"},
		{Where: "worker old", Text: "History Server d2", Advice: "clusterctl driver kill d2"},
		{Where: "worker old", Text: "driver d3", Advice: "clusterctl driver kill d3"},
	}
	found := olderProcesses(machines, workers)
	if len(found) != len(wanted) {
		t.Fatalf("findings = %+v, want %+v", found, wanted)
	}
	for i, want := range wanted {
		got := found[i]
		matches := strings.Contains(got.Text, want.Text) && strings.Contains(got.Advice, want.Advice)
		if !matches || got.Where != want.Where || got.Level != diagnose.Warning {
			t.Errorf("finding = %+v, want a warning like %+v", got, want)
		}
	}
}

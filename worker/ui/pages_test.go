package ui

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/worker/launch"
)

func TestFinishedExecutorsShowTheirOwnerAndOutcome(t *testing.T) {
	t.Parallel()
	killed := func(reason string) launch.ExecutorInfo {
		return launch.ExecutorInfo{Report: launch.ExecutorReport{State: fsm.ExecutorKilled, Message: reason},
			Spec: launch.ExecutorSpec{Owner: "ana", App: launch.AppDescription{User: "firesteel-2100000001"}}}
	}
	s := Status{Finished: []launch.ExecutorInfo{killed(launch.StopRequested), killed("the worker is stopping")}}
	for _, c := range []*access.Caller{nil, {User: "ben", Role: fsm.RoleSubmitter, Managed: true}} {
		rows := s.executorRows("./", s.visibleTo(access.WithCaller(t.Context(), c)).Finished)
		if r := rows[0]; r.User != "ana" || r.State != "RELEASED" || !strings.HasPrefix(r.Message, "Released") {
			t.Errorf("a released executor: %+v", r)
		}
		if r := rows[1]; r.State != "KILLED" || (r.Message == "") != (c != nil) {
			t.Errorf("a killed executor: %+v", r)
		}
	}
}

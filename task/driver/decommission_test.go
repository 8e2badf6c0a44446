package driver

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/cluster"
	"github.com/firesteel/firesteel/task/taskpb"
)

func TestDecommissionedExecutorIsReleasedAfterItsTask(t *testing.T) {
	d, _ := open(t)
	register := func(id int32) (*executor, error) {
		m := &taskpb.ExecutorMessage{Register: &taskpb.RegisterExecutor{ExecutorId: id}}
		x, _, err := d.register(t.Context(), m, func(error) {})
		return x, err
	}
	decommission := func(id int) {
		d.executorEnded(cluster.ExecutorEnded{ID: id, State: clusterpb.ExecutorState_EXECUTOR_STATE_DECOMMISSIONED,
			Message: "preempted"})
	}
	x, _ := register(0)
	set, _ := d.Submit(Spec{})
	set.Add(nil, nil)
	set.Add(nil, nil)
	x.commands.Take()
	decommission(0)
	if _, err := register(0); err != nil {
		t.Fatalf("released while its task is running: %v", err)
	}
	x.commands.Take() // what the new connection repeats
	_ = d.receive(x, &taskpb.ExecutorMessage{Updates: []*taskpb.StatusUpdate{
		{TaskId: 1, State: taskpb.TaskState_TASK_STATE_FINISHED, Data: []byte("result")}}})
	if _, commands, _ := x.commands.Take(); len(commands) > 0 {
		t.Errorf("sent %v to a decommissioned executor", commands)
	}
	if events, err := set.Next(); len(events) != 1 || string(events[0].Data) != "result" {
		t.Errorf("got %+v, %v", events, err)
	}
	decommission(1) // before it has registered
	for id := range int32(2) {
		if _, err := register(id); err == nil || !strings.Contains(err.Error(), "preempted") {
			t.Errorf("executor %d was not released: %v", id, err)
		}
	}
}

// Package abandoned asks a Spark driver which of its executors it has given up.
//
// A driver marks an executor as pending removal before it sends KillExecutors, and never repeats that request. If
// the request is lost, the executor keeps running and gets no tasks. See docs/internals/spark-protocol.md,
// "Lost kill requests". The questions change nothing in the driver.
package abandoned

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"slices"
	"strconv"

	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/scala"
)

// Executors returns those of the given executors that have registered with the driver, that it offers no tasks, and
// that it is not decommissioning.
func Executors(ctx context.Context, driver *rpcenv.Peer, ids []int) ([]int, error) {
	q, err := newQuestions(ctx, driver)
	if err != nil {
		return nil, err
	}
	self, err := q.driverBlockManager(ctx)
	if err != nil {
		return nil, err
	}
	registered, err := q.peersOf(ctx, self)
	if err != nil {
		return nil, err
	}
	var inactive []int
	for _, id := range ids {
		if !registered[strconv.Itoa(id)] {
			continue
		}
		active, err := q.isActive(ctx, id)
		if err != nil {
			return nil, err
		}
		if !active {
			inactive = append(inactive, id)
		}
	}
	if len(inactive) == 0 {
		return nil, nil
	}
	remaining, err := q.peersOf(ctx, self) // a decommission may have begun meanwhile
	if err != nil {
		return nil, err
	}
	return slices.DeleteFunc(inactive, func(id int) bool { return !remaining[strconv.Itoa(id)] }), nil
}

// driverBlockManager returns the driver's own BlockManagerId.
func (q *questions) driverBlockManager(ctx context.Context) (javaser.Value, error) {
	reply, err := q.ask(ctx, blockManagerMaster, func(w *scala.Writer) javaser.Value {
		return w.Singleton(getMemoryStatus)
	})
	if err != nil {
		return nil, err
	}
	managers, err := scala.Map(treeOf(reply))
	if err != nil {
		return nil, fmt.Errorf("read the block managers: %w", err)
	}
	for _, m := range managers {
		if executorOf(m.Key) == "driver" {
			return m.Key, nil
		}
	}
	return nil, errors.New("the driver has no block manager")
}

// peersOf returns the executors whose block managers have registered and are not being decommissioned.
func (q *questions) peersOf(ctx context.Context, blockManager javaser.Value) (map[string]bool, error) {
	reply, err := q.ask(ctx, blockManagerMaster, func(w *scala.Writer) javaser.Value {
		return w.Object(getPeers, scala.F{Name: "blockManagerId", Value: blockManager})
	})
	if err != nil {
		return nil, err
	}
	managers, err := scala.Seq(treeOf(reply))
	if err != nil {
		return nil, fmt.Errorf("read the peers of the driver's block manager: %w", err)
	}
	executors := map[string]bool{}
	for _, m := range managers {
		executors[executorOf(m)] = true
	}
	return executors, nil
}

// isActive reports whether the driver offers tasks to an executor.
func (q *questions) isActive(ctx context.Context, id int) (bool, error) {
	reply, err := q.ask(ctx, schedulerBackend, func(w *scala.Writer) javaser.Value {
		return w.Object(isExecutorAlive, scala.F{Name: "executorId", Value: strconv.Itoa(id)})
	})
	if err != nil {
		return false, err
	}
	active, ok := reply.(*messages.Boolean)
	if !ok {
		return false, fmt.Errorf("IsExecutorAlive is answered with %s", reply.ClassName())
	}
	return active.Value, nil
}

func treeOf(m messages.Message) javaser.Value {
	if u, ok := m.(*messages.Unknown); ok {
		return u.Tree
	}
	return nil
}

// executorOf returns the executor ID of a BlockManagerId, whose external form begins with it, or "".
func executorOf(blockManager javaser.Value) string {
	o, ok := blockManager.(*javaser.Object)
	if !ok || o == nil || len(o.Annotation()) == 0 {
		return ""
	}
	data, _ := o.Annotation()[0].(javaser.Block)
	if len(data) < 2 {
		return ""
	}
	length, text := int(binary.BigEndian.Uint16(data)), data[2:]
	if length > len(text) {
		return ""
	}
	return string(text[:length])
}

package workers

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

var (
	// ErrNoSession is returned for a worker that has no connection to this leader.
	ErrNoSession = errors.New("the worker has no connection to the leader")
	// ErrCannotExamine is returned for Spark's own workers.
	ErrCannotExamine = errors.New("a stock Spark Worker cannot report on its host") //nolint:staticcheck // a name
)

// examinations are requests to workers that have not been answered yet.
type examinations struct {
	mu      sync.Mutex
	last    uint64
	waiting map[uint64]chan *clusterpb.MachineReport
}

func (x *examinations) begin() (id uint64, answer chan *clusterpb.MachineReport) {
	x.mu.Lock()
	defer x.mu.Unlock()
	if x.waiting == nil {
		x.waiting = map[uint64]chan *clusterpb.MachineReport{}
	}
	x.last++
	answer = make(chan *clusterpb.MachineReport, 1)
	x.waiting[x.last] = answer
	return x.last, answer
}

// take removes a request and returns the channel for its answer, or nil.
func (x *examinations) take(id uint64) chan *clusterpb.MachineReport {
	x.mu.Lock()
	defer x.mu.Unlock()
	answer := x.waiting[id]
	delete(x.waiting, id)
	return answer
}

// answered hands a worker's report to the caller that waits for it.
func (x *examinations) answered(r *clusterpb.MachineReport) {
	if answer := x.take(r.GetId()); answer != nil {
		answer <- r
	}
}

// examineTimeout is longer than a worker may take: an older release answers nothing.
const examineTimeout = machine.Timeout + 2*time.Second

// Examine has a worker examine its machine.
func (m *Manager) Examine(ctx context.Context, workerID string, r *clusterpb.ExamineMachine) (*clusterpb.MachineReport,
	error) {
	conn, ok := m.deps.Dispatcher.Conn(workerID)
	if !ok {
		return nil, ErrNoSession
	}
	session, ok := conn.(*goWorkerConn)
	if !ok {
		return nil, ErrCannotExamine
	}
	ctx, cancel := context.WithTimeout(ctx, examineTimeout)
	defer cancel()
	id, answer := m.examinations.begin()
	defer m.examinations.take(id)
	sent := time.Now()
	session.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Examine{Examine: &clusterpb.ExamineMachine{
		Id: id, Dial: r.GetDial(), DialOnly: r.GetDialOnly()}}})
	select {
	case report := <-answer:
		machine.Compare(report, sent)
		return report, nil
	case <-session.Done():
		return nil, fmt.Errorf("%w any more", ErrNoSession)
	case <-m.ctx.Done():
		return nil, ErrNoSession
	case <-ctx.Done():
		return nil, fmt.Errorf("the worker does not respond: %w", ctx.Err())
	}
}

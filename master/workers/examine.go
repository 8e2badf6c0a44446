package workers

import (
	"context"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

var (
	// ErrNoSession is returned for a worker that has no connection to this leader.
	ErrNoSession = errors.New("the worker has no connection to the leader")
	// ErrCannotExamine is returned for Spark's own workers.
	ErrCannotExamine = errors.New("a stock Spark Worker cannot report on its host") //nolint:staticcheck // a name
)

// examineTimeout is longer than a worker may take.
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
	request := &clusterpb.ExamineMachine{Id: id, Dial: r.GetDial(), DialOnly: r.GetDialOnly(),
		MeasureStorage: r.GetMeasureStorage(), ResponseTimeoutMs: r.GetResponseTimeoutMs()}
	if s := session.state(); !r.GetDialOnly() {
		request.StorageUsers, request.SeveralHosts = testUsers(s), severalHosts(s)
	}
	request.Owners = ownersOf(session.state(), r.GetOwners())
	session.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Examine{Examine: request}})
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

// ownersOf returns the accounts and the directories of the managed users that a request names.
func ownersOf(s *fsm.State, named []*clusterpb.StorageUser) (owners []*clusterpb.StorageUser) {
	for _, name := range named {
		if u, managed := s.User(name.GetName()); managed {
			owners = append(owners, &clusterpb.StorageUser{Name: u.Name, Number: uint32(u.Number),
				Dir: storage.UserDir(access.UniqueName(s, u.Name))})
		}
	}
	return owners
}

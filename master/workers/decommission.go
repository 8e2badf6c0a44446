package workers

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/messages"
)

// drainOf returns whether a Firesteel worker says that it is decommissioned when it opens a session.
func drainOf(h *clusterpb.Hello) fsm.Drain {
	switch {
	case h.GetDecommissionRequested():
		return fsm.DrainRequested
	case h.GetDecommissioned():
		return fsm.DrainRemembered
	}
	return fsm.DrainNone
}

// decommissionRequested grants a Firesteel worker's own request to be decommissioned.
func (m *Manager) decommissionRequested(h *clusterpb.Hello, conn *goWorkerConn) error {
	err := m.deps.Propose(m.ctx, &fsm.DecommissionWorker{ID: h.GetId(), Incarnation: h.GetIncarnation(), At: now()},
		nil)
	if err != nil {
		return err
	}
	m.deps.Dispatcher.ConfirmDecommission(h.GetId(), conn)
	return nil
}

// Decommission implements dispatch.Conn.
func (c *goWorkerConn) Decommission() {
	c.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Decommission{
		Decommission: &clusterpb.DecommissionWorker{}}})
}

// Recommission implements dispatch.Conn.
func (c *goWorkerConn) Recommission() {
	c.send(&clusterpb.MasterMessage{Message: &clusterpb.MasterMessage_Recommission{
		Recommission: &clusterpb.RecommissionWorker{}}})
}

// Decommission implements dispatch.Conn.
func (c *sparkWorkerConn) Decommission() { c.box.Put(&messages.DecommissionWorker{}) }

// Recommission implements dispatch.Conn. Spark has no such message, and the state machine refuses
// the command for its workers.
func (c *sparkWorkerConn) Recommission() {}

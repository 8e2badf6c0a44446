package access

import (
	"fmt"

	"github.com/firesteel/firesteel/fsm"
)

// OfServer returns the secret that an on-demand server requires of its clients; nil for other drivers.
// A History Server is its driver's web UI, so it has the secret of that.
func (k Secrets) OfServer(s *fsm.State, d *fsm.Driver) []byte {
	switch {
	case d.Workload() != fsm.WorkloadServer:
		return nil
	case d.Server.Key.Kind == fsm.HistoryServer && k.Credentials != nil:
		return k.OfDriverUI(s, d)
	}
	return k.derive(s.TicketKey(), d.Submitted, fmt.Sprintf("service %d %s", d.Seq, d.RunID))
}

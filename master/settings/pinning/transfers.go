package pinning

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// noteTransfers adds a change for each orphan that 0.10.0 has transferred without the pins of its directories. It gets
// no pins now, because its new owner may have come to rely on the directory that it has had since.
func (p *plan) noteTransfers(c *fsm.FinishUpgrade) {
	s := p.before
	if s.Format() != fsm.SameDefaultsFormat || s.CreatedWithSameDefaults() {
		return
	}
	raised := raisedAt(s)
	for _, entry := range s.History().Audit(history.AuditFilter{Actions: []string{"schedule transfer"}}) {
		from, owner, _ := strings.Cut(entry.Subject, "=")
		formerOwner, name, _ := strings.Cut(from, "/")
		former, isKnown := s.UserRecord(formerOwner)
		sc, exists := s.Schedule(fsm.ScheduleKey{Owner: owner, Name: name})
		if !isKnown || !exists || entry.Refused != "" {
			continue
		}
		wasOrphanAtRaise := former.Removed != 0 && former.Removed <= raised.at && raised.at <= entry.Origin.At
		if !wasOrphanAtRaise {
			continue
		}
		pinned := *sc
		pinned.Spec = new(*sc.Spec)
		if len(p.pinDirectories(&pinned)) > 0 {
			change := scheduleChange(sc.Key, fmt.Sprintf("Schedule %s was transferred from user %s without the values "+
				"that keep its directories, so its runs may share files with each other and with notebooks. If it is "+
				"from 0.9.0 or earlier, its owner should check whether it needs --job-dir %s.", sc.Key, formerOwner,
				driverspec.FreshJobDir))
			change.OfDefault = true
			c.Changes = append(c.Changes, change)
		}
	}
}

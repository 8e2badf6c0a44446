package fsm

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// audited is a command that belongs in the audit trail if a client has asked for it.
type audited interface {
	// action returns what the command does, in the words of clusterctl, and what it does it to.
	// result is that of apply, nil after a refusal. The action is empty if nothing was changed.
	action(result any) (action, subject string)
}

// audit adds a command that a client has asked for to the audit trail.
func (t *txn) audit(c Command, result any, refusal *Refusal) {
	t.auditStart(result)
	a, ok := c.(audited)
	if !ok || t.origin == nil {
		return
	}
	entry := history.AuditEntry{Origin: *t.origin}
	if entry.Action, entry.Subject = a.action(result); entry.Action == "" {
		return
	}
	if refusal != nil {
		entry.Refused = refusal.Message
	}
	t.history.AddAudit(entry)
}

// auditsApplications puts the applications that an authenticated user starts in client mode into the
// audit trail. In cluster mode, the trail has the submission of the driver.
const auditsApplications behaviour = "audits applications"

// auditStart adds an application to the audit trail if a command's result reports it as new.
func (t *txn) auditStart(result any) {
	if t.origin == nil || !t.origin.Checked || !t.does(auditsApplications) {
		return
	}
	var id string
	if done, ok := result.(AppRegistered); ok && !done.Duplicate {
		id = done.AppID
	} else if done, ok := result.(TaskAppRegistered); ok && !done.Continued {
		id = done.AppID
	}
	if a, ok := t.app(id); ok && a.DriverID == "" {
		t.history.AddAudit(history.AuditEntry{Origin: *t.origin, Action: auditAction("app", "start"), Subject: a.ID})
	}
}

// nameOrigin sets the user of the command's origin, if only the command itself has it.
func (t *txn) nameOrigin(user string) {
	if t.origin == nil || t.origin.User != "" || user == "" {
		return
	}
	o := *t.origin
	o.User = user
	t.origin = o.Bounded()
}

// askedAt returns when the command was asked for; 0 if no client asked for it.
func (t *txn) askedAt() int64 {
	if t.origin == nil {
		return 0
	}
	return t.origin.At
}

func (c *FinishApplication) action(any) (action, subject string) { return "app kill", c.AppID }
func (c *KillDriver) action(any) (action, subject string)        { return "driver kill", c.ID }
func (c *ClearCompleted) action(any) (action, subject string)    { return "completed clear", "" }
func (c *RemoveMaster) action(any) (action, subject string)      { return "masters remove", c.ID }

func (c *SubmitDriver) action(result any) (action, subject string) {
	done, _ := result.(DriverSubmittedResult)
	if done.Duplicate || c.Step != nil { // runs would displace what users have done
		return "", ""
	}
	return "driver submit", strings.TrimSpace(done.DriverID + " " + c.Driver.Program)
}

func (c *DecommissionWorker) action(any) (action, subject string) { return "worker drain", c.ID }

func (c *DecommissionWorkers) action(any) (action, subject string) {
	return "worker drain", strings.Join(append(c.IDs, c.Hosts...), " ")
}

func (c *EvictWorkers) action(any) (action, subject string) {
	return "worker drain --then-kill", strings.Join(c.IDs, " ")
}

func (c *ConfirmDown) action(any) (action, subject string) {
	return auditAction("worker", "confirm-down"), c.ID
}

func (c *RecommissionWorker) action(any) (action, subject string) { return "worker undrain", c.ID }

func (c *SetAutopilot) action(any) (action, subject string) {
	return "masters voters", c.Autopilot.describe()
}

// describe returns the settings that are not the defaults, for people.
func (a Autopilot) describe() string {
	var set []string
	if a.Voters > 0 {
		set = append(set, fmt.Sprint(a.Voters))
	}
	if a.StabilizationMs > 0 {
		set = append(set, fmt.Sprintf("stabilization %d ms", a.StabilizationMs))
	}
	if a.DeadAfterMs > 0 {
		set = append(set, fmt.Sprintf("dead after %d ms", a.DeadAfterMs))
	}
	if a.Off {
		set = append(set, "autopilot off")
	}
	return strings.Join(set, ", ")
}

func (c *RaiseFormat) action(any) (action, subject string) {
	return "masters finish-upgrade", fmt.Sprint("format ", c.To)
}

func (c *RestoreState) action(any) (action, subject string) { return "snapshot restore", "" }

// ActionSaveSnapshot is the action of a snapshot that was saved, see RecordAction.
const ActionSaveSnapshot = "snapshot save"

// RecordAction adds something to the audit trail that was asked for and is no command, such as a
// transfer of the leadership. It changes nothing else.
type RecordAction struct {
	Action  string `cbor:"1,keyasint"`
	Subject string `cbor:"2,keyasint,omitempty"`
	Failure string `cbor:"3,keyasint,omitempty"` // why it failed; empty if it did not
}

func (c *RecordAction) apply(*txn) (any, *Refusal) {
	if c.Failure != "" {
		return nil, refuse(CodeInvalid, "%s", c.Failure)
	}
	return nil, nil
}

func (c *RecordAction) action(any) (action, subject string) { return c.Action, c.Subject }

// RecordFailover adds a change of the leader to the history.
type RecordFailover struct {
	Failover history.Failover `cbor:"1,keyasint"`
}

func (c *RecordFailover) apply(t *txn) (any, *Refusal) {
	f := c.Failover
	if f.To == "" || len(f.To) > maxMasterID || len(f.From) > maxMasterID {
		return nil, refuse(CodeInvalid, "a master's id must have 1 to %d characters", maxMasterID)
	}
	if last := t.history.Failovers(); len(last) > 0 && last[len(last)-1].Term >= f.Term {
		return nil, nil // recorded already
	}
	t.history.AddFailover(f)
	t.note(history.Event{Kind: history.LeaderChanged, At: f.Ready, Master: f.To, Reason: f.Text()})
	return nil, nil
}

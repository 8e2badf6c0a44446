package view

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
)

// Controls says what the caller may do with an application or a driver, by the rules of the gRPC methods.
type Controls struct {
	Kill, Hold, Resume bool
	Queues             []string // to which the caller may move it; may include its present queue
}

// AppControls returns what the caller may do with an application.
func (r *Reader) AppControls(a *fsm.App) Controls {
	if a.State.Ended() {
		return Controls{}
	}
	return r.controls("Admin/KillApp", a.Admission, a.QueueUser(), access.OwnersOfApp(r.state, a))
}

// DriverControls returns what the caller may do with a driver or a server.
func (r *Reader) DriverControls(d *fsm.Driver) Controls {
	if d.State.Ends() {
		return Controls{}
	}
	return r.controls("Admin/KillDriver", d.Admission, d.QueueUser(), access.OwnersOfDriver(d))
}

// MayCall reports whether the caller's role permits the gRPC method "SERVICE/NAME".
func (r *Reader) MayCall(method string) bool { return access.CheckCall(r.ctx, method) == nil }

func (r *Reader) controls(kill string, a fsm.Admission, user string, owners []string) Controls {
	if access.CheckEnd(r.ctx, owners...) != nil {
		return Controls{}
	}
	c, config := Controls{Kill: r.MayCall(kill)}, r.state.QueueConfig()
	if config == nil {
		return c
	}
	operator := r.MayCall("Queues/ApplyQueues") // exempt from the access rules of queues
	c.Hold = a.Hold == fsm.NotHeld && r.MayCall("Queues/HoldApp")
	c.Resume = (a.Hold == fsm.HeldByOwner || a.Hold == fsm.HeldByOperator && operator) && r.MayCall("Queues/ResumeApp")
	if !r.MayCall("Queues/MoveApp") {
		return c
	}
	if caller := access.CallerOf(r.ctx); caller != nil && caller.User == user {
		a.Groups = caller.Groups // they may have changed since the submission
	}
	for i := range config.Queues {
		if q := &config.Queues[i]; operator || q.Admits(user, a.Groups) {
			c.Queues = append(c.Queues, q.Name)
		}
	}
	return c
}

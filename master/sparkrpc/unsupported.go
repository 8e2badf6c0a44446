package sparkrpc

import (
	"errors"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
)

// rejectUnsupported tells a driver that its Spark version is too old. Its application is recorded as
// FAILED with that reason, so that operators find it in the status, the web UI and the events.
func (e *Endpoint) rejectUnsupported(p *rpcenv.Peer, cmd *fsm.RegisterApplication,
	reason *releases.UnsupportedError) error {
	sendErr := refuseDriver(p, reason) // first: a driver reports only the first reason
	cmd.App.Release, cmd.App.DriverID = releases.LabelUnsupported(reason.Version), ""
	cmd.App.Profiles[0].Target = 0
	var done fsm.AppRegistered
	err := e.deps.Propose(e.ctx, cmd, &done)
	if err == nil && !done.Duplicate {
		err = e.deps.Propose(e.ctx, &fsm.FinishApplication{
			AppID: done.AppID, State: fsm.AppFailed, Message: reason.Error(), At: now(),
			Retained: e.deps.Settings.RetainedApplications, DriverHost: cmd.App.DriverHost,
			DriverPort: cmd.App.DriverPort, DriverGone: true, // it needs no second message
		}, nil)
	}
	return errors.Join(reason, sendErr, err)
}

package sparkrpc

import (
	"cmp"
	"context"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/spark/messages"
)

// admit sets the admission of an application, which its driver requests in the command of its executors.
func (e *Endpoint) admit(ctx context.Context, a *fsm.App, executor messages.Command) (err error) {
	if err := e.admitDriverClaim(ctx, a); err != nil {
		return err
	}
	gate := admission.Gate{State: e.deps.State, ReadBarrier: e.deps.Ready, Auth: e.deps.Settings.Auth,
		WorkerTimeout: e.deps.Settings.WorkerTimeout}
	// App.User is the driver's system account. SPARK_USER is SparkContext.sparkUser.
	claimed := cmp.Or(executor.Environment["SPARK_USER"], a.User)
	by, request := admission.Submitter{User: a.Owner, Claimed: claimed}, admission.FromExecutorCommand(executor)
	if a.DriverID != "" {
		a.Admission, err = gate.Inherit(by, request)
	} else {
		a.Admission, err = gate.Admit(ctx, by, request)
	}
	return err
}

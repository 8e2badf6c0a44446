package worker

import (
	"github.com/firesteel/firesteel/internal/jvm/uifilter"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/launch"
)

// serverSpec returns what an on-demand server needs of this worker; nil for other drivers.
func (w *Worker) serverSpec(l *clusterpb.LaunchDriver) *launch.ServerSpec {
	if l.GetService() == "" {
		return nil
	}
	return &launch.ServerSpec{Kind: l.GetService(), Token: uifilter.Token(l.GetServiceSecret()),
		Bind: w.bindAddress(), Credentials: w.cfg.Credentials}
}

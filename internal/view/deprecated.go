//lint:file-ignore SA1019 This file fills the deprecated fields.

package view

import "github.com/firesteel/firesteel/rpc/clusterpb"

// The functions below copy renamed fields to their former names. Compiled clients do not need that,
// because the renamed fields kept their numbers; source code that uses a former name does.

func withDeprecatedStatusFields(s *clusterpb.ClusterStatusReply) *clusterpb.ClusterStatusReply {
	s.Doubts, s.VerdictsHeldUntilMs = s.GetUnhealthyWorkers(), s.GetRemovalsPausedUntilMs()
	return s
}

func withDeprecatedHealthFields(h *clusterpb.WorkerHealth) *clusterpb.WorkerHealth {
	h.HeldUntilMs = h.GetQuarantinedUntilMs()
	return h
}

func withDeprecatedWorkerFields(w *clusterpb.WorkerView) *clusterpb.WorkerView {
	w.Doubt = w.GetHealth()
	return w
}

func withDeprecatedDriverFields(d *clusterpb.DriverView) *clusterpb.DriverView {
	d.KillAsked = d.GetKillRequested()
	return d
}

// FormerDriverKeys are the JSON keys of Driver that were renamed.
type FormerDriverKeys struct {
	KillAsked bool `json:"killAsked"` // killRequested
}

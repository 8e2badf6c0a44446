package client

import (
	"context"
	"slices"
)

// WaitReason is an entry of GET /v1/waiting: why an application has no executor though it wants
// one, or why a driver has no worker.
type WaitReason struct {
	App     string `json:"app"`
	Driver  string `json:"driver"`
	Release string `json:"release"`
	Cause   string `json:"cause"`
	Nowhere bool   `json:"nowhere"` // it fits no present worker, not even an empty one
	Reason  string `json:"reason"`
}

// Waiting lists everything that waits.
type Waiting []WaitReason

// ReadWaiting reads from a master's web UI, http://host:port, what waits.
func ReadWaiting(ctx context.Context, web string) (Waiting, error) {
	doc, err := get[struct {
		Waiting Waiting `json:"waiting"`
	}](ctx, web+"/v1/waiting")
	return doc.Waiting, err
}

// Of returns why an application waits, and reports whether it does.
func (all Waiting) Of(app string) (WaitReason, bool) {
	i := slices.IndexFunc(all, func(w WaitReason) bool { return w.App == app })
	if i < 0 {
		return WaitReason{}, false
	}
	return all[i], true
}

package view

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/releases"
)

const rejectionAdvice = "Check the application's resource profiles and the driver's log, then restart the " +
	"application. If the request is malformed or unsupported, upgrade Firesteel or report a bug."

// rejections explains the rejected requests of an application, or of a driver's applications.
func (r *Reader) rejections(id string) (out []Explanation) {
	for _, a := range r.liveAppsOf(id) {
		if a.Rejection != nil {
			wait := Wait{App: a.ID, Name: a.Name, Release: releases.DescribeLabel(a.Release), Cause: "REQUEST_REJECTED",
				Reason: a.Rejection.Reason}
			out = append(out, Explanation{Wait: wait, Since: a.Rejection.At, Advice: rejectionAdvice})
		}
	}
	return out
}

// liveAppsOf returns the application with an ID, or those of the driver with it.
func (r *Reader) liveAppsOf(id string) []*fsm.App {
	if d, isDriver := r.state.Driver(id); isDriver {
		return slices.Collect(r.state.AppsOfDriver(d))
	}
	if a, isApp := r.state.App(id); isApp {
		return []*fsm.App{a}
	}
	return nil
}

package view

import (
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/scheduler"
)

// DriverReach says which workers can connect to an application's driver. Executors must, and no
// master can answer it for them: it may be connected to the driver over another route.
type DriverReach struct {
	Address string       `json:"address"`
	Tried   []DriverDial `json:"tried"` // some of the workers
	// NotTried is why no worker has tried it; empty if one has.
	NotTried string `json:"notTried,omitempty"`
}

// DriverDial is a worker's attempt to connect to a driver.
type DriverDial struct {
	Worker  string `json:"worker"`
	Problem string `json:"problem,omitempty"` // empty: it has connected
}

// Problem describes the workers that cannot connect to the driver, for people. It is empty if there
// are none.
func (r *DriverReach) Problem() string {
	var failed, connected []string
	reason := ""
	for _, d := range r.Tried {
		if d.Problem == "" {
			connected = append(connected, d.Worker)
			continue
		}
		failed = append(failed, d.Worker)
		reason = d.Problem
	}
	if len(failed) == 0 {
		return ""
	}
	text := fmt.Sprintf("the driver's address %s cannot be reached from %s: %s", r.Address, workersText(failed), reason)
	if len(connected) > 0 {
		text += "; it can from " + workersText(connected)
	}
	return text
}

func workersText(ids []string) string {
	if len(ids) == 1 {
		return "worker " + ids[0]
	}
	return "workers " + strings.Join(ids[:len(ids)-1], ", ") + " and " + ids[len(ids)-1]
}

// correct replaces what is recorded about the driver's address by what workers have just found.
func (r *DriverReach) correct(all []Explanation, app Wait) []Explanation {
	if len(r.Tried) == 0 {
		return all
	}
	unreachable := scheduler.DriverUnreachable.String()
	kept := make([]Explanation, 0, len(all)+1)
	if problem := r.Problem(); problem != "" {
		app.Cause, app.Reason = unreachable, problem
		kept = append(kept, Explanation{Wait: app, Advice: nextSteps[scheduler.DriverUnreachable]})
	}
	for _, x := range all {
		switch {
		case x.Cause != unreachable:
			kept = append(kept, x)
		case len(kept) > 0: // with the needs and the time of the record
			x.Reason = kept[0].Reason
			kept[0] = x
		}
	}
	return kept
}

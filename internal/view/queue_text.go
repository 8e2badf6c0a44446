package view

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/units"
)

// The texts that clusterctl and the web UI share for queues.

// Percent formats a share.
func Percent(share float64) string {
	return strings.TrimSuffix(fmt.Sprintf("%.1f", 100*share), ".0") + "%"
}

// AmountText lists the resources of an amount that are not 0.
func AmountText(a fsm.Amount) string {
	var parts []string
	if a.Cores > 0 {
		parts = append(parts, units.Plural(a.Cores, "core"))
	}
	if a.MemoryMB > 0 {
		parts = append(parts, units.MiB(a.MemoryMB))
	}
	if a.GPUs > 0 {
		parts = append(parts, units.Plural(a.GPUs, "GPU"))
	}
	return strings.Join(parts, ", ")
}

// PendingText returns the pending demand; empty if there is none.
func (l QueueLoad) PendingText() string {
	switch text := AmountText(l.Pending); {
	case !l.Unbounded:
		return text
	case text == "":
		return "any free cores"
	default:
		return text + " or more"
	}
}

// Setting returns the value of a key as the queue file has it; empty if it is not set.
func (q Queue) Setting(key string) string {
	for _, s := range q.Settings {
		if s.Key == key {
			return s.Value
		}
	}
	return ""
}

// Access says who may submit to the queue.
func (q Queue) Access() string {
	who := list(q.Users)
	for _, g := range q.Groups {
		who = append(who, "group "+g)
	}
	return cmp.Or(strings.Join(who, ", "), "everyone")
}

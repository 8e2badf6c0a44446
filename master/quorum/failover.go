package quorum

import (
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/raftnode"
)

// recordFailover adds the change of the leader with which this term has begun to the history.
func (d *Term) recordFailover() {
	known := uint64(0) // the last leader whose election was recorded
	if last := d.m.fsm.State().History().Failovers(); len(last) > 0 {
		known = last[len(last)-1].Term
	}
	f := failoverOf(d.m.node.LeaderChange(known), d.m.cfg.ID, func(id string) raftnode.Presence {
		return d.m.node.Probe(d.ctx, id)
	})
	if d.ctx.Err() != nil || f.Term != d.term {
		return
	}
	d.log.Info("leader changed", "from", f.From, "to", f.To, "cause", f.Cause.String(), "reason", f.Reason,
		"duration_ms", f.DurationUS/1000)
	if err := d.m.ProposeLocal(d.ctx, &fsm.RecordFailover{Failover: f}, nil); err != nil && d.ctx.Err() == nil {
		d.log.Warn("change of the leader not recorded", "error", err)
	}
}

// failoverOf describes how own came to lead. It probes the old leader if it is not known why that
// leads no more.
func failoverOf(c raftnode.LeaderChange, own string, probe func(id string) raftnode.Presence) history.Failover {
	f := history.Failover{Term: c.Term, From: c.From, To: own, Ready: c.Ready.UnixMilli(), Reason: c.Evidence}
	if !c.LastContact.IsZero() {
		f.LastContact = c.LastContact.UnixMilli()
		f.DurationUS = max(c.Ready.Sub(c.LastContact), time.Microsecond).Microseconds()
	}
	switch {
	case c.From == "":
		f.Cause = history.FirstLeader
	case c.HandedOver:
		f.Cause = history.HandedOver
	case c.Evidence != "":
		f.Cause = history.ProcessEnded
	case c.From == own:
		f.Cause, f.Reason = history.Silent, "it lost contact with a majority of the masters, and was reelected"
	default:
		f.Cause = causeOf(probe(c.From))
	}
	return f
}

// causeOf returns the cause of a failover from the probe of the old leader's process.
func causeOf(p raftnode.Presence) history.Cause {
	switch p {
	case raftnode.Gone:
		return history.ProcessEnded
	case raftnode.Unresponsive:
		return history.Frozen
	case raftnode.Present:
		return history.Silent
	case raftnode.Unreachable:
	}
	return history.Unreachable
}

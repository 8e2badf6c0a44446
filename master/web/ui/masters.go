package ui

import (
	"fmt"
	"net/url"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	views "github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/rpc/access"
)

// mastersPage is the page of the quorum.
type mastersPage struct {
	Title, Spares string
	Rows          []memberRow
	Ask           *question
	Why           string
}

type memberRow struct {
	ID, Role, Health, Sign, Behind, Index, Address, Version, Up, Problem string

	Web          string
	This, Leader bool
}

// changeRow is a change of the leader.
type changeRow struct{ At, From, To, Without, Lost, Why string }

// lostAfter is how long after a failover lost executors are attributed to it, in milliseconds: a
// worker that did not find the new leader is given up within that time.
const lostAfter = 30_000

// lostWith returns how many executors were lost around each change of the leader that the events
// still tell of, by the time of the change.
func (v *view) lostWith(changes []history.Failover) map[int64]int {
	events := v.read.Events(history.EventFilter{
		Kinds: []history.Kind{history.LeaderChanged, history.ExecutorsEnded}})
	out := map[int64]int{}
	for _, f := range changes {
		if !slices.ContainsFunc(events, func(e history.Event) bool {
			return e.Kind == history.LeaderChanged && e.At == f.Ready
		}) {
			continue
		}
		out[f.Ready] = 0
		for _, e := range events {
			if e.Kind == history.ExecutorsEnded && e.State == fsm.ExecutorLost.String() &&
				e.At >= f.Ready-f.DurationUS/1000 && e.At <= f.Ready+lostAfter {
				out[f.Ready] += e.Executors
			}
		}
	}
	return out
}

// leaderChanges returns the last changes of the leader, newest first.
func (v *view) leaderChanges() (rows []changeRow) {
	changes := v.state.History().Failovers()
	lost := v.lostWith(changes)
	for _, f := range slices.Backward(changes) {
		r := changeRow{At: layout.Clock(f.Ready, v.Now), From: f.From, To: f.To}
		if f.DurationUS > 0 {
			r.Without = layout.Lasted(f.DurationUS / 1000)
			f.DurationUS = 0 // it has a column of its own
		}
		if n, known := lost[f.Ready]; known {
			r.Lost = layout.Count(n)
		}
		r.Why = sentence(f.Text())
		rows = append(rows, r)
	}
	return rows
}

func masters(v *view) page {
	m := mastersPage{}
	voters, spares := 0, []string{}
	for _, info := range v.Cluster.Masters {
		r := v.memberRow(info)
		m.Rows = append(m.Rows, r)
		switch {
		case info.Voter:
			voters++
		case info.Member:
			spares = append(spares, info.ID)
		}
	}
	h := v.head()
	m.Title = h.Quorum
	if h.Leader == "" {
		m.Title = "No leader"
	}
	if len(spares) > 0 {
		m.Spares = "Non-voters: " + strings.Join(spares, ", ") + ". A non-voter is promoted when a voter fails."
	}
	var asks []*question
	if voters > 1 {
		asks, m.Why = v.asks(v.handOver())
		if asks != nil {
			m.Ask = asks[0]
		}
	}
	return page{Title: "Masters of " + v.server.name(), Nav: "masters/", Parts: append([]part{
		{"masters", "masters", m}, {"changes", "changes", v.leaderChanges()},
		{"state", "cluster-facts", v.clusterFacts()},
	}, dialogs(asks)...)}
}

func (v *view) memberRow(m views.MasterInfo) memberRow {
	r := memberRow{ID: m.ID, This: m.ID == v.server.cfg.MasterID, Leader: m.Leader, Version: m.Version,
		Problem: sentence(m.Problem), Role: "follower", Health: "healthy", Sign: "run", Address: m.RPC}
	if u, err := url.Parse(m.Web); err == nil && u.Host != "" {
		r.Address = u.Hostname()
		if v.direct {
			r.Web = m.Web + "/"
		}
	}
	switch {
	case m.Leader:
		r.Role = "leader"
	case !m.Member:
		r.Role = "not a member"
	case !m.Voter:
		r.Role = "non-voter"
	}
	switch {
	case !m.Alive && !r.This:
		r.Health, r.Sign = "unreachable", "fail"
	case v.Cluster.Leader != "" && !m.Healthy && m.Member:
		r.Health, r.Sign = "unhealthy", "doubt"
	case !m.Member:
		r.Health, r.Sign = "joining", "wait"
	}
	if !m.Leader && m.Member && v.Cluster.Leader != "" && m.Alive {
		r.Behind = layout.Count(m.Lag)
	}
	if m.Index > 0 {
		r.Index = layout.Count(m.Index)
	}
	if m.Started > 0 && m.Alive {
		r.Up = layout.Since(m.Started, v.Now)
	}
	return r
}

// milliseconds writes a time with two digits at least: 1.9 ms, 42 ms.
func milliseconds(us int64) string {
	if us < 10_000 {
		return fmt.Sprintf("%.1f ms", float64(us)/1000)
	}
	return layout.Count(int(us/1000)) + " ms"
}

func (v *view) clusterFacts() []fact {
	facts := []fact{{Name: "Cluster ID", Text: v.Cluster.ClusterID, Class: "id"},
		{Name: "Applied log index", Text: layout.Count(v.state.Index())},
		{Name: "State format", Text: layout.Count(v.Cluster.Format)}}
	for _, m := range v.Cluster.Masters {
		if m.ID == v.server.cfg.MasterID && m.REST != "" {
			facts = append(facts, fact{Name: "REST submission URL", Class: "id",
				Text: v.server.cfg.Settings.UI.TLS.Scheme() + "://" + m.REST})
		}
	}
	saved := fact{Name: "Last backup", Text: "none; run clusterctl snapshot save FILE"}
	if c := access.CallerOf(v.ctx); c != nil && c.Authenticated() { // disaster recovery needs the cluster's keys
		saved.Text = "none; run clusterctl snapshot save --keys FILE"
	}
	last := history.AuditFilter{Actions: []string{fsm.ActionSaveSnapshot}, Limit: 1}
	for _, e := range v.state.History().Audit(last) {
		saved.Text, saved.Time = layout.Clock(e.Origin.At, v.Now)+" "+asked(&e.Origin), e.Origin.At
	}
	facts = append(facts, saved)
	if c := v.Cluster; c.CommitMedianUS > 0 {
		facts = append(facts, fact{Name: "Commit latency", Text: "median " +
			milliseconds(c.CommitMedianUS) + ", p99 " + milliseconds(c.CommitP99US)})
	}
	var removed []string
	for _, e := range v.read.Events(history.EventFilter{Kinds: []history.Kind{history.MasterRemoved}}) {
		if v.state.MasterRemoved(e.Master) {
			removed = append(removed, e.Master+" at "+layout.Clock(e.At, v.Now))
		}
	}
	if removed != nil {
		facts = append(facts, fact{Name: "Removed masters", Text: strings.Join(removed, ", ")})
	}
	if v.Cluster.Problem != "" {
		facts = append(facts, fact{Name: "Problem", Text: sentence(v.Cluster.Problem)})
	}
	return facts
}

package raftnode

import (
	"time"

	"github.com/hashicorp/raft"
)

// raft tells the followers a new commit index only with its next append, so Profile.Commit must be short for their
// reads to be fast. But raft then sends an empty append at that interval even if nothing has changed, which is most
// of the work of an idle cluster. The transport responds to such a repetition itself.
//
// That response confirms no read, because it is not recorded in confirmations. It does renew raft's leader lease, so
// it is given only while the follower responds to heartbeats.

// repeatIdleEvery is how often an unchanged append is sent nevertheless. A follower that has restarted within one
// heartbeat learns the commit index from it, or rejects it if it has lost its log.
const repeatIdleEvery = 500 * time.Millisecond

// idleAppend is an append without entries that a follower has accepted.
type idleAppend struct {
	previous, commit uint64 // log indexes
	accepted         time.Time
	response         raft.AppendEntriesResponse
}

// noteIdle records the outcome of an append or a heartbeat for repeatsIdle.
func (f *follower) noteIdle(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse, err error) {
	now := time.Now()
	switch {
	case err != nil || !resp.Success:
		f.idle = idleAppend{}
		return
	case isHeartbeat(args):
		if resp.LastLog != f.idle.response.LastLog {
			f.idle = idleAppend{}
		}
	case len(args.Entries) > 0:
		f.idle = idleAppend{}
	default:
		f.idle = idleAppend{previous: args.PrevLogEntry, commit: args.LeaderCommitIndex, accepted: now, response: *resp}
	}
	f.responded = now
}

// repeatsIdle reports whether an append would tell a responsive follower nothing new. If so, it fills in the response.
func (t *transport) repeatsIdle(
	id raft.ServerID, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse,
) bool {
	n := t.node.Load()
	if n == nil || isHeartbeat(args) || len(args.Entries) > 0 || t.stalled() || t.resigned.covers(args.Term) {
		return false
	}
	f := t.followers.get(id, args.Term)
	longestHeartbeatPause := n.cfg.Profile.Heartbeat / 5 // as raft has it
	isResponsive := time.Since(f.responded) < longestHeartbeatPause
	isUnchanged := args.PrevLogEntry == f.idle.previous && args.LeaderCommitIndex == f.idle.commit
	if !isResponsive || !isUnchanged || time.Since(f.idle.accepted) >= repeatIdleEvery {
		return false
	}
	*resp = f.idle.response
	return true
}

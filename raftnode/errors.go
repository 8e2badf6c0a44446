package raftnode

import (
	"errors"
	"fmt"

	"github.com/firesteel/firesteel/raftnode/storage"
)

// Errors that callers decide by. All are matched with errors.Is.
var (
	// ErrNoLeader means that a proposal or read was held for Config.Hold and no leader has accepted
	// it. A command may have been committed nevertheless: repeat it with the same request id.
	ErrNoLeader = errors.New("no leader")
	// ErrNotLeader means that this node does not lead. The error is a *NotLeaderError, which may
	// name the leader.
	ErrNotLeader = errors.New("not the leader")
	// ErrUnavailable means that the leader could not be reached, or could not answer now. Forwarders
	// wrap it around transport failures; the node then tries again.
	ErrUnavailable = errors.New("leader unavailable")
	// ErrOverloaded means that the queue of commands waiting for the log is full. Nothing was
	// proposed.
	ErrOverloaded = errors.New("too many commands are waiting for the log")
	// ErrCommandTooLarge means that a command exceeds MaxCommandBytes.
	ErrCommandTooLarge = errors.New("command too large")
	// ErrClosed means that the node is closed or closing.
	ErrClosed = errors.New("raft node is closed")
	// ErrForeignDataDir means that the data directory belongs to another node or another cluster.
	ErrForeignDataDir = errors.New("data directory belongs to another node or cluster")
	// ErrOldRelease means that the data directory is in use by a newer release.
	ErrOldRelease = storage.ErrOldRelease
	// ErrDataDirInUse means that another process holds the data directory.
	ErrDataDirInUse = storage.ErrInUse
	// ErrDataDir means that the data directory cannot be used (not a directory, not writable).
	ErrDataDir = storage.ErrDataDir
	// ErrAddressInUse means that the Raft port is taken.
	ErrAddressInUse = errors.New("raft address is in use")
	// ErrBadEntry means that a log entry cannot be decoded.
	ErrBadEntry = errors.New("log entry cannot be decoded")
	// ErrAlreadyBootstrapped means that this node already has a log, a term or a snapshot.
	ErrAlreadyBootstrapped = errors.New("node already belongs to a cluster")
	// ErrStalled means that a write to the local disk has been in flight for longer than StallLimit.
	ErrStalled = storage.ErrStalled
	// ErrNoSpace means that the leader's disk is full, and that no other master has space either.
	// Nothing was proposed; the command may be proposed again when there is space.
	ErrNoSpace = storage.ErrNoSpace
	// ErrCorrupt means that the data directory does not hold what was written to it.
	ErrCorrupt = storage.ErrCorrupt
	// ErrUnsafe means that a change of the members could cost the quorum.
	ErrUnsafe = errors.New("the quorum could be lost")
	// ErrRaftEnded means that raft has stopped although the node was not closed. The process must
	// end, or it would look alive.
	ErrRaftEnded = errors.New("raft has stopped")
)

// NotLeaderError is ErrNotLeader with what this node knows about the leader.
type NotLeaderError struct {
	LeaderID   string // empty when no leader is known
	LeaderAddr string // Raft address of the leader
}

// Error implements error.
func (e *NotLeaderError) Error() string {
	if e.LeaderID == "" {
		return "not the leader, and no leader is known"
	}
	return fmt.Sprintf("not the leader; the leader is %s at %s", e.LeaderID, e.LeaderAddr)
}

// Is makes errors.Is(err, ErrNotLeader) true.
func (e *NotLeaderError) Is(target error) bool { return target == ErrNotLeader }

// retryable reports whether the same bytes may be proposed again: the command was not accepted, or
// its outcome is unknown and the machine deduplicates it.
func retryable(err error) bool {
	for _, again := range []error{ErrNotLeader, ErrUnavailable, ErrStalled, ErrOverloaded, ErrNoSpace} {
		if errors.Is(err, again) {
			return true
		}
	}
	return false
}

package progress

import "fmt"

// Cause is the part of a master that makes no progress. Its values are metric labels, and are sent
// to other masters.
type Cause string

// The causes of a Fault.
const (
	Disk        Cause = "disk"
	Clock       Cause = "clock"
	Commit      Cause = "commit"
	Apply       Cause = "apply"
	Dispatch    Cause = "dispatch"
	Schedule    Cause = "schedule"
	Term        Cause = "term"
	Descriptors Cause = "descriptors"
	Workers     Cause = "workers"
	Sessions    Cause = "sessions"
	Inbound     Cause = "inbound"
	MTU         Cause = "mtu"
)

// Causes returns all causes.
func Causes() []Cause {
	return []Cause{Disk, Clock, Commit, Apply, Dispatch, Schedule, Term, Descriptors, Workers, Sessions, Inbound, MTU}
}

// needsTransfer reports whether the Checker replaces a leader with this fault. A leader that cannot
// write or replicate cannot transfer either, so raftnode silences it. A wrong clock ends the term.
func (c Cause) needsTransfer() bool { return c != Disk && c != Commit && c != Clock }

// Fault is why a master fails the check.
type Fault struct {
	Cause  Cause
	Detail string
}

func (f *Fault) Error() string { return f.Detail }

const hangAdvice = "collect a bundle with clusterctl debug, then restart that master"

// details has the texts of the faults that the Checker detects itself. %s is the master's ID.
var details = map[Cause]string{
	Disk:        "disk is stalled on master %s: check the disk of its data directory",
	Commit:      "commits are stalled on master %s: check the disks of the other masters, and the network",
	Apply:       "state machine is stalled on master %s: " + hangAdvice,
	Dispatch:    "event dispatch is stalled on master %s: " + hangAdvice,
	Schedule:    "scheduler is stalled on master %s: " + hangAdvice,
	Term:        "start or end of a leader term is stalled on master %s: " + hangAdvice,
	Descriptors: "out of file descriptors on master %s: raise its limit (LimitNOFILE)",
	Workers:     "workers are unreachable from master %s, but not from other masters: check its network",
	Sessions:    "workers cannot connect to master %s, although it reaches them: check its firewall",
	Inbound:     "other masters cannot connect to master %s, although it reaches them: check its firewall",
	MTU:         "large packets between master %s and the other masters are dropped: check the MTU of its network",
}

func (c *Checker) newFault(cause Cause) *Fault {
	return &Fault{Cause: cause, Detail: fmt.Sprintf(details[cause], c.deps.Node.ID())}
}

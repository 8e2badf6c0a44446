package overview

import (
	"cmp"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
)

// Quorum describes how many voters may fail.
func (s *Status) Quorum() string {
	switch {
	case s.Voters == 0:
		return "master health is not known yet"
	case s.FailureTolerance == 0 && s.FilesLimitTolerance():
		return "NO voter may fail: stored files have too few copies" + s.unhealthy()
	case s.FailureTolerance == 0:
		return "NO voter may fail without losing the quorum" + s.unhealthy()
	}
	voting := int32(0)
	for _, m := range s.Masters {
		if m.Voter {
			voting++
		}
	}
	text := fmt.Sprintf("%d of %d voters may fail", s.FailureTolerance, voting)
	if voting != s.Voters { // masters are missing, or the leader is about to change it
		text += fmt.Sprintf("; the target is %d voters", s.Voters)
	}
	return text + s.unhealthy()
}

func (s *Status) unhealthy() string {
	if s.Healthy {
		return ""
	}
	return "; some masters are unhealthy"
}

func (m Master) role() string {
	switch {
	case m.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	case m.Member:
		return "non-voter"
	}
	return "non-member"
}

func (m Master) health() string {
	switch {
	case m.Healthy:
		return "healthy"
	case m.Alive:
		return "alive"
	}
	return "unreachable"
}

// TooFewMasters warns if fewer masters are left than are to vote.
func TooFewMasters(s *Status, removed string) string {
	left := 0
	for _, m := range s.Masters {
		if m.Member && m.ID != removed {
			left++
		}
	}
	if left == 0 || left >= int(s.Voters) {
		return ""
	}
	return fmt.Sprintf(" WARNING: the target is %d voters, but only %d remain, of which %d may fail: start another "+
		"master with --join, or lower the target with clusterctl masters voters.", s.Voters, left, (left-1)/2)
}

// UnfinishedUpgrade returns an error that names the members that hold the cluster at an older state
// format than another member or this clusterctl (own) supports. It returns nil if there is no newer
// format. Leaders of all versions report success in both cases, so the client tells them apart.
func UnfinishedUpgrade(masters []Master, inForce, own int32) error {
	target := own
	for _, m := range masters {
		if m.Member {
			target = max(target, m.Format)
		}
	}
	if target <= inForce {
		return nil
	}
	var behind []string
	for _, m := range masters {
		if m.Member && m.Format < target {
			behind = append(behind, fmt.Sprintf("%s (%s)", m.ID, cmp.Or(m.Version, "version unknown")))
		}
	}
	if len(behind) == 0 {
		return exit.Errorf(exit.Failed, "upgrade not finished: a master changed its version meanwhile; "+
			"run this command again")
	}
	return exit.Errorf(exit.Failed, "upgrade not finished: these masters still need the new version: %s. "+
		"The cluster uses "+
		"state format %d; install a clusterd that supports format %d on them, restart them one at a time, and run "+
		"this command again", strings.Join(behind, ", "), inForce, target)
}

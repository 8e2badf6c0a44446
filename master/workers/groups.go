package workers

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/storage"
)

// ownerGroups returns the groups whose files the work of a managed user can use: those that the user had at
// its submission, and still has. So no executor has a group that its driver lacks.
func (c *goWorkerConn) ownerGroups(owner string, admitted fsm.Admission) []string {
	if owner == "" || admitted.Principal != owner {
		return nil
	}
	u, ok := c.state().User(owner)
	if !ok {
		return nil
	}
	submitted := slices.Sorted(slices.Values(admitted.Groups))
	return slices.DeleteFunc(slices.Clone(u.Groups()), func(group string) bool {
		_, found := slices.BinarySearch(submitted, group)
		return !found
	})
}

// severalHosts reports whether work that has groups can run on more than one host.
func (c *goWorkerConn) severalHosts(groups []string) bool {
	return len(groups) > 0 && severalHosts(c.state())
}

// severalHosts reports whether work can run on more than one host, now or when a pool grows.
func severalHosts(s *fsm.State) bool {
	for _, p := range s.Pools() {
		if !p.Retired && p.Spec.Max > 0 {
			return true
		}
	}
	return workersOnSeveralHosts(s)
}

func workersOnSeveralHosts(s *fsm.State) bool {
	var hosts storage.Hosts
	for w := range s.Workers() {
		if w.State != fsm.WorkerDead {
			hosts.Add(w.Host, w.Hostname)
		}
		if hosts.Count() > 1 {
			return true
		}
	}
	return false
}

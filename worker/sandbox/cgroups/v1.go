package cgroups

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/lib/cgroup"
)

// ownV1 returns the group of this process in the mounted hierarchies of cgroup v1.
func ownV1() (g group) {
	for _, c := range controllers {
		path := cgroup.OwnV1(string(c))
		if i := slices.IndexFunc(g.dirs, func(d dir) bool { return d.path == path }); i >= 0 {
			g.dirs[i].controllers = append(g.dirs[i].controllers, c)
		} else if isOwn(path) {
			g.dirs = append(g.dirs, dir{path, []Controller{c}})
		}
	}
	return g
}

// isOwn reports whether this process is in the group of a directory. A container may see other groups than
// those that /proc names.
func isOwn(dir string) bool {
	if dir == "" {
		return false
	}
	pids, _ := members(dir)
	return slices.Contains(pids, os.Getpid())
}

// claimV1 returns the hierarchies of the worker's own group that have a wanted controller, and to which a
// thread can return after it has started a process in another group.
func claimV1(own group, wanted []Controller, problems map[Controller]error) (g group) {
	for _, c := range wanted {
		if own.file(c, "") == "" {
			problems[c] = fmt.Errorf("the %s cgroup controller is not mounted", c)
		}
	}
	for _, d := range own.dirs {
		if !slices.ContainsFunc(d.controllers, func(c Controller) bool { return slices.Contains(wanted, c) }) {
			continue
		}
		if err := write(filepath.Join(d.path, "tasks"), 0); err != nil { // moves the thread to where it is
			d.fail(problems, fmt.Errorf("%w: %s", errNotDelegated, reason(err)))
		} else {
			g.dirs = append(g.dirs, d)
		}
	}
	return g
}

// taskFiles returns the files by which a thread enters a group of cgroup v1.
func (g group) taskFiles() (files []string) {
	for _, d := range g.dirs {
		files = append(files, filepath.Join(d.path, "tasks"))
	}
	return files
}

package procstat

import "iter"

// Trees yields each process that descends from a session leader, with the index of that leader. Descendants
// are the processes of its session, where PySpark's are, and the children of all of these.
func Trees(all []Stat, leaders []int) iter.Seq2[int, Stat] {
	return func(yield func(int, Stat) bool) {
		bySession := make(map[int]int, len(leaders))
		for i, pid := range leaders {
			bySession[pid] = i
		}
		parents := make(map[int]*Stat, len(all))
		for i := range all {
			parents[all[i].PID] = &all[i]
		}
		for _, s := range all {
			leader, found := -1, false
			// Up to the leader, or to a process without a parent. Two reads of /proc can make a circle.
			for at, steps := &s, 0; at != nil && !found && steps < len(all); at, steps = parents[at.Parent], steps+1 {
				leader, found = bySession[at.Session]
			}
			if found && !yield(leader, s) {
				return
			}
		}
	}
}

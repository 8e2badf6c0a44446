package storedfiles

import (
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Holding is how much of a file a master has.
type Holding = clusterpb.FileHolding

// The values of Holding.
const (
	Unknown  = clusterpb.FileHolding_FILE_HOLDING_UNSPECIFIED
	Absent   = clusterpb.FileHolding_FILE_HOLDING_ABSENT
	Partial  = clusterpb.FileHolding_FILE_HOLDING_PARTIAL
	Complete = clusterpb.FileHolding_FILE_HOLDING_COMPLETE
	Removed  = clusterpb.FileHolding_FILE_HOLDING_REMOVED
)

// Copy is what one master has of a file.
type Copy struct {
	Holding Holding
	// Error is why the master fails to copy the rest, or empty.
	Error string
}

// Inventory is what one master has reported. It is nil for a master that has not responded.
type Inventory map[Key]Copy

// Census has the inventories of all members of the quorum. Only a complete copy on a master that
// has responded counts as a copy. Non-voters count too, because they serve their files.
type Census struct {
	Needs       []Need
	Members     []Member
	Inventories map[string]Inventory // by master ID
	// Late are the members that have not responded in time, but did so recently. Their inventories are
	// older, and may be incomplete.
	Late []string
}

// Member is a master in the Raft configuration.
type Member struct {
	ID    string
	Voter bool
}

// Holding returns how much of a file a master has.
func (c Census) Holding(master string, key Key) Holding { return c.Inventories[master][key].Holding }

// mastersWith returns the members that have a holding of a file.
func (c Census) mastersWith(holding Holding, key Key) (ids []string) {
	for _, m := range c.Members {
		if c.Holding(m.ID, key) == holding {
			ids = append(ids, m.ID)
		}
	}
	return ids
}

// HasCopy reports whether any master is known to have a complete copy of a file.
func (c Census) HasCopy(key Key) bool { return len(c.mastersWith(Complete, key)) > 0 }

// HasWantedCopies reports whether enough masters are known to have a complete copy of a file.
func (c Census) HasWantedCopies(key Key) bool {
	return len(c.mastersWith(Complete, key)) >= c.WantedCopies()
}

// mayHaveWantedCopies reports whether a file has the wanted copies, unless a late member turns out to lack it.
func (c Census) mayHaveWantedCopies(key Key) bool {
	copies := len(c.mastersWith(Complete, key))
	for _, id := range c.Late {
		if c.Holding(id, key) == Unknown {
			copies++
		}
	}
	return copies >= c.WantedCopies()
}

// IsRemoved reports whether any master knows that a user has removed a job's files.
func (c Census) IsRemoved(key Key) bool { return len(c.mastersWith(Removed, key)) > 0 }

// Retained returns Needs without the completed jobs whose files were removed.
func (c Census) Retained() []Need {
	return slices.DeleteFunc(slices.Clone(c.Needs), func(need Need) bool {
		if need.Completed == nil {
			return false
		}
		// A master that has joined after the removal does not know of it.
		isGone := len(c.mastersWith(Absent, need.Key)) == len(c.Members)
		return isGone || c.IsRemoved(need.Key)
	})
}

// MissingIn returns the files that are not complete in a place that is the only one, such as a
// backup.
func MissingIn(needs []Need, holding func(Need) Holding) []Need {
	const id = "only"
	inventory := Inventory{}
	for _, need := range needs {
		inventory[need.Key] = Copy{Holding: holding(need)}
	}
	c := Census{Needs: needs, Members: []Member{{ID: id}}, Inventories: map[string]Inventory{id: inventory}}
	return slices.DeleteFunc(c.Retained(), func(need Need) bool { return c.HasCopy(need.Key) })
}

// WantedCopies returns the number of copies that each file should have: a majority of the voters,
// so that it survives as many failures as the quorum does.
func (c Census) WantedCopies() int {
	voters := 0
	for _, m := range c.Members {
		if m.Voter {
			voters++
		}
	}
	return voters/2 + 1
}

// FailureTolerance returns how many masters can fail while every file keeps a copy. It is 0 if a
// file has none, and math.MaxInt32 if no file is needed.
func (c Census) FailureTolerance() int {
	tolerance := math.MaxInt32
	for _, need := range c.Retained() {
		tolerance = min(tolerance, len(c.mastersWith(Complete, need.Key))-1)
	}
	return max(tolerance, 0)
}

// Missing returns the files that a master is known to lack, and can copy from another one.
func (c Census) Missing(master string) []Need {
	return slices.DeleteFunc(c.Retained(), func(need Need) bool {
		holding := c.Holding(master, need.Key)
		return holding == Complete || holding == Unknown || !c.HasCopy(need.Key)
	})
}

// CopyProblem describes why a master fails to copy the files that it lacks, or returns "".
func (c Census) CopyProblem(master string) string {
	failed, cause := 0, ""
	for _, need := range c.Missing(master) {
		if reason := c.Inventories[master][need.Key].Error; reason != "" {
			failed, cause = failed+1, reason
		}
	}
	if failed == 0 {
		return ""
	}
	return fmt.Sprintf("cannot copy %s: %s", units.Plural(failed, "stored file"), cause)
}

// Shortage is work with files that have fewer than the wanted copies.
type Shortage struct {
	Work  Work
	Files int // how many
	// Holders have the file with the fewest copies. Unchecked have not responded, and may have it.
	Holders, Unchecked []string
}

// Shortages returns the work whose files have too few copies, with the fewest copies first.
func (c Census) Shortages() []Shortage {
	var shortages []Shortage
	index := map[Work]int{}
	for _, need := range c.Retained() {
		if c.mayHaveWantedCopies(need.Key) {
			continue
		}
		holders := c.mastersWith(Complete, need.Key)
		for _, work := range need.Work {
			if _, known := index[work]; !known {
				index[work] = len(shortages)
				shortages = append(shortages, Shortage{Work: work})
			}
			s := &shortages[index[work]]
			if s.Files == 0 || len(holders) < len(s.Holders) {
				s.Holders, s.Unchecked = holders, c.mastersWith(Unknown, need.Key)
			}
			s.Files++
		}
	}
	slices.SortStableFunc(shortages, func(a, b Shortage) int { return len(a.Holders) - len(b.Holders) })
	return shortages
}

// Problem summarizes the files with too few copies, or returns "". It names no work, so any user
// may see it.
func (c Census) Problem() string {
	var without, few int
	wanted := c.WantedCopies()
	for _, need := range c.Retained() {
		switch {
		case c.mayHaveWantedCopies(need.Key):
		case c.HasCopy(need.Key):
			few++
		default:
			without++
		}
	}
	var parts []string
	if without > 0 {
		parts = append(parts, units.Plural(without, "file")+" on no reachable master")
	}
	if few > 0 {
		parts = append(parts, fmt.Sprintf("%s on fewer than %d masters", units.Plural(few, "file"), wanted))
	}
	if len(parts) == 0 {
		return ""
	}
	return "too few copies of stored files: " + strings.Join(parts, ", and ")
}

// CheckWithout returns an error if files depend on a master that is about to leave.
//
// If it has a file, a majority of the remaining voters must have it too. If it does not respond,
// its copies are of no use now, so it only matters that none may be the last.
func (c Census) CheckWithout(leaving string) error {
	rest := c
	rest.Members = slices.DeleteFunc(slices.Clone(c.Members), func(m Member) bool { return m.ID == leaving })
	var last, few []Need
	for _, need := range c.Retained() {
		holding := c.Holding(leaving, need.Key)
		switch copies := len(rest.mastersWith(Complete, need.Key)); {
		case copies == 0 && holding != Absent:
			last = append(last, need)
		case copies < rest.WantedCopies() && holding == Complete:
			few = append(few, need)
		}
	}
	var text string
	switch {
	case len(last) > 0:
		text = fmt.Sprintf("stored files would be lost: without %s, no master is known to have %s", leaving,
			Describe(last))
	case len(few) > 0:
		text = fmt.Sprintf("too few copies of stored files: without %s, fewer than %d masters have %s", leaving,
			rest.WantedCopies(), Describe(few))
	default:
		return nil
	}
	for _, m := range rest.Members {
		if problem := c.CopyProblem(m.ID); problem != "" {
			text += "; " + m.ID + " " + problem
		}
	}
	return errors.New(text)
}

// namedWork is how many names Describe lists.
const namedWork = 5

// Describe returns a text such as "2 files of schedule ana/nightly, driver d-1".
func Describe(needs []Need) string {
	names := WorkOf(needs)
	if more := len(names) - namedWork; more > 0 {
		names = append(names[:namedWork], fmt.Sprintf("and %d more", more))
	}
	return units.Plural(len(needs), "file") + " of " + strings.Join(names, ", ")
}

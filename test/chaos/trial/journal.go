package trial

import (
	"fmt"
	"os"
	"strings"
	"time"
)

// entry is a line of a journal: "EVENT PART MILLISECONDS PLACE".
type entry struct {
	event string // start, round or done
	part  int    // the number of a task in an array; otherwise 1
	at    time.Time
	place string // identifies the process that did the work, as HOST/...
}

// journal is what all executions of a job have recorded, in order.
type journal []entry

func readJournal(path string) (j journal, err error) {
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, err
	}
	for line := range strings.Lines(string(text)) {
		if !strings.HasSuffix(line, "\n") {
			break // it is being written
		}
		var e entry
		var ms int64
		if _, err := fmt.Sscan(line, &e.event, &e.part, &ms, &e.place); err != nil {
			return nil, fmt.Errorf("invalid line %q in %s: %w", line, path, err)
		}
		e.at = time.UnixMilli(ms)
		j = append(j, e)
	}
	return j, nil
}

// split returns the entries of an event and a part up to a time, and those after it.
func (j journal) split(event string, part int, at time.Time) (before, after journal) {
	for _, e := range j {
		switch {
		case e.event != event || e.part != part:
		case e.at.After(at):
			after = append(after, e)
		default:
			before = append(before, e)
		}
	}
	return before, after
}

// count returns how often an event has happened after a time, for the part in which it is rarest.
func (j journal) count(event string, parts int, since time.Time) int {
	least := len(j)
	for part := 1; part <= parts; part++ {
		_, after := j.split(event, part, since)
		least = min(least, len(after))
	}
	return least
}

// host returns the host of the latest entry of an event, or "".
func (j journal) host(event string) string {
	_, all := j.split(event, 1, time.Time{})
	if len(all) == 0 {
		return ""
	}
	host, _, _ := strings.Cut(all[len(all)-1].place, "/")
	return host
}

// activity is what a job has done in a period.
type activity struct {
	restarts     int           // of the part that had the most
	replacements int           // of executors
	longestGap   time.Duration // between two rounds
}

// since returns the activity from the last round before a time.
func (j journal) since(at time.Time, parts int) (a activity) {
	for part := 1; part <= parts; part++ {
		_, starts := j.split("start", part, at)
		a.restarts = max(a.restarts, len(starts))
		before, after := j.split("round", part, at)
		rounds, seen := append(before[max(0, len(before)-1):], after...), map[string]bool{}
		for i, r := range rounds {
			if i > 0 {
				a.longestGap = max(a.longestGap, r.at.Sub(rounds[i-1].at))
			}
			seen[r.place] = true
		}
		a.replacements += max(0, len(seen)-1)
	}
	return a
}

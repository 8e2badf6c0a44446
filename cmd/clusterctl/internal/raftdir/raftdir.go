// Package raftdir describes the Raft data in the data directory of a stopped master.
package raftdir

import (
	"cmp"
	"context"
	"fmt"
	"math"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/raftnode"
)

type Info struct {
	Master       string             `json:"master"`
	ClusterID    string             `json:"clusterId"`
	Format       int                `json:"format"` // of the state; 0: not known
	Term         uint64             `json:"term"`
	VotedFor     string             `json:"votedFor"`
	VotedTerm    uint64             `json:"votedTerm"`
	FirstIndex   uint64             `json:"firstIndex"`
	LastIndex    uint64             `json:"lastIndex"`
	Snapshots    []raftSnapshotJSON `json:"snapshots"`
	Members      []raftMemberJSON   `json:"members"`
	MembersIndex uint64             `json:"membersIndex"`
	Notes        []string           `json:"notes"` // what is wrong with the directory
}

type raftSnapshotJSON struct {
	ID      string `json:"id"`
	Index   uint64 `json:"index"`
	Term    uint64 `json:"term"`
	Problem string `json:"problem"`
}

type raftMemberJSON struct {
	ID      string `json:"id"`
	Address string `json:"address"`
	Voter   bool   `json:"voter"`
}

func (r *Info) Table(t *output.Table) {
	t.Line("Master     %s of cluster %s", r.Master, output.Cell(r.ClusterID))
	t.Line("Term       %d; voted for %s in term %d", r.Term, output.Cell(r.VotedFor), r.VotedTerm)
	t.Line("Log        %d to %d", r.FirstIndex, r.LastIndex)
	for _, note := range r.Notes {
		t.Line("Note       %s", note)
	}
	t.Line("")
	var rows [][]string
	for _, m := range r.Members {
		role := "non-voter"
		if m.Voter {
			role = "voter"
		}
		rows = append(rows, []string{m.ID, role, m.Address})
	}
	t.Rows([]string{"MEMBER", "ROLE", "ADDRESS"}, rows)
	if len(r.Snapshots) == 0 {
		return
	}
	t.Line("")
	rows = nil
	for _, s := range r.Snapshots {
		rows = append(rows, []string{s.ID, strconv.FormatUint(s.Index, 10), strconv.FormatUint(s.Term, 10),
			cmp.Or(s.Problem, "readable")})
	}
	t.Rows([]string{"SNAPSHOT", "INDEX", "TERM", "CONDITION"}, rows)
}

type Log struct {
	FirstIndex uint64          `json:"firstIndex"` // of the whole log
	LastIndex  uint64          `json:"lastIndex"`
	Entries    []raftEntryJSON `json:"entries"`
	Notes      []string        `json:"notes"` // what is wrong with the directory
}

type raftEntryJSON struct {
	Index    uint64            `json:"index"`
	Term     uint64            `json:"term"`
	Type     string            `json:"type"` // command, configuration, noop, barrier
	Appended view.Time         `json:"appended"`
	Bytes    int               `json:"bytes"`
	Commands []raftCommandJSON `json:"commands"`
	Problem  string            `json:"problem"`
}

type raftCommandJSON struct {
	Name    string `json:"name"`
	Details string `json:"details"`
	Request string `json:"requestId"`
	Problem string `json:"problem"`
}

func raftEntryOf(e *raftnode.DirEntry) raftEntryJSON {
	out := raftEntryJSON{Index: e.Index, Term: e.Term, Type: e.Type, Bytes: e.Size, Commands: []raftCommandJSON{},
		Problem: e.Problem}
	if !e.Appended.IsZero() {
		out.Appended = view.Time(e.Appended.UnixMilli())
	}
	for _, b := range e.Commands {
		info, err := fsm.DescribeCommand(b)
		cmd := raftCommandJSON{Name: info.Name, Details: info.Details, Request: info.RequestID}
		if err != nil {
			cmd.Problem = output.ErrorText(err)
		}
		out.Commands = append(out.Commands, cmd)
	}
	return out
}

func (r *Log) Table(t *output.Table) {
	var rows [][]string
	for _, e := range r.Entries {
		at := ""
		if e.Appended != 0 {
			at = time.UnixMilli(int64(e.Appended)).Format(time.DateTime)
		}
		row := []string{strconv.FormatUint(e.Index, 10), strconv.FormatUint(e.Term, 10), at,
			cmp.Or(e.Type, "unreadable"), e.Problem}
		if len(e.Commands) == 0 {
			rows = append(rows, row)
		}
		for i, cmd := range e.Commands { // those of one entry stand below one another
			if i > 0 {
				row = []string{row[0], row[1], at, "", ""}
			}
			row[3], row[4] = cmp.Or(cmd.Name, "unknown"), cmp.Or(cmd.Problem, cmd.Details)
			rows = append(rows, row)
		}
	}
	t.Rows([]string{"INDEX", "TERM", "APPENDED", "TYPE", "DETAILS"}, rows)
	t.Line("%s", fmt.Sprintf("The log has entries %d to %d.", r.FirstIndex, r.LastIndex))
	for _, note := range r.Notes {
		t.Line("Note: %s.", note)
	}
}

// Inspect summarizes a data directory.
func Inspect(dir string) (*Info, error) {
	d, err := raftnode.InspectDir(dir)
	if err != nil {
		return nil, err
	}
	out := &Info{Master: d.NodeID, ClusterID: d.ClusterID, Format: d.Format, Term: d.Term, VotedFor: d.VotedFor,
		VotedTerm: d.VotedTerm, FirstIndex: d.FirstIndex, LastIndex: d.LastIndex, MembersIndex: d.MembersIndex,
		Snapshots: []raftSnapshotJSON{}, Members: []raftMemberJSON{}, Notes: notesOf(d)}
	for _, s := range d.Snapshots {
		out.Snapshots = append(out.Snapshots, raftSnapshotJSON{s.ID, s.Index, s.Term, s.Problem})
	}
	for _, m := range d.Members {
		out.Members = append(out.Members, raftMemberJSON{m.ID, m.Address, m.Voter})
	}
	return out, nil
}

// notesOf describes what is wrong with a data directory.
func notesOf(d *raftnode.DirInfo) []string {
	notes := []string{}
	for _, note := range []struct {
		holds bool
		text  string
	}{
		{d.Damaged, "the log file is corrupt: entries may be missing"},
		{d.Joining, "the master was still catching up: the other masters have newer entries"},
		{d.Discard, "its state diverged from the other masters, and is discarded at the next start"},
	} {
		if note.holds {
			notes = append(notes, note.text)
		}
	}
	return notes
}

// ReadLog returns count entries from an index, or the newest if that is nil.
func ReadLog(ctx context.Context, dir string, first *uint64, count uint64) (*Log, error) {
	d, err := raftnode.InspectDir(dir)
	if err != nil {
		return nil, err
	}
	from := max(d.LastIndex, count) - count + 1
	if first != nil {
		from = *first
	}
	last := from + count - 1
	if last < from {
		last = math.MaxUint64
	}
	out := &Log{FirstIndex: d.FirstIndex, LastIndex: d.LastIndex, Entries: []raftEntryJSON{}, Notes: notesOf(d)}
	if err := raftnode.ReadDirLog(ctx, dir, from, last, func(e *raftnode.DirEntry) error {
		out.Entries = append(out.Entries, raftEntryOf(e))
		return nil
	}); err != nil {
		return nil, err
	}
	return out, nil
}

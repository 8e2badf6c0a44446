package convert

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// ToProtoJournalPart returns a part of a job's journal as clients get it.
func ToProtoJournalPart(p fsm.JournalPart) *clusterpb.JournalPart {
	return &clusterpb.JournalPart{Writer: p.Writer, Entries: p.Entries, Results: p.Results}
}

// FromProtoJournalPart is the inverse of ToProtoJournalPart.
func FromProtoJournalPart(p *clusterpb.JournalPart) fsm.JournalPart {
	return fsm.JournalPart{Writer: p.GetWriter(), Entries: p.GetEntries(), Results: p.GetResults()}
}

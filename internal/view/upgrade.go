package view

import (
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// UpgradePlan is what clusterctl masters finish-upgrade would do.
type UpgradePlan struct {
	// Format is the effective state format, and NewestFormat the one to which the upgrade leads.
	Format       int32         `json:"format"`
	NewestFormat int32         `json:"newestFormat"`
	Items        []UpgradeItem `json:"items"`
}

// UpgradeItem is one line of an UpgradePlan.
type UpgradeItem struct {
	// Kind is refusal, pending, written, default, directory or unchecked.
	Kind    string `json:"kind"`
	Subject string `json:"subject"`
	Text    string `json:"text"`
	Remedy  string `json:"remedy"` // a command
}

// UpgradePlanOf converts a reply.
func UpgradePlanOf(reply *clusterpb.UpgradePlan) *UpgradePlan {
	out := &UpgradePlan{Format: reply.GetFormat(), NewestFormat: reply.GetNewestFormat(), Items: []UpgradeItem{}}
	for _, item := range reply.GetItems() {
		out.Items = append(out.Items, UpgradeItem{Kind: upgradeKind(item.GetKind()), Subject: item.GetSubject(),
			Text: item.GetText(), Remedy: item.GetRemedy()})
	}
	return out
}

func upgradeKind(kind clusterpb.UpgradeItem_Kind) string { return strings.ToLower(kind.String()) }

// OfKind returns the items of one kind.
func (p *UpgradePlan) OfKind(kind clusterpb.UpgradeItem_Kind) (items []UpgradeItem) {
	for _, item := range p.Items {
		if item.Kind == upgradeKind(kind) {
			items = append(items, item)
		}
	}
	return items
}

// UpgradeNote returns a text and its remedy as one line.
func UpgradeNote(text, remedy string) string { return text + " Run: " + remedy }

// UpgradeNotes returns a line for each change.
func UpgradeNotes(changes []fsm.UpgradeChange) (notes []string) {
	for _, change := range changes {
		notes = append(notes, UpgradeNote(change.Text, change.Remedy))
	}
	return notes
}

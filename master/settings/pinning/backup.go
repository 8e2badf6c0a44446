package pinning

import (
	"fmt"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/master/users"
)

// Target is the cluster into which a backup is restored.
type Target struct {
	Format int
	// kept has the subjects of the records that the cluster keeps as they are, whatever the backup has.
	kept map[string]bool
}

// TargetOf returns a running cluster. A new one has only its format.
func TargetOf(s *fsm.State) Target {
	t := Target{Format: s.Format(), kept: map[string]bool{}}
	for sc := range s.Schedules() {
		t.kept[scheduleSubject(sc.Key)] = true
	}
	for c := range s.Catalogs() {
		t.kept[catalogSubject(c.Name)] = true
	}
	return t
}

func (t Target) keeps(change fsm.UpgradeChange) bool { return t.kept[change.Subject] }

// Backup returns the state of a backup with the pins that it needs in a cluster, and the changes that will apply there.
func Backup(s *fsm.State, master *config.Master, into Target, at int64) (*fsm.State, []fsm.UpgradeChange) {
	if s.Format() >= fsm.NewestFormat() {
		return s, nil
	}
	hadCertificates := len(slices.Collect(s.Tokens())) > 0
	master = master.OfBackup(s.Settings().Values, hadCertificates)
	if s.Format() < fsm.SameDefaultsFormat {
		s = convertBackup(s, master, into, at)
	}
	c := Finish(s, master, into.Format, at)
	c.Changes = slices.DeleteFunc(c.Changes, into.keeps)
	// A restore cannot wait for the operator, so what an upgrade would refuse becomes a step after it.
	for _, refusal := range users.UpgradeRefusals(s, master.Auth, at) {
		c.Changes = append(c.Changes, fsm.UpgradeChange{Subject: refusal.GetSubject(), Text: refusal.GetText(),
			Remedy: refusal.GetRemedy(), OfDefault: true})
	}
	c.Changes = append(c.Changes, slices.DeleteFunc(DirectoryChoices(s), into.keeps)...)
	converted, _ := s.Conversion()
	changes := slices.Concat(converted, c.Changes)
	if into.Format <= s.Format() {
		return s.WithPins(c.Pins, at), changes
	}
	return s.Assume(c), changes
}

// convertBackup is Convert for a state that is about to be restored. The restore itself fails the waiting runs.
func convertBackup(s *fsm.State, master *config.Master, into Target, at int64) *fsm.State {
	origin := fsm.UpgradeChange{
		Subject: "backup",
		Text:    fmt.Sprintf("The backup has state format %d, and is converted. Take a new one.", s.Format()),
		Remedy:  "clusterctl snapshot save converted.snapshot",
	}
	p := planConversion(s.Assume(&fsm.RaiseFormat{To: formerFormat}), master, origin, at)
	var rest []fsm.Command
	for _, s := range p.steps {
		if !into.keeps(s.change) {
			rest = append(rest, &fsm.RecordReply{Attempt: *fsm.ConversionAttempt(s.change, at)})
		}
	}
	rest = append(rest, &fsm.RaiseFormat{To: fsm.SameDefaultsFormat})
	return p.after.Assume(rest...)
}

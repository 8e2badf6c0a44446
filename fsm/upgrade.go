package fsm

import (
	"bytes"
	"crypto/sha256"
	"maps"
	"slices"

	"github.com/firesteel/firesteel/fsm/history"
)

// UpgradeChange tells an operator of one effect of an upgrade. The leader writes its texts.
type UpgradeChange struct {
	Subject string `cbor:"1,keyasint"` // such as "schedule ana/etl"
	Text    string `cbor:"2,keyasint"` // whole sentences
	Remedy  string `cbor:"3,keyasint"` // a command that is safe to run as it is
	// OfDefault is set if it concerns work that no stored value can reach, such as a user's next submission.
	OfDefault bool `cbor:"4,keyasint,omitempty"`
}

// UpgradeRecord has the changes of the last upgrade. States share it, so it never changes.
type UpgradeRecord struct {
	Changes []UpgradeChange `cbor:"1,keyasint,omitempty"`
}

// Pins are the values that an upgrade writes into existing records, so that they keep their meaning.
type Pins struct {
	Schedules []SchedulePin `cbor:"1,keyasint,omitempty"`
	Catalogs  []CatalogPin  `cbor:"2,keyasint,omitempty"`
	// Settings are set in the stored settings.
	Settings map[string]string `cbor:"3,keyasint,omitempty"`
}

// CatalogPin sets properties of a team catalog.
type CatalogPin struct {
	Name       string            `cbor:"1,keyasint"`
	Properties map[string]string `cbor:"2,keyasint"`
}

// SchedulePin changes a schedule, even if its owner was removed.
type SchedulePin struct {
	Key ScheduleKey `cbor:"1,keyasint"`
	// Properties are set in its definition.
	Properties map[string]string `cbor:"2,keyasint,omitempty"`
	// Catalog is nil if the schedule keeps its catalog.
	Catalog *PinnedCatalog `cbor:"3,keyasint,omitempty"`
	Pause   bool           `cbor:"4,keyasint,omitempty"`
}

// PinnedCatalog replaces Schedule.Catalog, and the catalog of the schedule's admission.
type PinnedCatalog struct {
	Fixed    *FixedCatalog `cbor:"1,keyasint,omitempty"`
	Admitted string        `cbor:"2,keyasint,omitempty"`
}

// RefusalUpgradeOutdated is the reason code of a FinishUpgrade whose records have changed since it was planned.
const RefusalUpgradeOutdated = "upgrade-outdated"

// FinishUpgrade raises the format, writes the pins, and stores the list of changes, all at once. No work can therefore
// see the new defaults without its pins, and no failure can lose a part of the list. It has no effect if the format is
// not older than To, so it can be repeated.
type FinishUpgrade struct {
	To int `cbor:"1,keyasint"`
	// Basis is the UpgradeBasis of the state for which the pins were planned.
	Basis []byte `cbor:"2,keyasint"`
	Pins  Pins   `cbor:"3,keyasint"`
	// Changes are stored after those of a conversion.
	Changes []UpgradeChange `cbor:"4,keyasint,omitempty"`
	At      int64           `cbor:"5,keyasint"`
}

// UpgradeFinished is the result of FinishUpgrade.
type UpgradeFinished struct {
	Before int `cbor:"1,keyasint"` // the format that the command has found
}

func (c *FinishUpgrade) apply(t *txn) (any, *Refusal) {
	done := UpgradeFinished{Before: t.counters.Format}
	if c.To <= done.Before {
		return done, nil
	}
	if !bytes.Equal(t.upgradeBasis(), c.Basis) {
		return nil, &Refusal{CodeInvalid, RefusalUpgradeOutdated}
	}
	if refusal := t.checkPins(c.Pins); refusal != nil {
		return nil, refusal
	}
	t.note(history.Event{Kind: history.FormatRaised, At: c.At})
	t.raiseFormat(c.To)
	t.writePins(c.Pins, c.At)
	t.counters.Upgrade = &UpgradeRecord{Changes: slices.Concat(t.takeConversion(), c.Changes)}
	return done, nil
}

func (c *FinishUpgrade) action(result any) (action, subject string) {
	if done, accepted := result.(UpgradeFinished); !accepted || done.Before >= c.To {
		return "", ""
	}
	return (&RaiseFormat{To: c.To}).action(nil)
}

// UpgradeBasis returns a hash of the definitions that pins depend on. Runs and other work do not change it.
func (s *State) UpgradeBasis() []byte { return s.begin().upgradeBasis() }

func (t *txn) upgradeBasis() []byte {
	sum := sha256.New()
	for _, sc := range list(&t.schedules, nil) {
		sum.Write(marshal([]any{sc.Key, sc.Spec, sc.Catalog, sc.Admission.Catalog}))
	}
	for _, u := range list(&t.users, nil) {
		sum.Write(marshal([]any{u.Name, u.Number, u.Removed, u.DefaultCatalog}))
	}
	sum.Write(marshal([]any{list(&t.catalogs, nil), t.counters.siteSettings()}))
	return sum.Sum(nil)
}

// WithPins returns the state with pins, in its present format. It is for a backup that is about to be restored.
func (s *State) WithPins(pins Pins, at int64) *State {
	t := s.begin()
	t.writePins(pins, at)
	return t.commit()
}

// checkPins refuses pins that would make a record invalid, so that no listed change is missing.
func (t *txn) checkPins(pins Pins) *Refusal {
	for _, pin := range pins.Schedules {
		sc, exists := t.schedules.Get(pin.Key.bytes())
		if !exists || !pin.specOf(sc).valid() {
			return refuseSchedule(ScheduleInvalid)
		}
	}
	for _, pin := range pins.Catalogs {
		old, exists := t.catalogs.Get([]byte(pin.Name))
		if !exists || pin.putOf(old, 0).check(t) != nil {
			return &Refusal{CodeInvalid, CatalogInvalid}
		}
	}
	return nil
}

func (pin SchedulePin) specOf(sc *Schedule) *ScheduleSpec {
	spec := *sc.Spec
	spec.Properties = withProperties(spec.Properties, pin.Properties)
	return &spec
}

func (t *txn) writePins(pins Pins, at int64) {
	for _, pin := range pins.Schedules {
		t.pinSchedule(pin, at)
	}
	for _, pin := range pins.Catalogs {
		t.pinCatalog(pin, at)
	}
	if len(pins.Settings) > 0 {
		change := &ChangeSettings{IfRevision: t.counters.siteSettings().Revision, Set: pins.Settings}
		_, _ = change.apply(t) // it has the present revision
	}
}

func (t *txn) pinCatalog(pin CatalogPin, at int64) {
	if old, exists := t.catalogs.Get([]byte(pin.Name)); exists {
		_, _ = pin.putOf(old, at).apply(t) // checkPins has accepted it
	}
}

func (pin CatalogPin) putOf(old *Catalog, at int64) *PutCatalog {
	put := &PutCatalog{Catalog: *old, Replaces: old.Updated}
	put.Catalog.Properties = withProperties(old.Properties, pin.Properties)
	put.Catalog.Updated = max(at, old.Updated)
	put.Catalog.SettingsUpdated = 0
	return put
}

func (t *txn) pinSchedule(pin SchedulePin, at int64) {
	sc, missing := t.editSchedule(pin.Key)
	if missing != nil {
		return
	}
	if spec := pin.specOf(sc); !spec.Equal(sc.Spec) {
		sc.Spec = spec
		sc.Updated = at
	}
	if pin.Catalog != nil {
		sc.Catalog = pin.Catalog.Fixed
		sc.Admission.Catalog = pin.Catalog.Admitted
	}
	t.putSchedule(sc)
	if pin.Pause {
		pause := &PauseSchedule{Key: pin.Key, Paused: true, At: at}
		_, _ = pause.apply(t) // the schedule exists
	}
}

// withProperties returns properties with those of added, without changing either map.
func withProperties(properties, added map[string]string) map[string]string {
	if len(added) == 0 {
		return properties
	}
	all := map[string]string{}
	maps.Copy(all, properties)
	maps.Copy(all, added)
	return all
}

// LastUpgrade returns the changes of the last upgrade that was finished, and those of later restores.
func (s *State) LastUpgrade() []UpgradeChange { return s.counters.Upgrade.changes() }

func (r *UpgradeRecord) changes() []UpgradeChange {
	if r == nil {
		return nil
	}
	return r.Changes
}

// restoreUpgradeRecord adds the changes of the backup that the cluster does not list yet.
func (r *restorer) restoreUpgradeRecord() {
	var changes []UpgradeChange
	isListed := map[UpgradeChange]bool{}
	for _, record := range []*UpgradeRecord{r.txn.counters.Upgrade, r.from.counters.Upgrade} {
		for _, change := range record.changes() {
			if !isListed[change] {
				isListed[change] = true
				changes = append(changes, change)
			}
		}
	}
	if len(changes) > 0 {
		r.txn.counters.Upgrade = &UpgradeRecord{Changes: changes}
	}
}

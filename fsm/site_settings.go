package fsm

import (
	"maps"
	"slices"
	"strings"
)

// SiteSettings are the properties that the cluster stores for all hosts. States share them, so they are replaced.
// Package config decides which properties are valid.
type SiteSettings struct {
	// Revision counts the changes.
	Revision uint64            `cbor:"1,keyasint"`
	Values   map[string]string `cbor:"2,keyasint,omitempty"`
}

// Settings returns the stored settings. The caller must not change them.
func (s *State) Settings() SiteSettings { return s.counters.siteSettings() }

func (c *counters) siteSettings() SiteSettings {
	if c.Settings == nil {
		return SiteSettings{}
	}
	return *c.Settings
}

// RefusalSettingsChanged is the reason code of a ChangeSettings that was validated for an earlier revision.
const RefusalSettingsChanged = "settings-changed"

// ChangeSettings sets and removes stored settings.
type ChangeSettings struct {
	IfRevision uint64            `cbor:"1,keyasint"`
	Set        map[string]string `cbor:"2,keyasint,omitempty"`
	Unset      []string          `cbor:"3,keyasint,omitempty"`
}

// Applied returns a copy of some values with the change.
func (c *ChangeSettings) Applied(values map[string]string) map[string]string {
	next := map[string]string{}
	maps.Copy(next, values)
	maps.Copy(next, c.Set)
	for _, name := range c.Unset {
		delete(next, name)
	}
	if len(next) == 0 {
		return nil
	}
	return next
}

func (c *ChangeSettings) apply(t *txn) (any, *Refusal) {
	current := t.counters.siteSettings()
	if c.IfRevision != current.Revision {
		return nil, &Refusal{CodeInvalid, RefusalSettingsChanged}
	}
	t.putSettings(&SiteSettings{Revision: current.Revision + 1, Values: c.Applied(current.Values)})
	return nil, nil
}

func (t *txn) putSettings(settings *SiteSettings) {
	t.counters.Settings = settings
	t.emit(Event{Kind: SettingsChanged})
}

func (c *ChangeSettings) action(any) (action, subject string) {
	names := strings.Join(append(slices.Sorted(maps.Keys(c.Set)), c.Unset...), ",")
	if len(c.Set) == 0 {
		return auditAction("settings", "unset"), names
	}
	return auditAction("settings", "set"), names
}

func (r *restorer) restoreSettings() {
	if saved := r.from.counters.Settings; saved != nil && r.txn.counters.Settings == nil {
		r.putSettings(saved)
	}
}

package authority

import (
	"crypto/rand"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// A key that all machines share is replaced in steps, which leave the machines time to learn of them:
// the new key is trusted, then used, then the old one is dropped. Every master carries out a step if
// it leads when its time has come.

// Replacement is how far the replacement of a key is.
type Replacement struct {
	Step int `json:"step"` // 0: none is under way; 1: the new key is trusted, 2: it is used
	// Use and Drop are the times of the next two steps, in milliseconds since the epoch.
	Use  int64 `json:"use"`
	Drop int64 `json:"drop"`
}

const (
	// PollInterval is how long a machine waits at one master for a change of the cluster's keys.
	PollInterval = 5 * time.Minute
	// QuickStep is a time between two steps in which a machine asks several masters.
	QuickStep = 3 * PollInterval
	// MinStep is the shortest time between two steps.
	MinStep = 5 * time.Second

	maxKeys       = 4 // of one kind, if replacements supersede each other
	maxRetired    = 8 // authorities whose tokens can still be used
	maxOldSecrets = 3 // each may cost a handshake with a driver
)

// ErrReplacing means that a key is being replaced already.
var ErrReplacing = errors.New("the previous rotation has not finished")

// unfinished returns ErrReplacing with the end of the replacement and what to do.
func (r Replacement) unfinished(advice string) error {
	return fmt.Errorf("%w: it ends at %s; %s", ErrReplacing, time.UnixMilli(r.Drop).UTC().Format(time.RFC3339), advice)
}

// inUse returns the keys that remain when another replacement supersedes r: all but a new one that is
// not used yet.
func (r Replacement) inUse(keys []string) []string {
	if r.Step == 1 && len(keys) > 1 {
		keys = keys[:len(keys)-1]
	}
	return slices.Clone(keys)
}

func newReplacement(now time.Time, use, drop time.Duration) Replacement {
	return Replacement{Step: 1, Use: now.Add(use).UnixMilli(), Drop: now.Add(use + drop).UnixMilli()}
}

// ReplaceAuthority begins to replace the authority. step is the time before each of the further
// steps; 0 is a day, and then MachineValidity. A machine that is off during all of the first time
// has to join again.
func (b Bundle) ReplaceAuthority(now time.Time, step time.Duration) (Bundle, error) {
	if r := b.AuthorityReplacement; r.Step != 0 {
		return b, r.unfinished("if a CA key may be compromised, supersede it with clusterctl certs rotate --quick")
	}
	return b.SupersedeAuthority(now, step)
}

// SupersedeAuthority is ReplaceAuthority, even if a replacement is under way. Whoever has the old key
// may have that replacement's key too, so the last step drops both.
func (b Bundle) SupersedeAuthority(now time.Time, step time.Duration) (Bundle, error) {
	old, err := b.Authority()
	if err != nil {
		return b, err
	}
	previous := b.AuthorityReplacement
	if len(previous.inUse(b.Keys)) >= maxKeys {
		return b, previous.unfinished("try again then")
	}
	next, err := newAuthority(old.Cluster(), old)
	if err != nil {
		return b, err
	}
	key, err := keyText(next.key)
	if err != nil {
		return b, err
	}
	b.Trusted = append(previous.inUse(b.Trusted), certificateText(next.cert.Raw))
	b.Keys = append(previous.inUse(b.Keys), key)
	b.AuthorityReplacement = newReplacement(now, 24*time.Hour, MachineValidity)
	if step > 0 {
		b.AuthorityReplacement = newReplacement(now, step, step)
	}
	use := b.AuthorityReplacement.Use
	b.DerivationKeys = b.keepingKeyOf(b.Keys[0], use)
	for i, k := range b.DerivationKeys {
		if k.Since > now.UnixMilli() { // it never comes into force, but secrets of users may name it
			b.DerivationKeys[i].Since = use
		}
	}
	b.DerivationKeys = append(b.DerivationKeys, newDerivationKey(key, use))
	b.Revision = b.nextRevision(now)
	return b, nil
}

// ReplaceGossipKey begins to replace the key of gossip by another one. It supersedes a replacement
// that is under way.
func (b Bundle) ReplaceGossipKey(now time.Time, key string, step time.Duration) (Bundle, error) {
	keys := b.GossipReplacement.inUse(b.GossipKeys)
	if len(keys) >= maxKeys {
		return b, b.GossipReplacement.unfinished("try again then")
	}
	b.GossipKeys = append(keys, key)
	b.GossipReplacement = newReplacement(now, step, step)
	b.Revision = b.nextRevision(now)
	return b, nil
}

// NewSparkSecret returns a random secret for Spark's programs.
func NewSparkSecret() string { return strings.ToLower(rand.Text() + rand.Text()) }

// ReplaceSparkSecret makes a new secret for Spark's programs. A running program cannot change its
// secret, so the old one stays valid until RevokeSparkSecrets.
func (b Bundle) ReplaceSparkSecret(now time.Time) (Bundle, error) {
	if len(b.OldSparkSecrets) >= maxOldSecrets {
		return b, fmt.Errorf("%d old secrets are still valid: run clusterctl keyring revoke first", maxOldSecrets)
	}
	b.OldSparkSecrets = b.SparkSecrets()
	b.SparkSecret = NewSparkSecret()
	b.Revision = b.nextRevision(now)
	return b, nil
}

// RevokeSparkSecrets ends all secrets of Spark's programs but the newest.
func (b Bundle) RevokeSparkSecrets(now time.Time) Bundle {
	b.OldSparkSecrets = nil
	b.Revision = b.nextRevision(now)
	return b
}

// nextRevision returns the revision of a change. It has the time in it, since two leaders that change
// the same bundle must not make the same revision: machines would keep different keys permanently.
func (b Bundle) nextRevision(now time.Time) int64 { return max(b.Revision+1, now.UnixMilli()) }

// Advance carries out the steps whose time has come, and reports whether there were any.
func (b Bundle) Advance(now time.Time) (Bundle, bool) {
	before := b.Revision
	if step := b.AuthorityReplacement.advance(now); step != 0 {
		if step == 3 {
			dropped := slices.Clone(b.Trusted[1:])
			slices.Reverse(dropped) // the oldest first
			b.Retired = slices.Concat(b.Retired, dropped)
			b.Retired = b.Retired[max(len(b.Retired)-maxRetired, 0):]
		}
		b.Trusted, b.Keys = move(b.Trusted, step), move(b.Keys, step)
		b.Revision = b.nextRevision(now)
	}
	if step := b.GossipReplacement.advance(now); step != 0 {
		b.GossipKeys = move(b.GossipKeys, step)
		b.Revision = b.nextRevision(now)
	}
	return b, b.Revision != before
}

// advance returns the step whose time has come: 2 or 3, or 0 for none.
func (r *Replacement) advance(now time.Time) int {
	switch at := now.UnixMilli(); {
	case r.Step == 1 && at >= r.Use:
		r.Step, r.Drop = 2, r.Drop+at-r.Use // a step that is late does not shorten the time until the next
		return 2
	case r.Step == 2 && at >= r.Drop:
		*r = Replacement{}
		return 3
	}
	return 0
}

// move returns keys after a step: the new one, which is the last, comes first; then it stays alone.
func move(keys []string, step int) []string {
	if step == 2 {
		last := len(keys) - 1
		return append([]string{keys[last]}, keys[:last]...)
	}
	return keys[:1:1]
}

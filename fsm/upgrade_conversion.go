package fsm

import (
	"crypto/sha256"
	"fmt"
	"math"
	"slices"
)

// A conversion raises data that is older than LiveFormat, before any request is served. Its changes must be listed
// until the upgrade is finished, but LiveFormat is frozen and has no UpgradeRecord. Each change is therefore stored as
// the reply to a keyed request that never expires, in the log entry that makes the change. FinishUpgrade deletes them.

// conversionPrefix begins their keys. The key of a client's request is a hash in hexadecimal.
const conversionPrefix = "conversion/"

// ConversionAttempt returns the attempt with which a command of a conversion records its change. The command has no
// effect if an earlier leader has made the same change.
func ConversionAttempt(change UpgradeChange, at int64) *Attempt {
	key := fmt.Sprintf("%s%s %x", conversionPrefix, change.Subject, sha256.Sum256([]byte(change.Text)))
	return &Attempt{Key: key, At: at, Expires: math.MaxInt64, Reply: marshal(change)}
}

// Conversion returns the changes of a conversion by their subjects, and the time of the last one. They are empty if the
// data was not converted, and after FinishUpgrade.
func (s *State) Conversion() (changes []UpgradeChange, at int64) {
	return changesOf(slices.Collect(prefixed(s.keyed.byKey, []byte(conversionPrefix))))
}

// takeConversion deletes the changes of a conversion, and returns them.
func (t *txn) takeConversion() []UpgradeChange {
	requests := list(&t.keyed.byKey, []byte(conversionPrefix))
	for _, r := range requests {
		t.keyed.drop(r)
	}
	changes, _ := changesOf(requests)
	return changes
}

func changesOf(requests []*KeyedRequest) (changes []UpgradeChange, last int64) {
	for _, r := range requests {
		var change UpgradeChange
		if decMode.Unmarshal(r.Attempt.Reply, &change) == nil {
			changes = append(changes, change)
			last = max(last, r.Attempt.At)
		}
	}
	return changes, last
}

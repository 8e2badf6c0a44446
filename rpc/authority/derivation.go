package authority

import (
	"crypto/sha256"
	"fmt"
	"slices"
)

// DerivationKey is a key that only masters have. The secrets of native programs and the tickets of
// pages are derived from it, so a snapshot is not enough to compute them. Each authority comes with a
// new one.
type DerivationKey struct {
	Since int64  `json:"since"` // ms since the epoch
	Key   string `json:"key"`
}

// newDerivationKey returns the one that belongs to the key of an authority. It outlives that key.
func newDerivationKey(authorityKey string, since int64) DerivationKey {
	return DerivationKey{since, fmt.Sprintf("%x", sha256.Sum256([]byte("firesteel derivation "+authorityKey)))}
}

// DerivationKeyAt returns the key in force at a time. A program keeps the one of its submission.
func (b Bundle) DerivationKeyAt(ms int64) []byte {
	for _, k := range slices.Backward(b.DerivationKeys) {
		if k.Since <= ms {
			return []byte(k.Key)
		}
	}
	return nil
}

package authority

import (
	"crypto/hkdf"
	"crypto/sha256"
	"encoding/hex"
	"slices"
	"time"
)

// The Spark secrets of managed users are derived from a DerivationKey, so only masters can compute
// them, and a snapshot is not enough. A user's record names its key, so replacing the CA changes no
// secret.

// UserKeyID returns the id of the key from which new secrets of users are derived; "" on a worker.
func (b Bundle) UserKeyID(now time.Time) string {
	if key := b.DerivationKeyAt(now.UnixMilli()); key != nil {
		return keyID(string(key))
	}
	if len(b.Keys) == 0 {
		return ""
	}
	// An early release created the cluster. ReplaceAuthority keeps the key of the newest CA.
	newest := b.Keys[0]
	if b.AuthorityReplacement.Step == 1 {
		newest = b.Keys[len(b.Keys)-1]
	}
	return keyID(newDerivationKey(newest, 0).Key)
}

func keyID(key string) string {
	sum := sha256.Sum256([]byte("firesteel key id " + key))
	return hex.EncodeToString(sum[:8])
}

// UserSecret derives the Spark secret of a user from the key with an id. It returns "" if the bundle
// does not have that key.
func (b Bundle) UserSecret(id, user string, salt []byte) string {
	key, ok := b.derivationKey(id)
	if !ok {
		return ""
	}
	const size = 24 // bytes
	secret, err := hkdf.Key(sha256.New, key, salt, "firesteel spark secret of "+user, size)
	if err != nil {
		return ""
	}
	return hex.EncodeToString(secret)
}

// derivationKey returns the key with an ID.
func (b Bundle) derivationKey(id string) ([]byte, bool) {
	keys := slices.Clip(b.DerivationKeys)
	for _, authorityKey := range b.Keys {
		keys = append(keys, newDerivationKey(authorityKey, 0))
	}
	i := slices.IndexFunc(keys, func(k DerivationKey) bool { return keyID(k.Key) == id })
	if i < 0 {
		return nil, false
	}
	return []byte(keys[i].Key), true
}

// keepingKeyOf returns the derivation keys including that of a CA which is being replaced; a cluster of
// an early release lacks it. Its time is that of its successor, so that DerivationKeyAt never returns it.
func (b Bundle) keepingKeyOf(authorityKey string, successorSince int64) []DerivationKey {
	own := newDerivationKey(authorityKey, successorSince)
	if slices.ContainsFunc(b.DerivationKeys, func(k DerivationKey) bool { return k.Key == own.Key }) {
		return slices.Clone(b.DerivationKeys)
	}
	return append(slices.Clone(b.DerivationKeys), own)
}

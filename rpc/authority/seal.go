package authority

import (
	"crypto/aes"
	"crypto/cipher"
	"crypto/hkdf"
	"crypto/sha256"
	"errors"
	"fmt"
	"time"
)

// ErrKeyMissing is returned for data that was encrypted under a key that the bundle does not have.
var ErrKeyMissing = errors.New("the masters do not have its encryption key")

// Seal encrypts a value with AES-256-GCM, under a key that follows from the current DerivationKey,
// and returns the ID of that key. Open needs the same label, which is authenticated but not stored.
// Derivation keys outlive their CA, so a rotation leaves the result readable.
func (b Bundle) Seal(value, label []byte, now time.Time) (keyID string, ciphertext []byte, err error) {
	keyID = b.UserKeyID(now)
	aead, err := b.aead(keyID)
	if err != nil {
		return "", nil, err
	}
	return keyID, aead.Seal(nil, nil, value, label), nil
}

// Open decrypts a result of Seal.
func (b Bundle) Open(keyID string, ciphertext, label []byte) ([]byte, error) {
	aead, err := b.aead(keyID)
	if err != nil {
		return nil, err
	}
	return aead.Open(nil, nil, ciphertext, label)
}

func (b Bundle) aead(keyID string) (cipher.AEAD, error) {
	derivationKey, ok := b.derivationKey(keyID)
	if !ok {
		return nil, ErrKeyMissing
	}
	key, err := hkdf.Key(sha256.New, derivationKey, nil, "firesteel stored secrets", 32)
	if err != nil {
		return nil, fmt.Errorf("derive an encryption key: %w", err)
	}
	block, err := aes.NewCipher(key)
	if err != nil {
		return nil, fmt.Errorf("derive an encryption key: %w", err)
	}
	return cipher.NewGCMWithRandomNonce(block)
}

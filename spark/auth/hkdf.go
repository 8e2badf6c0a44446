package auth

import "crypto/sha256"

// HKDF with SHA-256 (RFC 5869) for keys of at most 32 bytes. Spark derives four keys for a handshake and
// one for each message of AES/GCM, and crypto/hkdf spends most of that time on allocations.

// extractedKey is the result of the first step of HKDF.
type extractedKey [sha256.Size]byte

// extract is HKDF-Extract.
func extract(secret, salt []byte) extractedKey { return hmacSHA256(salt, secret) }

// expand is HKDF-Expand for n <= 32.
func (k extractedKey) expand(info []byte, n int) []byte {
	block := hmacSHA256(k[:], info, []byte{1})
	return block[:n]
}

// hmacSHA256 returns the HMAC (RFC 2104) of the parts of a message.
func hmacSHA256(key []byte, message ...[]byte) [sha256.Size]byte {
	if len(key) > sha256.BlockSize {
		short := sha256.Sum256(key)
		key = short[:]
	}
	const innerPad, outerPad = 0x36, 0x5c
	inner := hashAfterKey(key, innerPad, message...)
	return hashAfterKey(key, outerPad, inner[:])
}

// hashAfterKey returns the hash of one block with the key XOR pad, and the message.
func hashAfterKey(key []byte, pad byte, message ...[]byte) [sha256.Size]byte {
	b := make([]byte, sha256.BlockSize, 4*sha256.BlockSize) // on the stack; a handshake fits
	copy(b, key)
	for i := range b {
		b[i] ^= pad
	}
	for _, part := range message {
		b = append(b, part...)
	}
	return sha256.Sum256(b)
}

package classfile

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"github.com/firesteel/firesteel/spark/javaser"
)

// decodeModified turns Java's modified UTF-8 (JVMS 4.4.7) into UTF-8. ok is false if the bytes are
// malformed, or a surrogate is alone.
func decodeModified(b []byte) (s string, ok bool) {
	s, err := javaser.DecodeUTF(b)
	hasZeroByte := bytes.IndexByte(b, 0) >= 0 // only a stream may have one
	if err != nil || hasZeroByte || !utf8.ValidString(s) {
		return "", false
	}
	return s, true
}

// encodeModified is the reverse. Strings in this form compare byte by byte as String.compareTo
// compares them (NUL, which no name has, aside).
func encodeModified(s string) string { return string(javaser.AppendUTF(nil, s)) }

// compareNames orders as String.compareTo does: by UTF-16 code units.
func compareNames(a, b string) int {
	return strings.Compare(encodeModified(a), encodeModified(b))
}

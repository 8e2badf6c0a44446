package javaser

import (
	"errors"
	"strings"
)

// Reasons why a stream or a tree is refused. Decode and Encode wrap them with what was read and
// where.
var (
	ErrTruncated   = errors.New("java object stream ends too early")
	ErrTrailing    = errors.New("bytes after the end of the object")
	ErrMalformed   = errors.New("malformed java object stream")
	ErrUnsupported = errors.New("construct of java serialization that is not supported")
	ErrTooLarge    = errors.New("java object stream larger than allowed")
	ErrTooDeep     = errors.New("values nested deeper than allowed")
	ErrTooMany     = errors.New("more values or handles than allowed")

	// ErrInvalidTree means that a tree cannot be encoded: an int where the class has a String,
	// missing data of a class, and the like.
	ErrInvalidTree = errors.New("value tree can not be written as a java object stream")
	// ErrNoField is returned by Object.Set for a name that no class of the object has.
	ErrNoField = errors.New("no such field")
)

// pathError is an error in a value within values. Its text has the path there, which is as long as
// an unauthenticated client makes it, so the middle of a long one is left out.
type pathError struct{ err error }

// maxPathText is the size of the text in bytes from which on it is cut.
const maxPathText = 400

func (e *pathError) Error() string {
	text := e.err.Error()
	if len(text) <= maxPathText {
		return text
	}
	const half = maxPathText / 2
	return strings.ToValidUTF8(text[:half]+" ... "+text[len(text)-half:], "")
}

func (e *pathError) Unwrap() error { return e.err }

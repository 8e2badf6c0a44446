// Package validtext makes texts fit for the messages that a worker sends.
package validtext

import "strings"

// Of returns a text as a protobuf string of limited length. The text may quote a file name or a setting.
func Of(text string) string {
	const limit = 2000
	return strings.ToValidUTF8(text[:min(len(text), limit)], "?")
}

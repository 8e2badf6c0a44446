package taskpb

import "strings"

// maxText bounds a text of a user's program in a message, in bytes.
const maxText = 32 << 10

// Text returns s as a field of a message can have it: valid UTF-8 of a bounded length. A message that
// cannot be sent would be repeated without end.
func Text(s string) string { return strings.ToValidUTF8(s[:min(len(s), maxText)], "\uFFFD") }

package output

import (
	"context"
	"errors"
	"fmt"
	"io"
	"regexp"
	"strings"
	"unicode"
	"unicode/utf8"
)

// PreformattedError is an error with lines that users paste, so that its white space matters.
type PreformattedError string

func (e PreformattedError) Error() string { return string(e) }

// ErrorText returns the message of an error for users, in one line unless it is a PreformattedError.
func ErrorText(err error) string {
	text := err.Error()
	if _, isPreformatted := errors.AsType[PreformattedError](err); isPreformatted {
		return Printable(text)
	}
	if errors.Is(err, context.Canceled) {
		text = "interrupted"
	}
	return Printable(strings.Join(strings.Fields(text), " "))
}

// Printable escapes every control character of s, as \x1b, so that it cannot control the terminal:
// names and messages come from all who may submit a program. Line breaks and tabs stay.
func Printable(s string) string {
	return escape(s, func(r rune) bool { return r == '\n' || r == '\t' }, escapeText)
}

// OneLine is printable for text within a line: it escapes line breaks too.
func OneLine(s string) string { return escape(s, func(rune) bool { return false }, escapeText) }

// printableJSON escapes the control characters of a JSON document that its encoder does not. They
// occur only in strings.
func printableJSON(doc string) string {
	return escape(doc, func(r rune) bool { return r < 0x20 }, func(r rune) string { return fmt.Sprintf(`\u%04x`, r) })
}

func escape(s string, allowed func(rune) bool, write func(rune) string) string {
	steers := func(r rune) bool {
		return (unicode.IsControl(r) || unicode.Is(unicode.Bidi_Control, r)) && !allowed(r)
	}
	if utf8.ValidString(s) && !strings.ContainsFunc(s, steers) {
		return s
	}
	var b strings.Builder
	for i, r := range s {
		switch {
		case r == utf8.RuneError && !strings.HasPrefix(s[i:], string(utf8.RuneError)):
			b.WriteString(write(rune(s[i]))) // a byte that is not UTF-8
		case steers(r):
			b.WriteString(write(r))
		default:
			b.WriteRune(r)
		}
	}
	return b.String()
}

func escapeText(r rune) string {
	switch {
	case r == '\n':
		return `\n`
	case r <= 0xFF:
		return fmt.Sprintf(`\x%02x`, r)
	}
	return fmt.Sprintf(`\u%04x`, r)
}

// colours matches the only escape sequences of a log that are passed to a terminal.
var colours = regexp.MustCompile(`\x1b\[[0-9;]*m`)

// LogWriter returns what logs are written to: w as it is, unless that is a terminal.
func LogWriter(w io.Writer) func([]byte) error {
	terminal, colour := IsTerminal(w), WantsColour(w)
	return func(b []byte) error {
		if terminal {
			b = []byte(printableLog(string(b), colour))
		}
		_, err := w.Write(b)
		return err
	}
}

// printableLog escapes all control characters of a log but line breaks, tabs and colours, which are
// left out unless they are wanted.
func printableLog(text string, colour bool) string {
	var b strings.Builder
	for text != "" {
		at := colours.FindStringIndex(text)
		if at == nil {
			at = []int{len(text), len(text)}
		}
		b.WriteString(escape(text[:at[0]], func(r rune) bool { return r == '\n' || r == '\t' || r == '\r' },
			escapeText))
		if colour {
			b.WriteString(text[at[0]:at[1]])
		}
		text = text[at[1]:]
	}
	return b.String()
}

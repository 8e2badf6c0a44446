// Package shell quotes text for command lines that are printed for users.
package shell

import (
	"fmt"
	"regexp"
	"strings"
	"unicode/utf16"
)

var plain = regexp.MustCompile(`^[A-Za-z0-9_./:,@+-]+$`)

// Quote returns text as one word of sh, bash and zsh.
func Quote(text string) string {
	if plain.MatchString(text) {
		return text
	}
	return "'" + strings.ReplaceAll(text, "'", `'\''`) + "'"
}

// QuoteFish returns text as one word of fish, in which a backslash also escapes between single quotes.
func QuoteFish(text string) string {
	return "'" + strings.NewReplacer(`\`, `\\`, `'`, `\'`).Replace(text) + "'"
}

// QuotePowerShell returns a PowerShell expression for text, in one line of printable ASCII. Other characters
// are written as numbers, because PowerShell decodes a program's output with the console's code page, splits
// it into lines, and ends a string at a typographic quote.
func QuotePowerShell(text string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(text)) {
		switch {
		case unit == '\'':
			b.WriteString("''")
		case unit < ' ' || unit > '~':
			fmt.Fprintf(&b, "' + [char]0x%X + '", unit)
		default:
			b.WriteByte(byte(unit))
		}
	}
	return "'" + b.String() + "'"
}

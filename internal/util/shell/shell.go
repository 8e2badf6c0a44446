// Package shell quotes text for command lines that are printed for users.
package shell

import (
	"regexp"
	"strings"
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

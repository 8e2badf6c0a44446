package config

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"unicode/utf16"
)

// FormatProperties returns the content of a Java properties file, sorted by key.
func FormatProperties(properties map[string]string) []byte {
	var b []byte
	for _, key := range slices.Sorted(maps.Keys(properties)) {
		b = append(b, escapeProperty(key)+"="+escapeProperty(properties[key])+"\n"...)
	}
	return b
}

// escapeProperty escapes special and non-ASCII characters for java.util.Properties.
func escapeProperty(s string) string {
	var b strings.Builder
	for _, unit := range utf16.Encode([]rune(s)) {
		switch {
		case strings.ContainsRune(`\=:#! `, rune(unit)):
			b.WriteString(`\` + string(rune(unit)))
		case unit < ' ' || unit > '~':
			fmt.Fprintf(&b, `\u%04X`, unit)
		default:
			b.WriteRune(rune(unit))
		}
	}
	return b.String()
}

package launch

import (
	"bytes"
	"maps"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/lib/redact"
)

// SecretVariables are the values of the secrets of a process, by environment variable. They are added
// only when the process starts, so its command never has them. Of the launch steps, only fetches do.
type SecretVariables map[string][]byte

// String returns the names of the variables, separated by commas.
func (v SecretVariables) String() string { return strings.Join(slices.Sorted(maps.Keys(v)), ",") }

// addTo returns an environment with the secrets, which replace variables of the same name.
func (v SecretVariables) addTo(env []string) []string {
	if len(v) == 0 {
		return env
	}
	env = slices.DeleteFunc(slices.Clone(env), func(entry string) bool {
		name, _, _ := strings.Cut(entry, "=")
		return v[name] != nil || name == secretref.NamesVariable
	})
	for name, value := range v {
		env = append(env, name+"="+string(value))
	}
	env = append(env, secretref.NamesVariable+"="+v.String())
	slices.Sort(env)
	return env
}

// notice returns the paragraph of the stderr log that names the variables, or "" if there are none.
func (v SecretVariables) notice() string {
	if len(v) == 0 {
		return ""
	}
	return "Environment variables set from secrets (" + strings.ReplaceAll(v.String(), ",", ", ") + ").\n\n"
}

// minRedacted is the length in bytes below which a value is not searched for, since it would match
// ordinary text.
const minRedacted = 4

// redact returns the output of a process without the values. It replaces each line of a value by
// itself, since a message may quote a part of a key file, or escape its line breaks.
func (v SecretVariables) redact(output []byte) []byte {
	var lines [][]byte
	for _, value := range v {
		for line := range bytes.Lines(value) {
			if line = bytes.TrimSpace(line); len(line) >= minRedacted {
				lines = append(lines, line)
			}
		}
	}
	if len(lines) == 0 {
		return output
	}
	slices.SortFunc(lines, func(a, b []byte) int { return len(b) - len(a) }) // one may begin with another
	var pairs []string
	for _, line := range lines {
		pairs = append(pairs, string(line), redact.Mark)
	}
	output = []byte(strings.NewReplacer(pairs...).Replace(string(output)))
	for _, line := range lines {
		if escaped := escapedForms(line); escaped != nil {
			output = escaped.ReplaceAllLiteral(output, []byte(redact.Mark))
		}
	}
	return output
}

// maxEscaped is the length in bytes up to which escaped forms of a line are searched for.
const maxEscaped = 1 << 10

// anyEscape matches one character as URLs, XML, JSON and the string literals of Python and Java escape it.
const anyEscape = `\+|(?:%(?:25)?[[:xdigit:]]{2}){1,4}|(?:\\+[uUx][[:xdigit:]]{2,8}){1,4}|\\+[a-z]|&#?\w{1,8};`

var punctuation = regexp.MustCompile(`[^[:alnum:]]`)

// escapedForms matches a text in which any characters other than letters and digits are escaped. It is nil
// if there are none, or so many that ordinary text would match.
func escapedForms(text []byte) *regexp.Regexp {
	plain := len(punctuation.ReplaceAll(text, nil))
	if len(text) > maxEscaped || plain == len(text) || plain < minRedacted {
		return nil
	}
	pattern := punctuation.ReplaceAllStringFunc(string(text), func(c string) string {
		return `(?:` + anyEscape + `|\\*` + regexp.QuoteMeta(c) + `)`
	})
	forms, _ := regexp.Compile(pattern) // nil if the text is not UTF-8
	return forms
}

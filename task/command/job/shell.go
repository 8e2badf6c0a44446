package job

import (
	"errors"
	"fmt"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"
)

// The script of --shell gets an input in one of three ways. One without special characters is inserted
// as it is. Outside of quotes, any other is inserted in single quotes. Elsewhere it is assigned to a
// variable before the script, since shells do not execute what a variable expands to. An input that
// none of these would keep as text is rejected.

// analyzedScript has the slots of a template.
type analyzedScript struct {
	texts []string
	slots []slot
}

// lastScript saves parsing the script of a job for each of its inputs.
var lastScript atomic.Pointer[analyzedScript]

// fillScript returns the shell script for an item.
func fillScript(t template, item Item) (string, error) {
	if len(t.holes) == 0 {
		return t.texts[0], nil
	}
	analyzed := lastScript.Load()
	if analyzed == nil || !slices.Equal(analyzed.texts, t.texts) {
		analyzed = &analyzedScript{t.texts, slotsOf(t)}
		lastScript.Store(analyzed)
	}
	var vars variables
	script := t.texts[0]
	for i, s := range analyzed.slots {
		text, err := s.encode(t.holes[i].values(item), &vars)
		if err != nil {
			return "", fmt.Errorf("unsafe input for --shell: input %d (%.80q) cannot replace %s %w", item.Seq,
				item.Input, t.holes[i].text, err)
		}
		switch {
		case s.afterBackslash && s.quoting == unquoted:
			script = script[:len(script)-1]
		case s.afterBackslash && (s.quoting == inDoubleQuotes || s.quoting == inHereDocument):
			script += `\`
		}
		script += text + t.texts[i+1]
	}
	for _, s := range analyzed.slots {
		if s.quoting == inQuotedHereDocument &&
			countLines(script, s.delimiter) > countLines(strings.Join(t.texts, "\x00"), s.delimiter) {
			return "", fmt.Errorf("unsafe input for --shell: input %d (%.80q) would end the here-document; choose "+
				"a delimiter other than %s", item.Seq, item.Input, s.delimiter)
		}
	}
	return vars.assignments() + script, nil
}

// countLines returns how many lines begin with a prefix, after any tabs.
func countLines(text, prefix string) (n int) {
	for line := range strings.Lines(text) {
		if strings.HasPrefix(strings.TrimLeft(line, "\t"), prefix) {
			n++
		}
	}
	return n
}

// variables has the values of the shell variables that hold inputs.
type variables []string

const variablePrefix = "firesteel_input"

// reference returns the expansion of a variable with a value.
func (v *variables) reference(value string) string {
	if !slices.Contains(*v, value) {
		*v = append(*v, value)
	}
	return fmt.Sprintf("${%s%d}", variablePrefix, slices.Index(*v, value)+1)
}

func (v *variables) assignments() (text string) {
	for i, value := range *v {
		text += fmt.Sprintf("%s%d=%s; ", variablePrefix, i+1, singleQuote(value))
	}
	return text
}

var (
	nameText       = regexp.MustCompile(`^[A-Za-z0-9_]+$`)
	arithmeticText = regexp.MustCompile(`^([-+*/% ]*(0[xX][0-9a-fA-F]+|[0-9]+))+$`)

	errUnquotable = errors.New(`where it stands, since it has special characters; check the syntax of the command, ` +
		`or pass the input by --env IN={} and write "$IN"`)
	errNotInteger = errors.New("in arithmetic, since it is not an integer")
	errNotName    = errors.New("in a name, since it has characters other than letters, digits and _")
	errForbidden  = errors.New(`directly after $, \ or <<; pass the input by --env IN={} and write "$IN"`)
)

// encode returns the text for the values of a slot. vars is nil in a nested script, which has no access to
// the variables.
func (s *slot) encode(values []string, vars *variables) (string, error) {
	if s.inner != nil {
		text, err := s.inner.encode(values, nil)
		if err != nil {
			return "", err
		}
		values = []string{text}
	}
	if len(values) > 1 && s.wholeWord && s.quoting == unquoted {
		words := make([]string, len(values))
		for i, value := range values {
			var err error
			if words[i], err = s.encodeValue(value, vars); err != nil {
				return "", err
			}
		}
		return asText(words), nil
	}
	return s.encodeValue(asText(values), vars)
}

func (s *slot) encodeValue(value string, vars *variables) (string, error) {
	verbatim := s.quoting == inSingleQuotes || s.quoting == inQuotedHereDocument
	switch {
	case s.quoting == forbidden, s.afterName && s.quoting >= inName,
		s.afterBackslash && !verbatim && (vars == nil || s.quoting == unquotable || s.inParameter):
		return "", errForbidden
	case s.quoting == inArithmetic && !arithmeticText.MatchString(value):
		return "", errNotInteger
	case s.quoting == inName && !nameText.MatchString(value):
		return "", errNotName
	case s.quoting >= inName || s.isInert(value):
		return value, nil
	case s.quoting == inQuotedHereDocument && vars != nil && !(s.stripsTabs && strings.Contains(value, "\t")):
		return value, nil // fillScript checks that it does not end the document
	case s.quoting == unquoted && !s.indirect:
		return singleQuote(value), nil
	case vars == nil && !s.indirect && s.quoting == inDoubleQuotes:
		return `"` + singleQuote(value) + `"`, nil
	case vars == nil && !s.indirect && s.quoting == inSingleQuotes:
		return `'` + singleQuote(value) + `'`, nil
	case vars == nil || s.quoting == unquotable || s.quoting == inQuotedHereDocument:
		return "", errUnquotable
	case s.quoting == unquoted:
		return `"` + vars.reference(value) + `"`, nil
	case s.quoting == inSingleQuotes:
		return `'"` + vars.reference(value) + `"'`, nil
	}
	return vars.reference(value), nil
}

// isInert reports whether a value can be inserted as it is.
func (s *slot) isInert(value string) bool {
	switch {
	case !plain.MatchString(value), s.afterName, strings.Contains(s.enclosing, value):
		return false
	case s.inParameter:
		return !strings.ContainsAny(value, "%/") // these would be operators
	case s.quoting == unquoted && s.beforeRedirect:
		return strings.Trim(value, "0123456789") != "" // 2>file
	case s.quoting == unquoted && s.inBraces:
		return !strings.Contains(value, ",") && !strings.Contains(value, "..")
	}
	return true
}

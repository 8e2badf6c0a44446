package job

import (
	"regexp"
	"strconv"
	"strings"
)

// replacements are GNU parallel's replacement strings.
var replacements = []struct {
	text  string
	value func(input string, seq int) string
}{
	{"{}", func(input string, _ int) string { return input }},
	{"{.}", func(input string, _ int) string { return withoutExtension(input) }},
	{"{/}", func(input string, _ int) string { return base(input) }},
	{"{//}", func(input string, _ int) string { return dir(input) }},
	{"{/.}", func(input string, _ int) string { return withoutExtension(base(input)) }},
	{"{#}", func(_ string, seq int) string { return strconv.Itoa(seq) }},
}

// replace returns a text with the replacement strings replaced for one input. seq counts inputs
// from 1.
func replace(text, input string, seq int) string {
	return replaceWith(text, input, seq, func(value string) string { return value })
}

// replaceWith is replace for a text in which the values have to be quoted.
func replaceWith(text, input string, seq int, quote func(string) string) string {
	if !strings.Contains(text, "{") {
		return text
	}
	var out strings.Builder
next:
	for text != "" {
		at := strings.IndexByte(text, '{')
		if at < 0 {
			break
		}
		out.WriteString(text[:at])
		text = text[at:]
		for _, r := range replacements {
			if rest, ok := strings.CutPrefix(text, r.text); ok {
				out.WriteString(quote(r.value(input, seq)))
				text = rest
				continue next
			}
		}
		out.WriteByte('{')
		text = text[1:]
	}
	out.WriteString(text)
	return out.String()
}

// varies reports whether a text has a replacement string.
func varies(text string) bool {
	for _, r := range replacements {
		if strings.Contains(text, r.text) {
			return true
		}
	}
	return false
}

func base(path string) string { return path[strings.LastIndexByte(path, '/')+1:] }

func withoutExtension(path string) string {
	if dot := strings.LastIndexByte(path, '.'); dot > strings.LastIndexByte(path, '/') {
		return path[:dot]
	}
	return path
}

// dir returns what dirname of Perl's File::Basename does, which GNU parallel uses.
func dir(path string) string {
	parent, name := split(path)
	if name == "" { // it ends with a slash
		parent, _ = split(parent)
	}
	return parent
}

func split(path string) (parent, name string) {
	at := strings.LastIndexByte(path, '/') + 1
	if at == 0 {
		return ".", path
	}
	if parent = strings.TrimRight(path[:at], "/"); parent == "" {
		parent = "/"
	}
	return parent, path[at:]
}

// plain matches arguments that mean the same to a shell without quotes.
var plain = regexp.MustCompile(`^[A-Za-z0-9_@%+=:,./-]+$`)

// shellWords returns a command as one would type it into a shell.
func shellWords(args []string) string {
	words := make([]string, len(args))
	for i, arg := range args {
		if words[i] = arg; !plain.MatchString(arg) {
			words[i] = "'" + strings.ReplaceAll(arg, "'", `'"'"'`) + "'"
		}
	}
	return strings.Join(words, " ")
}

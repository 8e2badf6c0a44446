package job

import (
	"errors"
	"fmt"
	"io"
	"regexp"
	"slices"
	"strings"
	"unicode/utf8"
)

// separator is one character, which quotes protect, or else a regular expression.
type separator struct {
	char    string
	pattern *regexp.Regexp
}

// parseSeparator parses the value of --colsep. It returns nil for an empty one.
func parseSeparator(text string) (*separator, error) {
	if text == "" {
		return nil, nil
	}
	if utf8.RuneCountInString(text) == 1 {
		return &separator{char: text}, nil
	}
	pattern, err := regexp.Compile(text)
	if err != nil || pattern.MatchString("") {
		return nil, fmt.Errorf(`invalid --colsep %q: give a character, \t, or a regular expression such as ' +'`, text)
	}
	if char, _ := pattern.LiteralPrefix(); len(char) == 1 && len(text) == 2 { // \t, \|
		return &separator{char: char}, nil
	}
	return &separator{pattern: pattern}, nil
}

var quotedText = regexp.MustCompile(`"[^"]*("|$)`)

// checkSeparator compares the separator with those that the first line has. Without --colsep it chooses it.
func (l *list) checkSeparator(line string) error {
	line = quotedText.ReplaceAllString(line, "")
	found := slices.DeleteFunc([]string{"\t", ";", ","},
		func(char string) bool { return !strings.Contains(line, char) })
	switch s := l.separator; {
	case s == nil && len(found) == 2 && found[0] == ";":
		return l.errorf("has both , and ; so the separator is ambiguous; specify --colsep")
	case s == nil && len(found) == 0 && strings.Contains(line, "|"):
		l.separator = &separator{char: "|"}
	case s == nil:
		l.separator = &separator{char: append(found, "\t")[0]} // a tab by default, as in GNU parallel
	case s.pattern != nil || len(found) == 0 || found[0] == s.char:
	case l.format.Header && !strings.Contains(line, s.char):
		return l.errorf("has no %q, but seems to be separated by %q; check --colsep", s.char, found[0])
	case !strings.Contains(line, s.char) || s.char == ",":
		l.warn(fmt.Sprintf("%s seems to be separated by %q, not %q; check --colsep", l.name, found[0], s.char))
	}
	return nil
}

// split returns the columns of a row that begins with a line. Spaces around them are removed, as GNU
// parallel does, except within quotes.
func (l *list) split(line string) (columns []string, err error) {
	if pattern := l.separator.pattern; pattern != nil {
		columns = pattern.Split(line, -1)
		for i, column := range columns {
			columns[i] = strings.Trim(column, " \t")
		}
		return columns, nil
	}
	char := l.separator.char
	blanks := strings.ReplaceAll(" \t", char, "")
	for more := true; more; {
		column, rest, found := strings.Cut(line, char)
		column = strings.Trim(column, blanks)
		if strings.HasPrefix(column, `"`) {
			first := l.lines.number
			text, after, err := l.quotedColumn(strings.TrimLeft(line, blanks)[1:])
			if err != nil {
				return nil, err
			}
			switch after = strings.TrimLeft(after, blanks); {
			case after == "" || strings.HasPrefix(after, char):
				column = text
				rest, found = strings.CutPrefix(after, char)
			case l.lines.number != first || char != "\t": // tab-separated files often have quotes as text
				return nil, l.errorf(`has text after a closing quote; write "" for a quote within quotes`)
			}
		}
		columns, line, more = append(columns, column), rest, found
	}
	return columns, nil
}

// quotedColumn reads from after an opening quote to the closing one, which may be on a later line.
func (l *list) quotedColumn(line string) (text, after string, err error) {
	var b strings.Builder
	for first := l.lines.number; ; {
		before, rest, closed := strings.Cut(line, `"`)
		b.WriteString(before)
		switch {
		case closed && strings.HasPrefix(rest, `"`):
			b.WriteByte('"')
			line = rest[1:]
			continue
		case closed:
			return b.String(), rest, nil
		}
		b.WriteByte('\n')
		if line, err = l.line(); errors.Is(err, io.EOF) || l.format.Null || b.Len() > maxInput {
			return "", "", fmt.Errorf(
				"line %d of %s has an unterminated quote; with --colsep '[%s]' quotes are text",
				first, l.name, strings.ReplaceAll(l.separator.char, "\t", `\t`))
		} else if err != nil {
			return "", "", err
		}
	}
}

// columnName matches what is probably meant as a column, unlike ${HOME} and curl's %{http_code}.
var columnName = regexp.MustCompile(`(?:^|[^$%@])\{([\pL_][\pL\pN_-]*|0)(?:\.|/|//|/\.)?\}`)

// checkColumnNames returns an error for a name that no column has, or that several have.
func (s *Spec) checkColumnNames() error {
	for _, text := range s.templates() {
		t := s.parse(text)
		for _, p := range t.holes {
			if p.column < 1 || p.column > len(s.ColumnNames) {
				continue
			}
			name := s.ColumnNames[p.column-1]
			if name != "" && strings.HasPrefix(p.text[1:], name) && slices.Contains(s.ColumnNames[p.column:], name) {
				return fmt.Errorf("column %s is ambiguous: the header has that name twice; use its number", p.text)
			}
		}
		m := columnName.FindStringSubmatch(strings.Join(s.unescapedTexts(text), " "))
		if m != nil && len(s.ColumnNames) > 0 {
			return fmt.Errorf("column {%s} not found: the header has %.200q; to pass braces as text, "+
				"write {literal:%[1]s}", m[1], s.ColumnNames)
		}
	}
	return nil
}

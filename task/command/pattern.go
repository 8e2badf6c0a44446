package command

import (
	"fmt"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"unicode"
	"unicode/utf8"
)

// element is the part of a shell pattern between two slashes. Unlike filepath.Match it knows [!a],
// []a], [a-] and [[:digit:]], and never matches half of a multi-byte character.
type element struct {
	text  string
	atoms []atom
}

// atom is a star, or matches one character: one in its ranges, or with negated any other.
type atom struct {
	star, negated bool
	ranges        []runeRange
}

type runeRange struct{ first, last rune }

// CheckPattern returns an error if a shell pattern is malformed.
func CheckPattern(pattern string) error {
	for text := range strings.SplitSeq(pattern, "/") {
		if _, err := parseElement(text); err != nil {
			return fmt.Errorf("pattern %q: %w", pattern, err)
		}
	}
	return nil
}

// isLiteral reports whether a pattern can match only one path.
func isLiteral(pattern string) bool {
	e, err := parseElement(pattern)
	return err == nil && !slices.ContainsFunc(e.atoms, func(a atom) bool { return !a.isLiteral() })
}

func (a atom) isLiteral() bool {
	return !a.negated && len(a.ranges) == 1 && a.ranges[0].first == a.ranges[0].last
}

func parseElement(text string) (element, error) {
	e := element{text: text}
	for rest := text; rest != ""; {
		a, size := atom{}, 1
		switch rest[0] {
		case '*':
			a.star = true
		case '?':
			a.negated = true
		case '[':
			var err error
			if a, size, err = parseBracket(rest); err != nil {
				return element{text: text}, err
			}
		default:
			var r rune
			r, size = nextEscaped(rest)
			a = atom{ranges: []runeRange{{r, r}}}
		}
		e.atoms, rest = append(e.atoms, a), rest[size:]
	}
	return e, nil
}

// nextRune returns the first character. A byte that is not valid UTF-8 is a character of its own.
func nextRune(text string) (r rune, size int) {
	if r, size = utf8.DecodeRuneInString(text); r == utf8.RuneError && size == 1 {
		r = unicode.MaxRune + rune(text[0])
	}
	return r, size
}

func nextEscaped(text string) (r rune, size int) {
	if len(text) > 1 && text[0] == '\\' {
		r, size = nextRune(text[1:])
		return r, size + 1
	}
	return nextRune(text)
}

// parseBracket parses the bracket expression at the beginning of text.
func parseBracket(text string) (a atom, size int, err error) {
	rest := text[1:]
	if a.negated = strings.HasPrefix(rest, "!") || strings.HasPrefix(rest, "^"); a.negated {
		rest = rest[1:]
	}
	for first := true; first || !strings.HasPrefix(rest, "]"); first = false {
		if rest == "" {
			return a, 0, fmt.Errorf("%w: [ without ]; write [[] to match it", filepath.ErrBadPattern)
		}
		if name, after, ok := cutClass(rest); ok {
			ranges, err := classRanges(rest[1], name)
			if err != nil {
				return a, 0, err
			}
			a.ranges = append(a.ranges, ranges...)
			rest = after
			continue
		}
		low, n := nextEscaped(rest)
		high := low
		if rest = rest[n:]; len(rest) > 1 && rest[0] == '-' && rest[1] != ']' {
			high, n = nextEscaped(rest[1:])
			rest = rest[1+n:]
		}
		a.ranges = append(a.ranges, runeRange{low, high})
	}
	return a, len(text) - len(rest) + 1, nil
}

// cutClass splits off the [:name:], [=name=] or [.name.] at the beginning of text.
func cutClass(text string) (name, after string, ok bool) {
	if len(text) < 2 || text[0] != '[' || !strings.Contains(":=.", text[1:2]) {
		return "", "", false
	}
	name, after, ok = strings.Cut(text[2:], text[1:2]+"]")
	return name, after, ok && (len(name) == 1 || !strings.Contains(name, "]"))
}

func isDigit(r rune) bool { return '0' <= r && r <= '9' }
func isAlnum(r rune) bool { return unicode.IsLetter(r) || unicode.IsDigit(r) }
func isGraph(r rune) bool { return unicode.IsGraphic(r) && !unicode.IsSpace(r) }

// classes are the POSIX character classes in a UTF-8 locale, and the two that bash adds.
var classes = map[string]func() []runeRange{
	"alnum": rangesOf(isAlnum), "digit": rangesOf(isDigit), "graph": rangesOf(isGraph),
	"lower": rangesOf(unicode.IsLower), "upper": rangesOf(unicode.IsUpper), "space": rangesOf(unicode.IsSpace),
	"cntrl": rangesOf(unicode.IsControl), "print": rangesOf(unicode.IsGraphic),

	"alpha":  rangesOf(func(r rune) bool { return isAlnum(r) && !isDigit(r) }),
	"ascii":  rangesOf(func(r rune) bool { return r <= unicode.MaxASCII }),
	"blank":  rangesOf(func(r rune) bool { return r == '\t' || unicode.Is(unicode.Zs, r) }),
	"punct":  rangesOf(func(r rune) bool { return isGraph(r) && !isAlnum(r) }),
	"word":   rangesOf(func(r rune) bool { return isAlnum(r) || r == '_' }),
	"xdigit": rangesOf(func(r rune) bool { return strings.ContainsRune("0123456789abcdefABCDEF", r) }),
}

// rangesOf returns the characters of a class that a file name can have, computed on first use.
func rangesOf(in func(rune) bool) func() []runeRange {
	return sync.OnceValue(func() (ranges []runeRange) {
		for r := rune(1); r <= unicode.MaxRune; r++ {
			switch n := len(ranges); {
			case r == '/' || !in(r):
			case n > 0 && ranges[n-1].last == r-1:
				ranges[n-1].last = r
			default:
				ranges = append(ranges, runeRange{r, r})
			}
		}
		return ranges
	})
}

func classRanges(kind byte, name string) ([]runeRange, error) {
	if r, size := nextRune(name); kind != ':' && size > 0 && size == len(name) {
		return []runeRange{{r, r}}, nil
	}
	if ranges := classes[name]; kind == ':' && ranges != nil {
		return ranges(), nil
	}
	return nil, fmt.Errorf("%w: unknown character class [%c%s%[2]c]", filepath.ErrBadPattern, kind, name)
}

func (a atom) matches(r rune) bool {
	return a.negated != slices.ContainsFunc(a.ranges, func(in runeRange) bool { return in.first <= r && r <= in.last })
}

// matches reports whether the element matches a name, or is the name. Only a dot matches a leading dot.
func (e element) matches(name string) bool {
	if name == e.text || name == "" {
		return name != ""
	}
	if name[0] == '.' && !strings.HasPrefix(strings.TrimPrefix(e.text, `\`), ".") {
		return false
	}
	// After a mismatch, the last star takes one more character.
	next, afterStar, starEnd := 0, -1, ""
	for name != "" || next < len(e.atoms) {
		r, size := nextRune(name)
		switch more := next < len(e.atoms); {
		case more && e.atoms[next].star:
			next++
			afterStar, starEnd = next, name
		case more && size > 0 && e.atoms[next].matches(r):
			next, name = next+1, name[size:]
		case afterStar < 0 || starEnd == "":
			return false
		default:
			_, size = nextRune(starEnd)
			starEnd = starEnd[size:]
			next, name = afterStar, starEnd
		}
	}
	return true
}

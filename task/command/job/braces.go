package job

import (
	"cmp"
	"errors"
	"fmt"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/task/command"
)

// maxAlternatives bounds the words that the braces of one word expand to.
const maxAlternatives = 100_000

var errTooManyAlternatives = fmt.Errorf("braces expand to more than %d words; use a range or @FILE", maxAlternatives)

// expandBraces returns the words that bash makes of {a,b}, {1..3} and {a..c}. Other braces, such as
// replacement strings, are text.
func expandBraces(word string) ([]string, error) {
	for at := 0; at < len(word); at++ {
		if word[at] == '\\' {
			at++
			continue
		}
		if word[at] != '{' {
			continue
		}
		alternatives, size, err := readBraces(word[at:])
		if err != nil {
			return nil, err
		}
		if alternatives == nil {
			continue
		}
		tails, err := expandBraces(word[at+size:])
		if err != nil || len(alternatives)*len(tails) > maxAlternatives {
			return nil, errTooManyAlternatives
		}
		var words []string
		for _, alternative := range alternatives {
			for _, tail := range tails {
				words = append(words, word[:at]+alternative+tail)
			}
		}
		return words, nil
	}
	return []string{word}, nil
}

// readBraces returns the alternatives of the braces at the beginning of text, if they have any, and
// the length of the braces.
func readBraces(text string) (alternatives []string, size int, err error) {
	var parts []string
	depth, begin := 0, 1
	for at := 0; at < len(text) && size == 0; at++ {
		switch text[at] {
		case '\\':
			at++
		case '{':
			depth++
		case ',':
			if depth == 1 {
				parts, begin = append(parts, text[begin:at]), at+1
			}
		case '}':
			if depth--; depth == 0 {
				parts, size = append(parts, text[begin:at]), at+1
			}
		}
	}
	if size == 0 {
		return nil, 0, nil
	}
	if len(parts) == 1 {
		alternatives, err = sequence(parts[0])
		return alternatives, size, err
	}
	for _, part := range parts {
		words, err := expandBraces(part)
		if alternatives = append(alternatives, words...); err != nil || len(alternatives) > maxAlternatives {
			return nil, 0, errTooManyAlternatives
		}
	}
	return alternatives, size, nil
}

var letters = regexp.MustCompile(`^([a-z]\.\.[a-z]|[A-Z]\.\.[A-Z])(\.\.-?\d+)?$`)

// sequence returns the words of a range of numbers or letters; none if text is neither.
func sequence(text string) (words []string, err error) {
	isLetters := letters.MatchString(text)
	if isLetters {
		text = fmt.Sprintf("%d..%d%s", text[0], text[3], text[4:])
	}
	var in Inputs
	if !span.MatchString(text) {
		return nil, nil
	}
	if err := in.span(text); err != nil || in.Total > maxAlternatives {
		return nil, cmp.Or(err, errTooManyAlternatives)
	}
	for word := range in.All() {
		if code, _ := strconv.Atoi(word); isLetters {
			word = string(rune(code))
		}
		words = append(words, word)
	}
	return words, nil
}

// expandHome replaces ~ and ~user at the beginning of a path, which quotes have kept from the shell.
func expandHome(path string, quote func([]string) string) string {
	name, rest, isDir := strings.Cut(path, "/")
	if !isDir || !strings.HasPrefix(name, "~") || exists(name) {
		return path
	}
	home, _ := os.UserHomeDir() // empty if unknown
	if name != "~" {
		u, err := user.Lookup(name[1:])
		if err != nil {
			return path
		}
		home = u.HomeDir
	}
	if home == "" {
		return path
	}
	return quote([]string{strings.TrimSuffix(home, "/")}) + "/" + rest
}

func exists(path string) bool {
	_, err := os.Lstat(path)
	return err == nil
}

// findFiles returns the local files that match a word as in a shell, with its replacement strings
// replaced. The error is errNoMatch if there are none.
func (s *Spec) findFiles(item Item, word string) (paths []string, err error) {
	alternatives, err := expandBraces(word)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", word, err)
	}
	for _, text := range alternatives {
		pattern := s.parse(expandHome(text, asPattern)).fill(item, asPattern)
		found, err := command.Glob(".", pattern)
		if err != nil {
			return nil, err
		}
		if len(found) == 0 && !command.IsPattern(text) { // a shell would pass it on, and the program fail
			return nil, fmt.Errorf("%w %s", errNoMatch, s.expand(item, text)[0])
		}
		paths = append(paths, found...)
	}
	if len(paths) == 0 {
		return nil, fmt.Errorf("%w %s", errNoMatch, s.expand(item, word)[0])
	}
	return paths, nil
}

var errNoMatch = errors.New("no file matches")

// CheckCollectPattern returns an error for a pattern that is malformed or leaves the task's directory.
func CheckCollectPattern(pattern string) error {
	alternatives, err := expandBraces(pattern)
	for i := 0; i < len(alternatives) && err == nil; i++ {
		if err = command.CheckPattern(alternatives[i]); err == nil && !filepath.IsLocal(alternatives[i]) {
			err = errors.New("use a pattern inside the task directory, such as 'out/*'")
		}
	}
	return err
}

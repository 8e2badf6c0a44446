package driverspec

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/lib/units"
)

const (
	// MaxRequirements is the maximum size of that text in bytes. It is passed as one argument of a
	// process, which Linux limits to 128 KiB.
	MaxRequirements = 100 << 10
	maxIncludeDepth = 16
)

// ErrRequirements is returned for requirements that cannot be installed on any worker.
var ErrRequirements = errors.New("invalid requirements")

var (
	comment = regexp.MustCompile(`(^|[\s\x1f\pZ])#.*`)
	// pathOption matches the options of a requirements file that take a path or a URL.
	pathOption = regexp.MustCompile(`^(-[rcef]|--(?:requirement|constraint|editable|find-links)\b)[\s=]*(.*)`)
	// includeOption matches -r and -c anywhere in a line, and the abbreviations that pip accepts.
	includeOption = regexp.MustCompile(`(^|\s)(-[rc]|--(requirem|cons)|--(c|co|con|r|re|req|requi?r?e?)([\s=]|$))`)
	// requirementPlace matches a requirement up to its marker or options.
	requirementPlace = regexp.MustCompile(`^[^\s;@]*(\s*@\s*[^\s;]*)?`)
	// directReference matches the beginning of NAME[EXTRAS] @ PLACE.
	directReference = regexp.MustCompile(`^\w[\w.-]*(\[[^\]]*\])?\s*@`)
	// pathLike matches a requirement that installers take for a directory or an archive.
	pathLike = regexp.MustCompile(`(?i)^\.|[/\\]|\.(whl|zip|tgz|tar(\.\w+)?)(\[.*)?$`)
)

// ReadRequirements returns the value of appconf.PythonRequirementsKey for a local requirements file: its lines without
// comments, and with those of the local files that it includes with -r. It uses getenv for the
// variables in their paths, and leaves all other references to BindRequirements.
func ReadRequirements(path string, getenv func(name string) string) (string, error) {
	lines, err := ReadRequirementLines(path, getenv)
	if err != nil {
		return "", err
	}
	return CleanRequirements(strings.Join(lines, "\n"))
}

// ReadRequirementLines is ReadRequirements without the check that workers can install the lines.
func ReadRequirementLines(path string, getenv func(name string) string) ([]string, error) {
	r := requirementsReader{getenv: getenv, left: MaxIncludedRequirements}
	err := r.read(path, 0)
	return r.lines, err
}

type requirementsReader struct {
	getenv func(name string) string
	lines  []string
	left   int64 // bytes that may still be read
}

func (r *requirementsReader) read(path string, depth int) error {
	if depth > maxIncludeDepth {
		return fmt.Errorf("%w: %s includes itself, or is nested too deeply", ErrRequirements, path)
	}
	f, err := os.Open(path)
	if err != nil {
		return fmt.Errorf("read requirements: %w", err)
	}
	defer f.Close()
	raw, err := io.ReadAll(io.LimitReader(f, r.left+1))
	if err != nil {
		return fmt.Errorf("read requirements: %w", err)
	}
	if r.left -= int64(len(raw)); r.left < 0 {
		return fmt.Errorf("%w: %s is too large for a requirements file", ErrRequirements, path)
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrRequirements, path, err)
	}
	for _, line := range logicalLines(string(text)) {
		option, place := splitPathOption(line)
		included, err := expand(place, r.getenv) // after an error, BindRequirements may still find the value
		if option != "-r" || err != nil || strings.Contains(included, "://") {
			r.lines = append(r.lines, line)
			continue
		}
		if !filepath.IsAbs(included) {
			included = filepath.Join(filepath.Dir(path), included)
		}
		if err := r.read(included, depth+1); err != nil {
			return err
		}
	}
	return nil
}

// CleanRequirements returns the text of a requirements file without comments, continuations and blank
// lines. It rejects relative paths, which do not exist on workers.
func CleanRequirements(text string) (string, error) {
	lines := logicalLines(text)
	for _, line := range lines {
		if err := checkLine(line, line); err != nil {
			return "", err
		}
	}
	text = strings.Join(lines, "\n")
	if len(text) > MaxRequirements {
		return "", fmt.Errorf("%w: %s without comments, and the limit is %s; put the file on a web server and "+
			"include it with -r URL", ErrRequirements, units.Bytes(len(text)), units.Bytes(MaxRequirements))
	}
	return text, nil
}

// checkLine rejects a line that workers cannot install, or that an installer would read differently
// from logicalLines and splitPathOption. Errors quote given, the line before its variables were expanded.
func checkLine(line, given string) error {
	option, _ := splitPathOption(line)
	switch {
	case strings.ContainsRune(line, 0):
		return fmt.Errorf("%w: not a text file", ErrRequirements)
	case strings.HasSuffix(strings.TrimSpace(line), `\`) || comment.MatchString(line):
		return fmt.Errorf("%w: %s ends in a backslash, or a variable adds a comment to it", ErrRequirements,
			shown(given))
	case option != "-r" && option != "-c" && includeOption.MatchString(unquoted(line)):
		return fmt.Errorf("%w: %s includes a file; write -r FILE or -c FILE on a line of its own", ErrRequirements,
			shown(given))
	case hasRelativePath(line):
		return fmt.Errorf("%w: %s is a relative path, which workers cannot read; use a URL or an absolute path "+
			"that exists on every worker, or send your own code with --py-files", ErrRequirements, shown(given))
	}
	return nil
}

// shown returns a line for an error.
func shown(line string) string { return fmt.Sprintf("%.200q", redact.URLs(line)) }

// unquoted returns a line without the characters that installers remove from the values of options.
var unquoted = strings.NewReplacer(`"`, "", `'`, "", `\`, "").Replace

// splitPathOption returns the short form of the option that a line begins with (-r, -c, -e or -f), and
// its path or URL. For other lines, option is "".
func splitPathOption(line string) (option, place string) {
	m := pathOption.FindStringSubmatch(line)
	if m == nil {
		return "", ""
	}
	return "-" + strings.TrimLeft(m[1], "-")[:1], strings.Trim(m[2], `"'`)
}

func hasRelativePath(line string) bool {
	option, place := splitPathOption(line)
	if option == "" {
		if strings.HasPrefix(line, "-") {
			return false
		}
		place = requirementPlace.FindString(line)
		if _, direct, ok := strings.Cut(place, "@"); ok && directReference.MatchString(place) {
			place = strings.TrimSpace(direct)
		} else if !pathLike.MatchString(place) {
			return false
		}
	}
	if path, ok := strings.CutPrefix(place, "file:"); ok {
		place = path
	}
	return !strings.HasPrefix(place, "/") && !strings.HasPrefix(place, "${") && !strings.Contains(place, ":/")
}

// isLineBreak reports whether Python's splitlines, which pip uses, ends a line at r.
func isLineBreak(r rune) bool {
	return strings.ContainsRune("\n\r\v\f\x1c\x1d\x1e\u0085\u2028\u2029", r)
}

// logicalLines splits a requirements file as pip does.
func logicalLines(text string) (lines []string) {
	var pending strings.Builder
	text = strings.Map(func(r rune) rune {
		if isLineBreak(r) {
			return '\n'
		}
		return r
	}, strings.ReplaceAll(text, "\r\n", "\n"))
	for line := range strings.SplitSeq(text+"\n", "\n") {
		line, continued := strings.CutSuffix(comment.ReplaceAllString(line, ""), `\`)
		pending.WriteString(line)
		if continued {
			continue
		}
		if whole := strings.TrimSpace(pending.String()); whole != "" {
			lines = append(lines, whole)
		}
		pending.Reset()
	}
	return lines
}

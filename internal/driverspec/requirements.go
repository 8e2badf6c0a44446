package driverspec

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/internal/util/redact"
	"github.com/firesteel/firesteel/internal/util/textfile"
	"github.com/firesteel/firesteel/internal/util/units"
)

const (
	// RequirementsKey is the Spark property with the text of an application's requirements file.
	RequirementsKey = "spark.firesteel.python.requirements"
	// MaxRequirements is the maximum size of that text in bytes. It is passed as one argument of a
	// process, which Linux limits to 128 KiB.
	MaxRequirements = 100 << 10
	// maxRequirementsInput bounds the bytes that are read from all included files, with comments.
	maxRequirementsInput = 4 << 20
	maxIncludeDepth      = 16
)

// ErrRequirements is returned for requirements that cannot be installed on any worker.
var ErrRequirements = errors.New("invalid requirements")

var (
	comment = regexp.MustCompile(`(^|\s)#.*`)
	// pathOption matches the options of a requirements file that take a path or a URL.
	pathOption = regexp.MustCompile(`^(-[rcef]|--(?:requirement|constraint|editable|find-links)\b)[\s=]*(.*)`)
)

// ReadRequirements returns the value of RequirementsKey for a local requirements file: its lines without
// comments, and with those of the local files that it includes with -r.
func ReadRequirements(path string) (string, error) {
	r := requirementsReader{left: maxRequirementsInput}
	if err := r.read(path, 0); err != nil {
		return "", err
	}
	return CleanRequirements(strings.Join(r.lines, "\n"))
}

type requirementsReader struct {
	lines []string
	left  int64 // bytes that may still be read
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
	for _, line := range logicalLines(textfile.Decode(raw)) {
		m := pathOption.FindStringSubmatch(line)
		if m == nil || m[1] != "-r" && m[1] != "--requirement" || strings.Contains(m[2], "://") {
			r.lines = append(r.lines, line)
			continue
		}
		included := strings.Trim(m[2], `"'`)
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
	if strings.ContainsRune(text, 0) {
		return "", fmt.Errorf("%w: not a text file", ErrRequirements)
	}
	lines := logicalLines(text)
	for _, line := range lines {
		if hasRelativePath(line) {
			return "", fmt.Errorf("%w: %.200q is a relative path, which workers cannot read; use a URL or an "+
				"absolute path that exists on every worker, or send your own code with --py-files", ErrRequirements,
				redact.URLs(line))
		}
	}
	text = strings.Join(lines, "\n")
	if len(text) > MaxRequirements {
		return "", fmt.Errorf("%w: %s without comments, and the limit is %s; put the file on a web server and "+
			"include it with -r URL", ErrRequirements, units.Bytes(len(text)), units.Bytes(MaxRequirements))
	}
	return text, nil
}

func hasRelativePath(line string) bool {
	if m := pathOption.FindStringSubmatch(line); m != nil {
		place := strings.Trim(m[2], `"'`)
		return !strings.HasPrefix(place, "/") && !strings.HasPrefix(place, "${") && !strings.Contains(place, ":/")
	}
	return strings.HasPrefix(line, ".")
}

// logicalLines splits a requirements file as pip does.
func logicalLines(text string) (lines []string) {
	var pending strings.Builder
	for line := range strings.SplitSeq(strings.NewReplacer("\r\n", "\n", "\r", "\n").Replace(text)+"\n", "\n") {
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

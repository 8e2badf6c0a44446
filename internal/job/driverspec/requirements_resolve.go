package driverspec

import (
	"fmt"
	"net/url"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
)

// MaxIncludedRequirements bounds the bytes that are read from all included files, with comments.
const MaxIncludedRequirements = 4 << 20

// Resolved has the lines for an installer. They have no variable references and include no files, so
// the installer finds nothing to expand from its own environment.
type Resolved struct{ Requirements, Constraints []string }

// ResolveRequirements expands the variables of a requirements text from values, and replaces its -r and
// -c lines with the files that read returns for a URL or an absolute path. It runs on the worker.
func ResolveRequirements(text string, values map[string]string, read func(place string) ([]byte, error)) (
	Resolved, error) {
	r := resolver{values: values, read: read, left: MaxIncludedRequirements}
	err := r.add(text, "", false, 0)
	return r.Resolved, err
}

type resolver struct {
	Resolved
	values map[string]string
	read   func(place string) ([]byte, error)
	left   int // bytes that may still be read
}

// add adds the lines of the file at base, which is "" for the submitted text.
func (r *resolver) add(text, base string, constraints bool, depth int) error {
	for _, given := range logicalLines(text) {
		line, err := expand(given, func(name string) string { return r.values[name] })
		if err != nil {
			return err
		}
		option, place := splitPathOption(line)
		if option == "-r" || option == "-c" || option == "-f" {
			if absolute := relativeTo(base, place); absolute != place {
				line, place = option+" "+absolute, absolute
			}
		}
		if err := checkLine(line, given); err != nil {
			return err
		}
		switch {
		case option == "-r" || option == "-c":
			if err := r.include(place, given, option == "-c", depth+1); err != nil {
				return err
			}
		case constraints && !strings.HasPrefix(line, "-"):
			r.Constraints = append(r.Constraints, line)
		default:
			r.Requirements = append(r.Requirements, line)
		}
	}
	return nil
}

func (r *resolver) include(place, line string, constraints bool, depth int) error {
	if depth > maxIncludeDepth {
		return fmt.Errorf("%w: %s includes itself, or is nested too deeply", ErrRequirements, shown(line))
	}
	raw, err := r.read(place)
	if err != nil {
		return fmt.Errorf("read %s: %w", shown(line), err)
	}
	if r.left -= len(raw); r.left < 0 {
		return fmt.Errorf("%w: %s is too large for a requirements file", ErrRequirements, shown(line))
	}
	text, err := textfile.Decode(raw)
	if err != nil {
		return fmt.Errorf("%w: %s: %w", ErrRequirements, shown(line), err)
	}
	return r.add(string(text), place, constraints, depth)
}

// relativeTo returns the path or URL that place means in the file at base.
func relativeTo(base, place string) string {
	if base == "" || strings.Contains(place, ":/") {
		return place
	}
	if u, err := url.Parse(base); err == nil && u.Scheme != "" {
		if joined, err := u.Parse(place); err == nil {
			return joined.String()
		}
	} else if !filepath.IsAbs(place) {
		return filepath.Join(filepath.Dir(base), place)
	}
	return place
}

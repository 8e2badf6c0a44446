package pyenv

import (
	"context"
	"errors"
	"regexp"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/subprocess"
)

const platformScript = `import platform, sys
print("\nplatform: %d.%d" % sys.version_info[:2], platform.machine(), *platform.libc_ver())`

var (
	platformResult = regexp.MustCompile(`(?m)^platform: (\S+) (\S+)(?: glibc 2\.(\d+))?`)
	// legacyTags replaces the aliases that PEP 600 defines.
	legacyTags = strings.NewReplacer("manylinux1", "manylinux_2_5", "manylinux2010", "manylinux_2_12",
		"manylinux2014", "manylinux_2_17")
)

// platform describes which wheels an interpreter can use.
type platform struct {
	python  string // minor version
	machine string
	glibc   int // minor version; 0 for another C library
}

func (r *runner) platform(ctx context.Context) (platform, error) {
	out := &subprocess.Output{Limit: 16 << 10}
	if err := r.runTo(ctx, out, r.request.Python, "-I", "-c", platformScript); err != nil {
		return platform{}, err
	}
	m := platformResult.FindStringSubmatch(out.String())
	if m == nil {
		return platform{}, errors.New("unexpected output")
	}
	glibc, _ := strconv.Atoi(m[3]) // empty without glibc
	return platform{python: m[1], machine: m[2], glibc: glibc}, nil
}

// The ranks of files. A manylinux wheel adds its version of glibc to nativeWheel.
const (
	unsuitable = iota
	sourceDistribution
	pureWheel
	nativeWheel
)

// rank returns how well a file suits the platform.
func (p platform) rank(file string) int {
	tags, isWheel := driverspec.TagsOfWheel(file)
	if !isWheel {
		return sourceDistribution
	}
	if !tags.AllowPython(p.python) {
		return unsuitable
	}
	best := unsuitable
	for _, tag := range tags.Platforms {
		system, sameMachine := strings.CutSuffix(legacyTags.Replace(tag), "_"+p.machine)
		glibc, notManylinux := strconv.Atoi(strings.TrimPrefix(system, "manylinux_2_"))
		switch {
		case tag == "any":
			best = max(best, pureWheel)
		case !sameMachine:
		case system == "linux", strings.HasPrefix(system, "musllinux") && p.glibc == 0:
			best = max(best, nativeWheel)
		case notManylinux == nil && glibc <= p.glibc:
			best = max(best, nativeWheel+glibc)
		}
	}
	return best
}

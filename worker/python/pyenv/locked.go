package pyenv

import (
	"context"
	"fmt"
	"maps"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

var (
	// lockedLine matches the name, the marker and the hashes of a package from an index.
	lockedLine = regexp.MustCompile(`^([\w.-]+)==\S+( ; .*?)?((?: --hash=\S+)+)$`)
	hashOption = regexp.MustCompile(`--hash=(\S+)`)
)

// origin identifies the packages of a lock that one run of the installer can install. pip accepts
// hashes only if all requirements have them, and .netrc has one login for each host name.
type origin struct {
	kind        originKind
	host, netrc string // of lockedURL
	hashed      bool
}

type originKind int

const (
	workerIndex originKind = iota // PyPI, or the site's mirror of it
	lockedURL                     // any other index
	ownURL                        // the requirement itself specifies a repository or a file
)

// batch has the requirements of one origin.
type batch struct {
	origin
	given   []string
	located []string // the same packages, as this host installs them
}

// installFunc runs the installer for a requirements text, with additional entries of .netrc.
type installFunc func(requirements, netrc string, options ...string) error

// installLocked installs the lock of a project.
func (r *runner) installLocked(ctx context.Context, requirements string, install installFunc) error {
	sources, err := driverspec.DecodeSources(r.request.Values[driverspec.SourcesValue])
	if err != nil {
		return fmt.Errorf("%w: %w", ErrInstall, err)
	}
	host, err := r.platform(ctx)
	if err != nil {
		return fmt.Errorf("%w: examine %s: %w", ErrInstall, r.request.Python, err)
	}
	lines := strings.Split(strings.TrimSpace(requirements), "\n")
	if host.python == sources.Python {
		return r.installBatches(ctx, lines, sources, host, install)
	}
	mismatch := fmt.Sprintf("the project is locked for Python %s, but %s selects Python %s; submit it with %s=%[3]s",
		sources.Python, appconf.PysparkPythonKey, host.python, appconf.PythonVersionKey)
	fmt.Fprintf(r.request.Output, "Warning: packages from PyPI get the locked versions, but their hashes are not "+
		"checked, because %s\n", mismatch)
	if err := r.installBatches(ctx, lines, sources, host, install); err != nil {
		return fmt.Errorf("%s: %w", mismatch, err)
	}
	return nil
}

func (r *runner) installBatches(ctx context.Context, lines []string, sources driverspec.Sources, host platform,
	install installFunc) error {
	options := slices.DeleteFunc(slices.Clone(lines), isPackage)
	withoutIndexes := slices.DeleteFunc(slices.Clone(options), indexLine.MatchString)
	options, indexLogins := r.withBuildIndexes(options, sources)
	for _, b := range r.batches(lines, sources, host) {
		run := func(options, packages []string, netrc string) error {
			text := strings.Join(slices.Concat(options, packages), "\n")
			if b.hashed {
				return install(text, netrc, "--require-hashes")
			}
			return install(text, netrc)
		}
		var err error
		if b.kind == workerIndex {
			err = run(withoutIndexes, b.located, "")
		} else {
			err = run(options, b.located, indexLogins+b.netrc) // the last entry of a host applies
		}
		if mayBeMirrored := b.kind == lockedURL && b.hashed; err != nil && mayBeMirrored && ctx.Err() == nil {
			fmt.Fprintln(r.request.Output, "Searching the worker's package index for files with the locked hashes")
			if run(withoutIndexes, b.given, "") == nil {
				err = nil
			}
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// withBuildIndexes adds the project's own indexes to options, and returns their entries of .netrc.
func (r *runner) withBuildIndexes(options []string, sources driverspec.Sources) (_ []string, netrc string) {
	for _, index := range sources.BuildIndexes {
		u, err := url.Parse(index.URL)
		isSecondDefault := index.Option == "--index-url" && driverspec.IndexURL(options) != ""
		if err == nil && !isSecondDefault {
			options = append(options, index.Option+" "+u.String())
			netrc += netrcEntry(u, sources.UserFor(u, r.request.Values))
		}
	}
	return options, netrc
}

// batches groups the packages among the lines of a lock by their origins.
func (r *runner) batches(lines []string, sources driverspec.Sources, host platform) (all []batch) {
	for _, line := range lines {
		if !isPackage(line) {
			continue
		}
		from, located := r.locate(line, sources, host)
		i := slices.IndexFunc(all, func(b batch) bool { return b.origin == from })
		if i < 0 {
			i, all = len(all), append(all, batch{origin: from})
		}
		all[i].given, all[i].located = append(all[i].given, line), append(all[i].located, located)
	}
	return all
}

// locate returns the origin of a package, and the requirement for this host's file.
func (r *runner) locate(line string, sources driverspec.Sources, host platform) (from origin, located string) {
	m := lockedLine.FindStringSubmatch(line)
	if m == nil {
		return origin{kind: ownURL, hashed: hashOption.MatchString(line)}, line
	}
	name, marker, hashes := m[1], m[2], m[3]
	var best *url.URL
	var hash string
	bestRank, isOnPyPI := unsuitable, true
	for _, option := range hashOption.FindAllStringSubmatch(hashes, -1) {
		file, isElsewhere := sources.Files[option[1]]
		isOnPyPI = isOnPyPI && !isElsewhere
		if u, err := url.Parse(file.URL); isElsewhere && err == nil && host.rank(u.Path) > bestRank {
			best, hash, bestRank = u, option[1], host.rank(u.Path)
		}
	}
	switch {
	case isOnPyPI && host.python != sources.Python: // the lock lacks the wheels for this version
		return origin{kind: workerIndex}, strings.TrimSuffix(line, hashes)
	case best == nil:
		return origin{kind: workerIndex, hashed: true}, line
	}
	from = origin{kind: lockedURL, host: best.Host, hashed: !sources.Files[hash].Unhashed,
		netrc: netrcEntry(best, sources.UserFor(best, r.request.Values))}
	located = name + " @ " + best.String() + marker
	if from.hashed {
		located += " --hash=" + hash
	}
	return from, located
}

// isLocked reports whether the requirements are the lock of a project.
func (r *Request) isLocked() bool { return r.resolved && r.Values[driverspec.SourcesValue] != "" }

// valuesWithoutSources returns the values that can change what a line of a lock installs.
func (r *Request) valuesWithoutSources() map[string]string {
	values := maps.Clone(r.Values)
	delete(values, driverspec.SourcesValue)
	return values
}

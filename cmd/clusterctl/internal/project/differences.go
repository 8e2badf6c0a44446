package project

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/redact"
)

var (
	requirementName = regexp.MustCompile(`^[\w.-]+`)
	// tooling matches packages that run or check a program, and that programs do not import.
	tooling = regexp.MustCompile(`^(pip|setuptools|wheel|uv|ruff|mypy|black|ipykernel|notebook|(jupyter|pytest).*)$`)
)

// abridged returns a list for a message.
func abridged(items []string) string {
	const most = 12
	if len(items) > most {
		return fmt.Sprintf("%s and %d more", strings.Join(items[:most], ", "), len(items)-most)
	}
	return strings.Join(items, ", ")
}

// atPatchLevel omits the entries that are only for other patch levels than that of the local Python.
func (p *project) atPatchLevel(all packages) packages {
	return slices.DeleteFunc(slices.Clone(all), func(pkg lockedPackage) bool {
		return strings.Contains(pkg.Marker, "python_full_version") && !mayApply(pkg.Marker, p.fullVersion())
	})
}

// reportDifferences reports how the cluster's packages differ from the user's.
func (p *project) reportDifferences(locked packages) {
	var differences []string
	applicable := p.atPatchLevel(locked)
	for _, d := range p.laptop.Distributions {
		pkg := applicable.find(d.Name)
		if pkg == nil || !p.laptop.Active || pkg.isAt(d.path()) || pkg.isAt(p.root) {
			continue
		}
		if pkg.Directory != nil {
			differences = append(differences,
				fmt.Sprintf("%s from %s (here: %s)", d.Name, pkg.Directory.Path, cmp.Or(d.path(), d.Version)))
		} else if here := d.asLocked(); !sameRevision(here, *pkg) && here.Version != "" {
			differences = append(differences, fmt.Sprintf("%s %s (here: %s)", d.Name, pkg.revision(), here.revision()))
		} else if d.Origin.URL != "" && pkg.isFromIndex() {
			differences = append(differences,
				fmt.Sprintf("%s from an index (here: %s)", d.Name, redact.URL(d.Origin.URL)))
		}
	}
	if len(differences) > 0 {
		p.Warn("warning: the cluster gets other packages than %s has: %s", p.laptop.Prefix, abridged(differences))
	}
	if names := p.undeclared(locked); len(names) > 0 {
		newSource := requirementsFile
		if p.manifest.Project.Name != "" {
			newSource = pyprojectFile
		}
		p.Warn("note: not installed on the cluster: %s. If your code imports one of these, add it to the "+
			"dependencies in %s", abridged(names), filepath.Base(cmp.Or(p.manifest.source, newSource)))
	}
}

// undeclared returns the packages that the user has but the cluster does not get, the most recently
// installed first. It omits those that are installed only because another package requires them.
func (p *project) undeclared(locked packages) (names []string) {
	nameOf := func(requirement string) string { return normalized(requirementName.FindString(requirement)) }
	required, installedAt := map[string]bool{}, map[string]time.Time{}
	for _, d := range p.laptop.Distributions {
		installedAt[d.Name] = modified(d.Info)
		for _, requirement := range d.Requires {
			if !strings.Contains(requirement, "extra ==") {
				required[nameOf(requirement)] = true
			}
		}
	}
	for _, d := range p.laptop.Distributions {
		if p.laptop.Active && !required[d.Name] && d.path() != p.root {
			names = append(names, d.Name)
		}
	}
	for _, entry := range p.manifest.DependencyGroups["dev"] { // uv run would install them
		if requirement, ok := entry.(string); ok && !slices.Contains(names, nameOf(requirement)) {
			names = append(names, nameOf(requirement))
		}
	}
	slices.SortStableFunc(names, func(a, b string) int { return installedAt[b].Compare(installedAt[a]) })
	return slices.DeleteFunc(names, func(name string) bool {
		return locked.find(name) != nil || slices.Contains(excluded, name) || tooling.MatchString(name)
	})
}

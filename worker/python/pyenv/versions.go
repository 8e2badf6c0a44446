package pyenv

import (
	"context"
	"crypto/sha256"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/cachedir"
)

// versions has the versions of packages by their names.
type versions map[string]string

var metadataDir = regexp.MustCompile(`^([\w.]+)-(\d[\w.+!]*)\.dist-info$`)

func sitePackages(env string) string {
	dirs, _ := os.ReadDir(filepath.Join(env, "lib")) // the build has created it
	for _, dir := range dirs {
		if strings.HasPrefix(dir.Name(), "py") {
			return filepath.Join(env, "lib", dir.Name(), "site-packages")
		}
	}
	return ""
}

// installed returns the packages that an environment has from an index, except those that venv itself adds.
func (r *Request) installed(env string) versions {
	found := versions{}
	_ = r.Account.Do(func() error { // the account controls the directory
		dir := sitePackages(env)
		entries, err := os.ReadDir(dir)
		for _, e := range entries {
			m := metadataDir.FindStringSubmatch(e.Name())
			if m == nil || m[1] == "pip" || m[1] == "setuptools" {
				continue
			}
			if _, err := os.Lstat(filepath.Join(dir, e.Name(), "direct_url.json")); err != nil {
				found[strings.ToLower(m[1])] = m[2]
			}
		}
		return err
	})
	return found
}

// agree reports whether each package that both have has the same version. Hosts of two platforms have other packages.
func (v versions) agree(other versions) bool {
	for name, version := range v {
		if theirs, has := other[name]; has && theirs != version {
			return false
		}
	}
	return true
}

// pinsOf returns the versions in lines of the form NAME==VERSION.
func pinsOf(requirements string) versions {
	pins := versions{}
	for line := range strings.FieldsSeq(requirements) {
		if name, version, ok := strings.Cut(line, "=="); ok {
			pins[strings.ReplaceAll(name, "-", "_")] = version
		}
	}
	return pins
}

func (v versions) constraints() (lines []string) {
	for _, name := range slices.Sorted(maps.Keys(v)) {
		lines = append(lines, name+"=="+v[name])
	}
	return lines
}

// ensurePinned is Ensure for a request that may have pins. It prefers the entry without them if that agrees, which it
// always does on the worker from which they come.
func (c *Cache) ensurePinned(ctx context.Context, r Request) (dir string, installed versions, err error) {
	if r.resolved {
		r.pins = nil
		dir, err = c.Ensure(ctx, &r)
		return dir, nil, err
	}
	unpinned := r
	unpinned.pins = nil
	if e, err := c.entryOf(ctx, &unpinned); err == nil && e.usable() && r.installed(e.path("env")).agree(r.pins) {
		r = unpinned
	}
	if dir, err = c.Ensure(ctx, &r); err != nil {
		return "", nil, err
	}
	return dir, r.installed(dir), nil
}

// A resolved list that extends an earlier one, as after uv add, begins with hard links to that environment's files.

// fingerprints returns one for each line of a resolved request. They are equal only for the same owner, interpreter and
// installer options.
func (r *Request) fingerprints() (all []string) {
	lines, family := strings.Split(r.Requirements, "\n"), *r
	family.Requirements = strings.Join(slices.DeleteFunc(slices.Clone(lines), isPackage), "\n")
	family.Values = r.valuesWithoutSources()
	key, err := family.key(nil)
	if err != nil || !r.resolved {
		return nil
	}
	for _, line := range lines {
		all = append(all, fmt.Sprintf("%x", sha256.Sum256([]byte(key+line))))
	}
	return all
}

func isPackage(line string) bool { return !strings.HasPrefix(line, "-") }

// lockSeed returns the largest environment that has only packages of a request, and the requirements that it lacks.
// dir is "" if there is none.
func (c *Cache) lockSeed(r *Request) (dir, rest string, unlock func()) {
	wanted := r.fingerprints()
	var seed entry
	var present []string
	for _, listed := range cachedir.List(c.cfg.Dir) {
		text, _ := os.ReadFile(entry(listed.Dir).path("lines")) // only complete entries have it
		lines := strings.Fields(string(text))
		hasOthers := slices.ContainsFunc(lines, func(line string) bool { return !slices.Contains(wanted, line) })
		if !hasOthers && len(lines) > len(present) {
			seed, present = entry(listed.Dir), lines
		}
	}
	if seed == "" {
		return "", r.Requirements, func() {}
	}
	unlock, err := cachedir.TryLock(seed.lock())
	if err != nil {
		return "", r.Requirements, func() {}
	} else if !seed.usable() {
		return "", r.Requirements, unlock
	}
	for i, line := range strings.Split(r.Requirements, "\n") {
		if !isPackage(line) || !slices.Contains(present, wanted[i]) {
			rest += line + "\n"
		}
	}
	return seed.path("env"), rest, unlock
}

package project

import (
	"cmp"
	"crypto/sha256"
	"encoding/json"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
)

// cacheVariable has a directory in which firesteel.session() retains builds and resolutions until
// its process exits. uv's own cache does not spare a notebook this work after each edit: a build has
// a fresh copy of its library, and a resolution hashes all files from a local index again.
const cacheVariable = "FIRESTEEL_PACK_CACHE"

// IsCalledBySession reports whether firesteel.session() has started this process. Nothing else sets its variable.
func IsCalledBySession() bool { return os.Getenv(cacheVariable) != "" }

// isStatic reports whether a build of the library depends only on its files, and not on Git.
func (lib library) isStatic() bool {
	version := cmp.Or(lib.Project.Version, lib.Tool.Poetry.Version)
	hasVersion := version != "" && version != "0.0.0" // which plugins replace
	return hasVersion && len(lib.Project.Dynamic) == 0 && lib.versionFile() == "" && !exists(lib.root, "setup.py")
}

// buildEntry returns the directory for a build, or "" if it cannot be cached.
func (p *project) buildEntry(lib library, editable bool) string {
	cache := os.Getenv(cacheVariable)
	if cache == "" || !lib.isStatic() {
		return ""
	}
	key := sha256.New()
	fmt.Fprintln(key, lib.root, p.Version, editable)
	for _, f := range lib.files {
		isMetadata := slices.Contains(buildFiles, f.name) || strings.HasPrefix(f.name, "README")
		var content []byte
		if needed := isMetadata || !editable; needed && !f.info.IsDir() {
			var err error
			if content, err = os.ReadFile(f.path); err != nil {
				return ""
			}
		}
		fmt.Fprintf(key, "%q %s %x\n", f.name, f.info.Mode(), sha256.Sum256(content))
	}
	return filepath.Join(cache, fmt.Sprintf("%.16x", key.Sum(nil)))
}

// storeBuild copies an installation into an entry.
func storeBuild(site, entry string) error {
	partial, err := os.MkdirTemp(filepath.Dir(entry), "partial-")
	if err != nil {
		return err
	}
	defer os.RemoveAll(partial)
	if err := os.CopyFS(partial, os.DirFS(site)); err != nil {
		return err
	}
	return os.Rename(partial, entry)
}

// hasStaticDependencies reports whether cached knows all files that declare the dependencies.
func (m manifest) hasStaticDependencies() bool {
	if filepath.Base(m.source) == requirementsFile {
		return !slices.ContainsFunc(m.requirements, includeOption.MatchString)
	}
	return len(m.Project.Dependencies) > 0 && len(m.Tool.UV.Sources) == 0
}

var includeOption = regexp.MustCompile(`^(-[rc]|--(requirement|constraint))`)

// cached returns the result of compute, or an earlier one for equal inputs and settings. compute also
// reports whether its result can be reused.
func cached[T any](p *project, compute func() (T, bool, error), inputs ...any) (T, error) {
	cache := os.Getenv(cacheVariable)
	inputs = append(inputs, p.root, p.Version, p.manifest.settings, p.manifest.requirements, p.configuration())
	key, err := json.Marshal(inputs)
	enabled := err == nil && cache != "" && len(p.manifest.wheelDirs) == 0
	entry := filepath.Join(cache, fmt.Sprintf("%x.json", sha256.Sum256(key)))
	var earlier T
	if enabled && json.Unmarshal([]byte(readText(entry)), &earlier) == nil {
		return earlier, nil
	}
	result, reusable, err := compute()
	if err != nil || !enabled || !reusable {
		return result, err
	}
	encoded, err := json.Marshal(result)
	_ = os.WriteFile(entry, encoded, 0o600) // a missing or partial entry is computed again
	return result, err
}

// cachedResolution reuses a resolution if all packages come from indexes, whose files never change.
func (p *project) cachedResolution(resolve func() (packages, error), inputs ...any) (packages, error) {
	return cached(p, func() (packages, bool, error) {
		resolved, err := resolve()
		mayChange := slices.ContainsFunc(resolved, func(pkg lockedPackage) bool { return !pkg.isFromIndex() })
		return resolved, !mayChange, err
	}, inputs...)
}

// configuration returns the variables and the content of the files that configure uv.
func (p *project) configuration() (texts []string) {
	for _, variable := range slices.Sorted(slices.Values(os.Environ())) {
		name, _, _ := strings.Cut(variable, "=")
		if strings.HasPrefix(name, "UV_") || slices.Contains(p.manifest.references(), name) {
			texts = append(texts, variable)
		}
	}
	for dir := range upwards(p.root) {
		texts = append(texts, readText(dir, pyprojectFile), readText(dir, "uv.toml"))
	}
	for _, dir := range []string{"/etc", "$HOME/.config", "$XDG_CONFIG_HOME", "$APPDATA", "$PROGRAMDATA"} {
		texts = append(texts, readText(os.ExpandEnv(dir), "uv", "uv.toml"))
	}
	return append(texts, readText(os.Getenv("UV_CONFIG_FILE")))
}

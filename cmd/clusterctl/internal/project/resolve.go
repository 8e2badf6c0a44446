package project

import (
	"cmp"
	"context"
	"fmt"
	"path/filepath"
	"regexp"
	"runtime"
	"slices"
	"strings"

	"github.com/BurntSushi/toml"
)

var (
	editableRepository = regexp.MustCompile(`^(?:-e|--editable)[\s=]*(git\+.*)`)
	constraintOption   = regexp.MustCompile(`^(?:-c|--constraint)[\s=]*(.+)`)
	// validVersion and validName exclude what uv rejects, such as the versions of some system packages.
	validVersion = regexp.MustCompile(`^(\d+!)?\d+(\.\d+)*((a|b|rc)\d+)?(\.post\d+)?(\.dev\d+)?(\+\w+(\.\w+)*)?$`)
	validName    = regexp.MustCompile(`^[a-z0-9]+(-[a-z0-9]+)*$`)
)

// resolve lets uv lock the project's declared dependencies, with the known versions if possible.
func (p *project) resolve(ctx context.Context, known packages) (packages, error) {
	if p.manifest.source == "" {
		return nil, nil
	}
	var resolved packages
	inputs, err := p.inputs(ctx)
	if options := p.manifest.installerOptions(); err == nil && len(options) > 0 && p.hasCompiledRequirements() {
		var file string
		file, err = p.writeInput("options.txt", options...)
		inputs = append(inputs, file)
	}
	constraints := p.sourceConstraints()
	compile := func() (packages, error) { return p.compile(ctx, inputs, constraints, known) }
	if err == nil && p.manifest.hasStaticDependencies() {
		resolved, err = p.cachedResolution(compile, p.manifest.source, constraints, known, p.pins)
	} else if err == nil {
		resolved, err = compile()
	}
	if err != nil && strings.Contains(err.Error(), "--index-strategy") {
		err = fmt.Errorf("%w; for that, set UV_INDEX_STRATEGY=unsafe-best-match on this host", err)
	}
	if err != nil && len(p.pins) > 0 && strings.Contains(err.Error(), "conflicting URLs") {
		err = fmt.Errorf("%w; if the project has changed, lock it again, and install its dependencies", err)
	}
	if err != nil && len(p.manifest.Tool.Poetry.Source) > 0 {
		err = fmt.Errorf("%w; Poetry's logins are not used, so if the source NAME needs one, set "+
			"UV_INDEX_NAME_USERNAME and UV_INDEX_NAME_PASSWORD", err)
	}
	if err != nil {
		return nil, fmt.Errorf("cannot resolve %s: %w", p.manifest.source, p.withIndexHint(err))
	}
	return resolved, nil
}

// resolveWithIndexes is like resolve, with indexes that precede those of this host and the project.
func (p *project) resolveWithIndexes(ctx context.Context, urls []string, known packages) (packages, error) {
	if p.manifest.source == "" {
		return nil, nil
	}
	var options []string
	for _, url := range urls {
		options = append(options, "--extra-index-url "+url)
	}
	file, errFile := p.writeInput("more-indexes.txt", options...) // a command line would show their passwords
	inputs, err := p.inputs(ctx)
	if err := cmp.Or(errFile, err); err != nil {
		return nil, err
	}
	return p.compile(ctx, slices.Concat([]string{file}, inputs), p.sourceConstraints(), known)
}

// inputs returns the arguments of uv pip compile that specify the project's dependencies.
func (p *project) inputs(ctx context.Context) ([]string, error) {
	switch m := p.manifest; {
	case p.usesInlineMetadata():
		script, err := p.scriptForUV()
		return []string{script}, err
	case m.isVirtualWorkspace():
		return p.workspaceInputs(ctx)
	case slices.ContainsFunc(m.requirements, editableRepository.MatchString): // only pip accepts these
		var lines []string
		for _, line := range m.requirements {
			if option := constraintOption.FindStringSubmatch(line); option != nil && exists(p.root, option[1]) {
				line = "-c " + fileURL(filepath.Join(p.root, option[1]))
			}
			lines = append(lines, editableRepository.ReplaceAllString(line, "$1"))
		}
		file, err := p.writeInput(requirementsFile, lines...)
		return []string{file}, err
	}
	sources, err := p.poetrySources()
	source := p.manifest.source
	if err == nil && p.manifest.isPoetryApplication() && filepath.Base(source) == pyprojectFile {
		source, err = p.poetryPackage()
	}
	return append(sources, source), err
}

// workspaceInputs returns all members. Of a member that is no package, only the dependencies count.
func (p *project) workspaceInputs(ctx context.Context) (inputs []string, err error) {
	members, err := p.uv(ctx, "workspace", "list", "--paths")
	if err != nil {
		return nil, err
	}
	var editable []string
	for line := range strings.Lines(members) {
		dir := strings.TrimSuffix(line, "\n")
		s, err := settingsOf(dir)
		if err != nil {
			return nil, err
		}
		if s.isPackage(dir) {
			editable = append(editable, "-e "+fileURL(dir))
		} else {
			inputs = append(inputs, filepath.Join(dir, pyprojectFile))
		}
	}
	file, err := p.writeInput("members.txt", editable...)
	return append(inputs, file), err
}

// compile runs uv pip compile. A universal resolution has the files for all kinds of workers, but
// it fails if a site's index lacks the packages of other platforms, and it is empty if the project's
// tool.uv.environments exclude Linux. It then resolves for Linux only.
func (p *project) compile(ctx context.Context, inputs, constraints []string, known packages) (packages, error) {
	const never = " ; python_version < '0'" // older versions of uv have no --excludes
	overrides, errOverrides := p.writeInput("excluded.txt", strings.Join(excluded, never+"\n")+never)
	limits, errLimits := p.writeInput("constraints.txt", constraints...)
	preferences, errPreferences := toml.Marshal(p.preferences(known))
	if err := cmp.Or(errOverrides, errLimits, errPreferences); err != nil {
		return nil, err
	}
	run := func(python string, platform ...string) (packages, error) {
		output, err := p.writeInput(pylockFile, string(preferences))
		if err != nil {
			return nil, err
		}
		command := p.withPython("pip", "compile", "--quiet", "--python-version", python, "--output-file", output,
			"--overrides", fileURL(overrides), "--constraints", fileURL(limits))
		if _, err := p.uv(ctx, slices.Concat(command, platform, inputs)...); err != nil {
			return nil, err
		}
		lock, err := readLock(output)
		if err != nil {
			return nil, err
		}
		return lock.Packages.forWorkers(p.Version)
	}
	// A worker may have a lower patch level, so the local one is used only if a package requires it.
	for _, python := range slices.Compact([]string{p.Version, p.fullVersion()}) {
		if resolved, err := run(python, "--universal"); err == nil && len(resolved) > 0 {
			return resolved, nil
		}
	}
	return run(p.fullVersion(), forLinux()...)
}

// forLinux returns the options of uv pip that select the platform of a worker.
func forLinux() []string {
	if runtime.GOOS == "linux" {
		return nil
	}
	return []string{"--python-platform", "linux"}
}

// preferences returns an output file for uv pip compile, which keeps its versions and commits.
func (p *project) preferences(known packages) pylock {
	lock := pylock{LockVersion: "1.0", CreatedBy: "firesteel", Packages: packages{}}
	for _, pkg := range known {
		if pkg.VCS != nil && !fullCommit.MatchString(pkg.VCS.Commit) {
			continue
		}
		if pkg.VCS != nil && pkg.Version == "" { // only its commit counts
			pkg.Version = "0"
		}
		if !validName.MatchString(pkg.Name) || !validVersion.MatchString(pkg.Version) {
			continue
		}
		lock.Packages = append(lock.Packages, lockedPackage{Name: pkg.Name, Version: pkg.Version, VCS: pkg.VCS})
		if pin := p.solePin(pkg.Name); pin != nil && pin.Index != "" {
			lock.Packages = append(lock.Packages, lockedPackage{Name: pkg.Name, Version: pkg.Version, Index: pin.Index})
		}
		for _, index := range p.manifest.indexes { // for a package that is tied to one, only its entries count
			if strings.Contains(index.URL, "://") {
				lock.Packages = append(lock.Packages,
					lockedPackage{Name: pkg.Name, Version: pkg.Version, Index: index.URL})
			}
		}
	}
	return lock
}

package project

import (
	"cmp"
	"context"
	_ "embed"
	"encoding/json"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/subprocess"
	"github.com/firesteel/firesteel/lib/textfile"
)

const pythonVersionFile = ".python-version"

//go:embed inspect_environment.py
var inspectScript string

var (
	minorVersion = regexp.MustCompile(`\b3\.\d+`)
	lowestPython = regexp.MustCompile(`([>~=]=|[~^])\s*3\.\d+`)
)

// environment describes an interpreter on this host.
type environment struct {
	Version, Prefix string
	Patch           int
	// Active is set if the user runs the project in it, so that the cluster should match it.
	Active          bool
	Distributions   []distribution
	StandardModules []string
	AddedPath       []string // the directories that .pth files add to the module search path
}

// distribution is an installed package.
type distribution struct {
	Name, Version, Installer string
	Requires                 []string
	Info                     string // its dist-info directory
	// Origin is its direct_url.json (PEP 610), which a package from an index does not have.
	Origin struct {
		URL, Subdirectory string
		VCS               *struct {
			Commit   string `json:"commit_id"`
			Revision string `json:"requested_revision"`
		} `json:"vcs_info"`
	}
	Editable bool
	// Layout is nil unless it is editable, and Python imports it directly from its source files.
	Layout *struct {
		Roots   []string          // directories on the module search path
		Mapping map[string]string // paths of single packages and modules, without .py
		Files   []string          // data files that are installed as copies
	}
}

// path returns the existing directory or file from which the package was installed, or "".
func (d distribution) path() string {
	path := pathOfURL(d.Origin.URL)
	if d.Origin.VCS != nil || !exists(path) {
		return ""
	}
	return absolute(path, d.Origin.Subdirectory)
}

// installedFrom returns the package that was installed from a path, or nil.
func (e environment) installedFrom(path string) *distribution {
	if i := slices.IndexFunc(e.Distributions, func(d distribution) bool { return d.path() == path }); i >= 0 {
		return &e.Distributions[i]
	}
	return nil
}

func (d distribution) asLocked() lockedPackage {
	pkg := lockedPackage{Name: d.Name, Version: d.Version}
	if vcs := d.Origin.VCS; vcs != nil {
		pkg.VCS = fromRepository(d.Origin.URL, vcs.Revision, vcs.Commit, d.Origin.Subdirectory).VCS
	}
	return pkg
}

// inspect returns the packages of an interpreter, or those in a directory if one is given.
func (p *project) inspect(ctx context.Context, python string, dir ...string) (env environment, err error) {
	cmd := subprocess.Command(ctx, python, append([]string{"-B", "-E", "-c", inspectScript}, dir...)...)
	stderr := &subprocess.Output{Limit: 2 << 10}
	cmd.Dir, cmd.Stderr = p.scratch, stderr
	out, err := subprocess.Stdout(cmd, 16<<20)
	if err == nil {
		out = strings.TrimSpace(out)
		err = json.Unmarshal([]byte(out[strings.LastIndexByte(out, '\n')+1:]), &env)
	}
	if err != nil {
		return env, fmt.Errorf("cannot list the packages of %s: %w %s", python, err, stderr)
	}
	var imported []distribution
	seen := map[string]bool{"": true}
	for _, d := range env.Distributions {
		d.Name = normalized(d.Name)
		if d.Installer == "conda" { // its origin is a directory on the host that has built it
			d.Origin.URL = ""
		}
		if !seen[d.Name] {
			seen[d.Name], imported = true, append(imported, d)
		}
	}
	env.Distributions = imported
	return env, nil
}

// findPython sets Version, and also Python and laptop if this host has a suitable interpreter.
func (p *project) findPython(ctx context.Context) (err error) {
	givenPython, givenVersion := p.Python != "", p.Version != ""
	notFound := p.findInterpreter(ctx)
	if notFound != nil && givenPython {
		return fmt.Errorf("interpreter not found: %w", notFound)
	} else if notFound == nil {
		if p.laptop, err = p.inspect(ctx, p.Python); err != nil {
			return err
		}
	}
	p.laptop.Active = p.laptop.Active || givenPython
	required := p.manifest.requiresPython()
	p.Version = cmp.Or(p.Version, p.laptop.Version, p.pinnedPython(),
		minorVersion.FindString(lowestPython.FindString(required)))
	switch {
	case p.Version == "":
		return fmt.Errorf("unknown Python version: write it into .python-version (%w)", notFound)
	case allowsPython(required, p.Version):
	case p.laptop.Active, givenVersion:
		p.Warn("warning: the project requires Python %s, but runs with %s, which you have selected",
			required, p.Version)
	default:
		return fmt.Errorf("wrong Python version: the project requires %s, but would run with %s; activate its "+
			"environment, or write the version into .python-version", required, p.Version)
	}
	return nil
}

// fullVersion returns Version with the patch level of the local interpreter, if that is the same version.
func (p *project) fullVersion() string {
	if p.laptop.Version != p.Version {
		return p.Version
	}
	return fmt.Sprintf("%s.%d", p.Version, p.laptop.Patch)
}

func (p *project) findInterpreter(ctx context.Context) error {
	find := []string{"python", "find"}
	switch {
	case filepath.IsAbs(p.Python) && !isDir(p.Python):
		return nil
	case p.Python != "":
		find = append(find, "--no-project", p.Python)
	case p.usesInlineMetadata():
		script, err := p.scriptForUV()
		if err != nil {
			return err
		}
		find = append(find, "--script", script)
	case hasOnlySelection(p.root) && !exists(p.root, pythonVersionFile):
		// uv would take that file for a project, and overlook the Python version of the parent directories.
		find = append(find, "--project", filepath.Dir(p.root))
	}
	path, err := p.uv(ctx, find...)
	p.Python = strings.TrimSpace(path)
	return err
}

// pinnedPython returns the minor version in the nearest .python-version, or "".
func (p *project) pinnedPython() string {
	dir := nearest(p.root, pythonVersionFile)
	if dir == "" {
		return ""
	}
	text, _ := textfile.ReadLenient(filepath.Join(dir, pythonVersionFile)) // uv has reported an unreadable file
	version := minorVersion.FindString(commentLine.ReplaceAllString(string(text), ""))
	if dir != p.root && !allowsPython(p.manifest.requiresPython(), version) { // it is meant for other projects
		return ""
	}
	return version
}

// scriptForUV returns the script, or a copy if a byte order mark hides its metadata from uv.
func (p *project) scriptForUV() (string, error) {
	raw, err := textfile.ReadRaw(p.Script)
	source, hasMark := strings.CutPrefix(string(raw), "\uFEFF")
	if err != nil || !hasMark || !strings.HasPrefix(source, "# ///") {
		return p.Script, err
	}
	return p.writeInput(filepath.Join("script", filepath.Base(p.Script)), source)
}

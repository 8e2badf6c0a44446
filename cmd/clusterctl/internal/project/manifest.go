package project

import (
	"cmp"
	"fmt"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/textfile"
)

const (
	pyprojectFile    = "pyproject.toml"
	requirementsFile = "requirements.txt"
)

// manifest is what uv's output does not tell about a project.
type manifest struct {
	// settings are those of the script's inline metadata, or else of pyproject.toml.
	settings
	// source is the file that lists the dependencies; "" if there is none.
	source string
	// requirements has the lines of that file if it is a requirements file, or else the options
	// of a requirements.txt that was compiled from it.
	requirements []string
	requiresUV   string
	// indexes, urls and buildIndexes are only those in the project's own files, because the workers
	// have their own configuration.
	indexes      []index
	urls         []string
	buildIndexes []driverspec.BuildIndex
	// wheelDirs are the directories with distributions that the project specifies by relative paths.
	wheelDirs []string
}

var (
	inlineMetadata = regexp.MustCompile(`(?m)^# /// script\n((?:#(?: .*)?\n)*?)# ///$`)
	inlineStart    = regexp.MustCompile(`(^|[\r\n])# /// script\s`)
	commentPrefix  = regexp.MustCompile(`(?m)^# ?`)
	commentLine    = regexp.MustCompile(`(?m)^\s*#.*`)
	findLinks      = regexp.MustCompile(`^(?:-f|--find-links)[\s=]*(.+)`)
	// urlWithLogin matches a URL that has credentials, or may get them from a variable.
	urlWithLogin = regexp.MustCompile(`(https?://[^\s"'/]*(@|\$\{)|\$\{)[^\s"']*`)
)

func (m manifest) requiresPython() string {
	ofPoetry, _ := m.Tool.Poetry.Dependencies["python"].(string)
	return cmp.Or(m.RequiresPython, m.Project.RequiresPython, ofPoetry)
}

// isVirtualWorkspace reports whether the project is the root of a workspace, but no member of it.
func (m manifest) isVirtualWorkspace() bool {
	return m.Project.Name == "" && m.Tool.UV.Workspace != nil
}

// references returns the names of the variables in the project's URLs and requirements.
func (m manifest) references() []string { return driverspec.References(strings.Join(m.urls, " ")) }

func (p *project) usesInlineMetadata() bool { return p.Script != "" && p.manifest.source == p.Script }

func (p *project) readManifest() error {
	if err := p.readInlineMetadata(); err != nil {
		return err
	}
	if !p.hasFiles || p.usesInlineMetadata() {
		return p.readSharedSettings()
	}
	m, pyproject := &p.manifest, filepath.Join(p.root, pyprojectFile)
	if exists(pyproject) {
		if err := m.readFile(pyproject, &m.settings, &m.Tool.UV); err != nil {
			return err
		}
	}
	if err := p.readSharedSettings(); err != nil {
		return err
	}
	m.indexes = append(m.indexes, m.Tool.Poetry.Source...)
	isPoetry := len(m.Tool.Poetry.Dependencies) > 0
	fromBackend := slices.Contains(m.Project.Dynamic, "dependencies") || isPoetry
	switch {
	case len(m.Project.Dependencies) > 0, m.isVirtualWorkspace(), fromBackend && !m.isPoetryApplication():
		m.source = pyproject
	case exists(p.root, requirementsFile):
		m.source = filepath.Join(p.root, requirementsFile)
		return p.readRequirements()
	case exists(p.root, "setup.py"):
		m.source = filepath.Join(p.root, "setup.py")
	case m.isPoetryApplication():
		m.source = pyproject
	case exists(p.root, "setup.cfg") && m.isPackage(p.root):
		m.source = pyproject // uv asks its build backend
	case exists(p.root, "Pipfile"), exists(p.root, "environment.yml"):
		p.Warn("warning: Pipfile and environment.yml are not read; list the dependencies in %s or %s", pyprojectFile,
			requirementsFile)
	case m.Project.Name != "" && nearest(p.root, uvLockFile) != "":
		m.source = pyproject
	}
	return nil
}

func (p *project) readInlineMetadata() error {
	if !strings.HasSuffix(p.Script, ".py") {
		return nil
	}
	source, err := textfile.ReadLenient(p.Script)
	if err != nil {
		return err
	}
	block := inlineMetadata.FindStringSubmatch(strings.ReplaceAll(string(source), "\r\n", "\n"))
	if block == nil && inlineStart.Match(source) {
		return fmt.Errorf("invalid %s: its inline metadata must begin with the line \"# /// script\", have only "+
			"comments, and end with the line \"# ///\"", p.Script)
	} else if block == nil {
		return nil
	}
	m := &p.manifest
	m.source = p.Script
	text := commentPrefix.ReplaceAllString(block[1], "")
	var document selectionDocument
	if decodeTOML(p.Script, text, &document) == nil && document.Tool.Firesteel != nil {
		return fmt.Errorf("invalid %s: inline metadata cannot have %s; move it to the project's %s", p.Script,
			selectionTable, pyprojectFile)
	}
	return m.read(p.Script, text, &m.settings, &m.Tool.UV)
}

func (p *project) readRequirements() (err error) {
	m := &p.manifest
	m.requirements, err = driverspec.ReadRequirementLines(filepath.Join(p.root, requirementsFile), p.getenv)
	for i, line := range m.requirements {
		m.urls = append(m.urls, urlWithLogin.FindAllString(line, -1)...)
		if option := findLinks.FindStringSubmatch(line); option != nil && m.addWheelDir(p.root, option[1]) {
			m.requirements[i] = "--find-links " + fileURL(filepath.Join(p.root, option[1]))
		}
	}
	return err
}

// readSharedSettings reads the nearest uv.toml, or the root of the project's workspace.
func (p *project) readSharedSettings() error {
	for dir := range upwards(p.root) {
		var s settings
		if exists(dir, "uv.toml") {
			return p.manifest.readFile(filepath.Join(dir, "uv.toml"), &s.Tool.UV, &s.Tool.UV)
		}
		if parent, err := settingsOf(dir); err == nil && dir != p.root && parent.Tool.UV.Workspace != nil {
			return p.manifest.readFile(filepath.Join(dir, pyprojectFile), &s, &s.Tool.UV)
		}
	}
	return nil
}

func (m *manifest) readFile(file string, into any, uv *uvSettings) error {
	text, err := textfile.Read(file)
	if err != nil {
		return err
	}
	return m.read(file, string(text), into, uv)
}

// read decodes TOML into a value of which uv is a part, and adds that part to the manifest.
func (m *manifest) read(file, text string, into any, uv *uvSettings) error {
	if err := decodeTOML(file, text, into); err != nil {
		return err
	}
	m.requiresUV = cmp.Or(m.requiresUV, strings.TrimSpace(uv.RequiredVersion))
	m.indexes = append(m.indexes, uv.Index...)
	m.buildIndexes = append(m.buildIndexes, uv.buildIndexes()...)
	for _, found := range urlWithLogin.FindAllString(commentLine.ReplaceAllString(text, ""), -1) {
		if strings.HasPrefix(found, "http") { // other tools have variables of their own
			m.urls = append(m.urls, found)
		}
	}
	for _, place := range uv.FindLinks {
		m.addWheelDir(filepath.Dir(file), place)
	}
	for _, index := range uv.Index {
		m.addWheelDir(filepath.Dir(file), index.URL)
	}
	return nil
}

// addWheelDir adds a place to wheelDirs if it is a directory relative to dir, and reports that.
func (m *manifest) addWheelDir(dir, place string) bool {
	if filepath.IsAbs(place) || !isDir(filepath.Join(dir, place)) {
		return false
	}
	m.wheelDirs = append(m.wheelDirs, filepath.Join(dir, place))
	return true
}

package project

import (
	"context"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/job/driverspec"
)

var (
	editableOption = regexp.MustCompile(`^(?:-e|--editable)[\s=]*`)
	// unnamedSource matches a requirement that is only a URL or a path.
	unnamedSource = regexp.MustCompile(`^([./]|[\w+]+:|[\w.-]+/|\S+\.whl\b)`)
	eggName       = regexp.MustCompile(`[#&]egg=([\w.-]+)`)
)

// hasCompiledRequirements reports whether requirements.txt, if it exists, only pins what another file declares.
func (p *project) hasCompiledRequirements() bool {
	return p.manifest.source != "" && filepath.Base(p.manifest.source) != requirementsFile
}

// readCompiledSources returns the direct sources in a compiled requirements.txt. If the file pins anything, its
// index options are added to the manifest.
func (p *project) readCompiledSources(ctx context.Context, pinsVersions bool) (pins packages, err error) {
	if err := p.readRequirements(); err != nil {
		return nil, err
	}
	lines := p.manifest.requirements
	var unnamed []string
	for _, line := range lines {
		requirement := editableOption.ReplaceAllString(line, "")
		isUnnamed := unnamedSource.MatchString(requirement)
		if egg := eggName.FindStringSubmatch(requirement); isUnnamed && egg != nil {
			requirement = egg[1] + " @ " + requirement
		}
		requirement = driverspec.ExpandReferences(strings.ReplaceAll(requirement, "file:///${PROJECT_ROOT}",
			fileURL(p.root)), p.getenv)
		if pin, ok := parseDirect(p.root, requirement); ok {
			if pin.Directory != nil {
				pin.Directory.Editable = editableOption.MatchString(line)
			}
			pins = append(pins, pin)
		} else if path, _, _ := strings.Cut(requirement, "["); isUnnamed && absolute(p.root, path) != p.root {
			unnamed = append(unnamed, editableRepository.ReplaceAllString(line, "$1"))
		}
	}
	p.manifest.requirements = p.manifest.installerOptions()
	if isLock := pinsVersions || len(pins)+len(unnamed) > 0; !isLock {
		p.manifest.requirements = nil
	}
	named, err := p.nameSources(ctx, unnamed)
	return p.withDeclaredRevisions(slices.Concat(pins, named)), err
}

// nameSources lets uv find the packages at some URLs and paths.
func (p *project) nameSources(ctx context.Context, lines []string) (packages, error) {
	if len(lines) == 0 {
		return nil, nil
	}
	input, err := p.writeInput("unnamed.txt", append(p.manifest.installerOptions(), lines...)...)
	if err != nil {
		return nil, err
	}
	return p.compile(ctx, []string{"--no-deps", input}, nil, nil)
}

// withDeclaredRevisions gives a pinned commit the branch or tag that the project declares for its repository. uv
// keeps a commit only for the revision from which it was resolved.
func (p *project) withDeclaredRevisions(pins packages) packages {
	declared := p.declaredSources()
	for _, pin := range pins {
		own := declared.find(pin.Name)
		isCommit := pin.VCS != nil && pin.VCS.Revision == pin.VCS.Commit
		if isCommit && own != nil && own.VCS != nil && own.origin() == pin.origin() {
			pin.VCS.URL, pin.VCS.Revision = own.VCS.URL, own.VCS.Revision
		}
	}
	return pins
}

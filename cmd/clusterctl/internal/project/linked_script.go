package project

import (
	"fmt"
	"path"
	"path/filepath"
	"regexp"
	"strings"
)

// linkedScriptDir returns the directory of the archive that corresponds to the script's __file__, in which Python
// resolves no links. It returns "" if that is outside of the project.
func (p *project) linkedScriptDir() string {
	given := p.givenScript
	if given == "" {
		return ""
	}
	if workDir, err := filepath.Abs("."); err == nil && below(workDir, given) != "" {
		given = filepath.Join(absolute("", workDir), below(workDir, given)) // unlike $PWD, Python's has no links
	}
	for dir := range upwards(filepath.Dir(given)) {
		if absolute("", dir) == p.root {
			return below(dir, filepath.Dir(given))
		}
	}
	return p.relative(absolute("", filepath.Dir(given)))
}

// resolvesLinks matches the calls with which a script finds its own target.
var resolvesLinks = regexp.MustCompile(`__file__.*\.resolve\(|(realpath|readlink)\(.*__file__`)

// checkLinkedScript examines a script to which links lead, because on the cluster they are copies. It returns an
// error if the script would find other files or modules there.
func (p *project) checkLinkedScript() error {
	if p.givenScript == "" {
		return nil
	}
	dir := p.linkedScriptDir()
	source := readText(p.Script)
	switch {
	case dir == p.relative(filepath.Dir(p.Script)):
	case dir == "" && strings.Contains(source, "__file__"):
		return fmt.Errorf("linked script: %s is outside of the project, so on the cluster, __file__ would be in the "+
			"directory of its target; submit %s instead", p.givenScript, p.Script)
	case dir == "":
	case isLink(p.givenScript) && resolvesLinks.MatchString(source):
		return fmt.Errorf("linked script: on the cluster, %s is a copy, so resolving __file__ would not lead to %s; "+
			"use __file__ without resolving it, or submit the link's target", p.givenScript, p.Script)
	default:
		p.Warn("warning: linked script: on the cluster, %s is a copy of %s, so resolving __file__ does not lead "+
			"there, and modules beside the link are imported first", path.Join(dir, filepath.Base(p.givenScript)),
			p.Script)
	}
	return nil
}

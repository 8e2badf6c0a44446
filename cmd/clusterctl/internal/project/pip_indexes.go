package project

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/textfile"
)

var (
	// pipIndex matches the value of pip's settings index-url and extra-index-url.
	pipIndex = regexp.MustCompile(`(?m)^(?:extra[-_])?index[-_]url\s*[=:].*(?:\n[ \t]+.*)*`)
	// indexURL matches a URL, and its host.
	indexURL = regexp.MustCompile(`https?://(?:\S*@)?([^/\s]+)\S*`)
)

// checkPipIndexes returns an error if pip has installed a dependency, and one of its indexes has another package of
// that name than uv has found. An installed package does not record its index. A mirror has the same files.
func (p *project) checkPipIndexes(ctx context.Context, resolved packages) error {
	var fromPip packages
	for _, d := range p.laptop.Distributions {
		if pkg := resolved.find(d.Name); pkg != nil && d.Installer == "pip" {
			fromPip = append(fromPip, *pkg)
		}
	}
	if len(fromPip) == 0 {
		return nil
	}
	seen := map[string]bool{"pypi.org": true}
	for _, pkg := range resolved {
		seen[pkg.host()] = true
	}
	for _, match := range indexURL.FindAllStringSubmatch(p.pipIndexSettings(), -1) {
		url, host := match[0], match[1]
		if seen[host] {
			continue
		}
		seen[host] = true
		there, _ := p.resolveWithIndexes(ctx, []string{url}, resolved) // it may be unreachable, or need a keyring
		if !slices.ContainsFunc(there, func(pkg lockedPackage) bool { return pkg.host() == host }) {
			p.Warn("warning: no package comes from the index at %s, because uv does not read pip's configuration; "+
				"if it has private packages, add it to %s", host, p.manifest.source)
		}
		for _, pkg := range fromPip {
			if other := there.find(pkg.Name); other != nil && isFromOtherIndex(pkg, *other) {
				return fmt.Errorf("source mismatch: pip's index at %s has another %s than the cluster would get, "+
					"because uv does not read pip's configuration; add that index to %s", host, pkg.Name,
					p.manifest.source)
			}
		}
	}
	return nil
}

// pipIndexSettings returns the texts of pip's variables and settings for indexes.
func (p *project) pipIndexSettings() string {
	home, _ := os.UserHomeDir()     // without it, the other places remain
	config, _ := os.UserConfigDir() // the same
	files := []string{os.Getenv("PIP_CONFIG_FILE")}
	for _, dir := range []string{"/etc", home + "/.pip", home + "/.config/pip", config + "/pip", p.laptop.Prefix} {
		files = append(files, filepath.Join(dir, "pip.conf"), filepath.Join(dir, "pip.ini"))
	}
	if files[0] == os.DevNull { // pip then reads no file
		files = nil
	}
	values := []string{os.Getenv("PIP_INDEX_URL"), os.Getenv("PIP_EXTRA_INDEX_URL")}
	for _, file := range files {
		text, _ := textfile.ReadLenient(file) // usually missing
		values = append(values, pipIndex.FindAllString(string(text), -1)...)
	}
	return strings.Join(values, " ")
}

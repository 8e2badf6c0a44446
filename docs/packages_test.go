package docs_test

import (
	"path"
	"strings"
	"testing"
)

// TestDesignNamesAllPackages checks the list of packages in DESIGN.md. Those below chaos and
// clusterctl are described only by their doc comments.
func TestDesignNamesAllPackages(t *testing.T) {
	t.Parallel()
	design, seen := read(t, "DESIGN.md"), map[string]bool{}
	for _, file := range textFiles(t) {
		dir := path.Dir(file)
		if seen[dir] || path.Ext(file) != ".go" || strings.HasSuffix(file, "_test.go") ||
			strings.HasPrefix(dir, "chaos/") || strings.HasPrefix(dir, "cmd/clusterctl/internal/") {
			continue
		}
		seen[dir] = true
		short := strings.TrimPrefix(strings.TrimPrefix(dir, "internal/"), "util/")
		if !strings.Contains(design, "`"+dir+"`") && !strings.Contains(design, "`"+short+"`") {
			t.Errorf("DESIGN.md does not say what the package %s does", dir)
		}
	}
}

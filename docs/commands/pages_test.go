package commands

import (
	"cmp"
	"os"
	"path"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/codeblock"
	"github.com/firesteel/firesteel/test/testutil/reference"
)

const top = "../.."

// clusterPages returns the pages whose commands run against the shared cluster, in order: first those
// that start it and submit an application and a driver, then all others by file name.
func clusterPages(t *testing.T) []string {
	t.Helper()
	first := []string{"docs/reference/installation.md", "docs/user-guide/clusterctl.md"}
	// The first one starts its own cluster. The other two have bytes in their blocks, and no commands.
	excluded := []string{"docs/getting-started/start.md", "docs/internals/spark-protocol.md",
		"docs/internals/spark-authentication.md"}
	files, err := filepath.Glob(filepath.Join(top, "docs", "*", "*.md"))
	if err != nil {
		t.Fatal(err)
	}
	var others []string
	for _, file := range files {
		page := strings.TrimPrefix(filepath.ToSlash(file), top+"/")
		if !slices.Contains(first, page) && !slices.Contains(excluded, page) &&
			!strings.HasPrefix(readPage(t, page), reference.Note) {
			others = append(others, page)
		}
	}
	slices.SortFunc(others, func(a, b string) int { return cmp.Compare(path.Base(a), path.Base(b)) })
	return append(first, others...)
}

func readPage(t *testing.T, page string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(top, page))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// TestPagesParse finds malformed blocks without a cluster, and fails if the pages are no longer found.
func TestPagesParse(t *testing.T) {
	t.Parallel()
	withCommands := 0
	for _, page := range append(clusterPages(t), "README.md", "docs/getting-started/start.md") {
		blocks, err := codeblock.Parse(page, readPage(t, page))
		if err != nil {
			t.Error(err)
		}
		if len(blocks) > 0 {
			withCommands++
		}
	}
	if withCommands < 12 {
		t.Errorf("only %d pages with commands were found", withCommands)
	}
}

// Package reference writes and checks the pages in docs/reference, which are made of the code. It is
// used by tests alone. scripts/generate writes the pages again.
package reference

import (
	"go/ast"
	"go/parser"
	"go/token"
	"os"
	"strconv"
	"strings"
	"testing"
)

// update is set by scripts/generate.
const update = "FIRESTEEL_UPDATE_DOCS"

// Check fails if a page is not what the code says.
func Check(t testing.TB, page, want string) {
	t.Helper()
	want = strings.TrimSpace(want) + "\n"
	if os.Getenv(update) != "" {
		if err := os.WriteFile(page, []byte(want), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	got, err := os.ReadFile(page)
	if err != nil {
		t.Fatal(err)
	}
	if string(got) == want {
		return
	}
	old, now := strings.Split(string(got), "\n"), strings.Split(want, "\n")
	for i := range max(len(old), len(now)) {
		if i >= len(old) || i >= len(now) || old[i] != now[i] {
			t.Fatalf("%s is outdated from line %d on: run scripts/generate and commit it", page, i+1)
		}
	}
}

// Note is the first line of a generated page.
const Note = "<!-- Made by scripts/generate: do not edit. -->\n"

// Table returns a Markdown table. The first row is its head.
func Table(rows [][]string) string {
	var b strings.Builder
	for i, row := range rows {
		b.WriteString("|")
		for _, cell := range row {
			cell = strings.ReplaceAll(strings.Join(strings.Fields(cell), " "), "|", `\|`)
			b.WriteString(strings.TrimRight(" "+cell, " ") + " |")
		}
		b.WriteString("\n")
		if i == 0 {
			b.WriteString(strings.Repeat("|---", len(row)) + "|\n")
		}
	}
	return b.String()
}

// ExitCodes returns a table of the constants of package exit, or of those whose names start with "exit",
// with their comments as the meaning.
func ExitCodes(t testing.TB, files ...string) string {
	t.Helper()
	rows := [][]string{{"exit code", "meaning"}}
	for _, file := range files {
		f, err := parser.ParseFile(token.NewFileSet(), file, nil, parser.ParseComments)
		if err != nil {
			t.Fatal(err)
		}
		ast.Inspect(f, func(n ast.Node) bool {
			c, ok := n.(*ast.ValueSpec)
			if !ok || len(c.Names) != 1 || len(c.Values) != 1 ||
				f.Name.Name != "exit" && !strings.HasPrefix(c.Names[0].Name, "exit") {
				return true
			}
			value, ok := c.Values[0].(*ast.BasicLit)
			if !ok || value.Kind != token.INT {
				return true
			}
			if _, err := strconv.Atoi(value.Value); err != nil || c.Comment.Text() == "" {
				t.Errorf("%s: %s needs a number and a comment after it", file, c.Names[0].Name)
			}
			rows = append(rows, []string{value.Value, c.Comment.Text()})
			return true
		})
	}
	if len(rows) == 1 {
		t.Errorf("no exit codes found in %v", files)
	}
	return Table(rows)
}

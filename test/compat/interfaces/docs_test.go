package interfaces

import (
	"regexp"
	"strings"
	"testing"
)

// userDocs returns the text of README.md and of the pages in docs/, without docs/internals and
// without the variables that are documented for Firesteel's own use.
func userDocs(t *testing.T, source string) string {
	t.Helper()
	const (
		environmentPage   = "docs/reference/environment.md"
		internalVariables = "The remaining variables are internal."
	)
	var pages []string
	for _, name := range files(t, source, ".md") {
		inManual := strings.HasPrefix(name, "docs/") && !strings.HasPrefix(name, "docs/internals/")
		if !inManual && name != "README.md" {
			continue
		}
		text := readFile(t, source, name)
		if name == environmentPage {
			public, _, found := strings.Cut(text, internalVariables)
			if !found {
				t.Fatalf("%q not found in %s: update userDocs", internalVariables, name)
			}
			text = public
		}
		pages = append(pages, text)
	}
	return strings.Join(pages, "\n")
}

// word matches a name, such as a flag, a key or a setting, without the punctuation after it.
var word = regexp.MustCompile(`[\w-]+(\.[\w-]+)*`)

func words(text string) set {
	found := set{}
	for _, name := range word.FindAllString(text, -1) {
		found[name] = true
	}
	return found
}

var codeSpan = regexp.MustCompile("`([^`]+)`")

// codeSpans returns the texts in backquotes.
func codeSpans(text string) (spans []string) {
	for _, match := range codeSpan.FindAllStringSubmatch(text, -1) {
		spans = append(spans, match[1])
	}
	return spans
}

// referenceRows returns the cells of the table rows in a page of docs/reference, without the rows
// that have no text in backquotes, such as headers. The callers' pages are generated from the
// running code, and TestReference of each package keeps them current.
func referenceRows(t *testing.T, source, page string) (rows [][]string) {
	t.Helper()
	for _, line := range lines(readFile(t, source, "docs/reference/"+page)) {
		if !strings.HasPrefix(line, "| ") || !codeSpan.MatchString(line) {
			continue
		}
		cells := strings.Split(strings.Trim(line, "|"), "|")
		for i := range cells {
			cells[i] = strings.TrimSpace(cells[i])
		}
		rows = append(rows, cells)
	}
	return rows
}

func unquote(cell string) string { return strings.Trim(cell, "`") }

package docs_test

import (
	"path"
	"regexp"
	"testing"
)

// TestEnvironmentVariables compares the tables of docs/reference/environment.md with the variables that the
// sources and scripts name: none is missing, and none is left over.
func TestEnvironmentVariables(t *testing.T) {
	t.Parallel()
	const document = "docs/reference/environment.md"
	name := regexp.MustCompile(`\bFIRESTEEL_[A-Z_]*[A-Z]\b`)
	firstCell := regexp.MustCompile("(?m)^\\| (`FIRESTEEL_.*?) \\|")
	documented, used := map[string]bool{}, map[string]string{}
	for _, row := range firstCell.FindAllStringSubmatch(read(t, document), -1) {
		for _, variable := range name.FindAllString(row[1], -1) {
			documented[variable] = true
		}
	}
	for _, file := range textFiles(t) {
		for _, variable := range name.FindAllString(read(t, file), -1) {
			if !documented[variable] {
				t.Errorf("%s names %s, which is not in %s", file, variable, document)
			}
			if path.Ext(file) != ".md" {
				used[variable] = file
			}
		}
	}
	for variable := range documented {
		if used[variable] == "" {
			t.Errorf("%s has %s, which is used nowhere", document, variable)
		}
	}
}

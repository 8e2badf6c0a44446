package docs_test

import (
	"bufio"
	"path"
	"regexp"
	"strings"
	"testing"
	"unicode/utf8"
)

// maxColumns is the longest line of a Go file. A tab counts tabWidth columns.
const maxColumns, tabWidth = 120, 4

// oldNames matches identifiers that were replaced by the terms of the field. Ordinary words do not
// belong here: a name is old, a word may be right elsewhere.
var oldNames = regexp.MustCompile(`(?i)\b(secondOpinion|seekAdmission|appLink|goLine|jvmLine|driverLine|relayLine|` +
	`holdBack|lateCopy|spaceReluctance|seenGone|evictAsked|isAsked|farewellTime|maxAlike|forgetAlike|` +
	`workerReconciled|leaderMute|leaderDeaf|leaderHears|maxKeeperPause|blindFor)\b`)

var generated = regexp.MustCompile(`(?m)^// Code generated .* DO NOT EDIT\.$`)

// TestStyle checks the length of lines and the names in all Go files that are not generated.
func TestStyle(t *testing.T) {
	t.Parallel()
	for _, file := range textFiles(t) {
		if path.Ext(file) != ".go" || file == "docs/style_test.go" {
			continue
		}
		text := read(t, file)
		if generated.MatchString(text) {
			continue
		}
		inText := false // a raw string over several lines, which cannot be broken
		lines := bufio.NewScanner(strings.NewReader(text))
		for n := 1; lines.Scan(); n++ {
			line := lines.Text()
			columns := utf8.RuneCountInString(line) + strings.Count(line, "\t")*(tabWidth-1)
			if columns > maxColumns && !inText {
				t.Errorf("%s:%d: %d columns, at most %d are allowed", file, n, columns, maxColumns)
			}
			if !strings.HasPrefix(strings.TrimSpace(line), "//") && strings.Count(line, "`")%2 == 1 {
				inText = !inText
			}
			if name := oldNames.FindString(line); name != "" {
				t.Errorf("%s:%d: %s is an old name: use the terms of Raft, Spark and Go", file, n, name)
			}
		}
		if err := lines.Err(); err != nil {
			t.Errorf("%s: %v", file, err)
		}
	}
}

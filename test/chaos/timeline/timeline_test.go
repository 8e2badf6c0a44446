package timeline

import (
	"os"
	"strings"
	"testing"
	"time"
)

func TestPagePlacesAndEscapes(t *testing.T) {
	at := func(second int64) time.Time { return time.Unix(second, 0) }
	path := t.TempDir() + "/new/report.html"
	page := Page{Start: at(100), End: at(300), Summary: "<script>",
		Faults: []Span{{Lane: "kill", Text: "<script>", Start: at(150), End: at(170)}},
		Charts: []Chart{{Series: []Series{{Points: []Point{{At: at(200), Value: 1}, {At: at(210), Value: 3.5}}}}}}}
	if err := page.WriteFile(path); err != nil {
		t.Fatal(err)
	}
	text, _ := os.ReadFile(path)
	for part, want := range map[string]bool{`x="25.00%" width="10.00%"`: true, `cx="50.00%" cy="75.00%"`: true,
		"kill: &lt;script&gt;": true, "<script>": false} {
		if strings.Contains(string(text), part) != want {
			t.Errorf("the page has %s: got %t", part, !want)
		}
	}
}

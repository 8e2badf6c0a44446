package bench

import (
	"encoding/xml"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func TestHeadlineHasMediansRangesAndOneScale(t *testing.T) {
	t.Parallel()
	const s = time.Second
	r := Report{Commit: "abc", Rows: []Result{{Lines: []Line{
		Samples{s}.Line("no comparison", Bounds{}),
		comparison("a <b>", Samples{9 * s, 4 * s, 5 * s}, Samples{10 * s, 20 * s, 8 * s}),
		comparison("failover", Samples{20 * time.Millisecond}, Samples{20 * s}),
	}}}}
	base := filepath.Join(t.TempDir(), "report")
	if files, err := r.WriteHeadline(base); err != nil || len(files) != 2 {
		t.Fatal(files, err)
	}
	table, _ := os.ReadFile(base + ".md")
	if want := "|---|\n| a <b> | 3 | 5.0 s (4.0 to 9.0) | 10.0 s (8.0 to 20.0) | 0.50x |\n" +
		"| failover | 1 | 20 ms (20 to 20) | 20.0 s (20.0 to 20.0) | under 0.01x |\n"; !strings.HasSuffix(string(table),
		want) {
		t.Errorf("got %s", table)
	}
	var chart struct {
		Bars []struct {
			Width string `xml:"width,attr"`
		} `xml:"rect"`
	}
	text, _ := os.ReadFile(base + ".svg")
	if err := xml.Unmarshal(text, &chart); err != nil {
		t.Fatal(err)
	}
	widths := ""
	for _, bar := range chart.Bars[3:] { // after the background and the legend
		widths += bar.Width + " "
	}
	if widths != "95.0 190.0 1.0 380.0 " {
		t.Errorf("the bars have the widths %s", widths)
	}
	if files, err := (Report{}).WriteHeadline(base); files != nil || err != nil {
		t.Errorf("without comparisons: %v, %v", files, err)
	}
}

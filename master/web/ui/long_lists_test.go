package ui

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

// The page of a long list builds only the rows that it shows. The test is not parallel, because it counts the
// allocations of the process.
func TestLongListsBuildOnlyTheirRows(t *testing.T) {
	const hidden = 1000
	f := newMaster(t)
	s := newServer(f, config.Master{})
	add := func(n int) {
		for range n {
			f.driver("Pending", false, minute, "")
		}
	}
	allocations := func() float64 {
		return testing.AllocsPerRun(1, func() { drivers(s.view(newRequest("/drivers/"), "./", nil)) })
	}
	add(maxRows)
	before := allocations()
	add(hidden)
	if after := allocations(); after-before > 2*hidden { // a row takes 15
		t.Errorf("%v allocations for %d drivers, %v with %d more", before, maxRows, after, hidden)
	}
	for path, want := range map[string]string{
		"/drivers/": "the first 2,000 of 3,000 drivers", "/drivers/?q=062957-0000": "1 of 3,000 drivers",
	} {
		if !strings.Contains(get(t, s, path).Body.String(), want) {
			t.Errorf("%s lacks %q", path, want)
		}
	}
}

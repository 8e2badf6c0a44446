package ui

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	views "github.com/firesteel/firesteel/internal/view"
)

// The page of an application that waits names who has what is lacking, and that workers cannot
// connect to its driver.
func TestWhyAnApplicationWaits(t *testing.T) {
	t.Parallel()
	f := busy(t)
	page := ""
	for a := range f.State().Apps() {
		if a.Name == "fraud-graph-embeddings" {
			page = "/app/?appId=" + a.ID
		}
	}
	has := func(texts ...string) {
		t.Helper()
		body := get(t, newServer(f, config.Master{}), page).Body.String()
		for _, text := range texts {
			if !strings.Contains(body, text) {
				t.Errorf("the page lacks %q", text)
			}
		}
	}
	has("No executors.", "llm-corpus-dedup")
	f.reach = &views.DriverReach{Address: "10.0.0.9:4040",
		Tried: []views.DriverDial{{Worker: "w1", Problem: "timeout"}}}
	has("Executors cannot connect to the driver.", "10.0.0.9:4040 cannot be reached from worker w1: timeout.",
		"Set spark.driver.host", "llm-corpus-dedup")
}

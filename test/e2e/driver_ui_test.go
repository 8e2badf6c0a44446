//go:build realspark

package e2e

import (
	"encoding/json"
	"fmt"
	"html"
	"io"
	"net/http"
	"regexp"
	"strconv"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// detailLink matches the link by which monitors find a driver.
var detailLink = regexp.MustCompile(`<a href="([^"]+)">Application Detail UI</a>`)

// TestDriverUIIsClosed: on a cluster of clusterd init, the UI of a cluster-mode driver is open through every
// master, and closed on its own port.
func TestDriverUIIsClosed(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	s := newSecureCluster(t, 4, nil)
	s.whole()
	read := func(address, token string) (int, string) {
		r, err := http.NewRequestWithContext(s.ctx, http.MethodGet, address, nil)
		s.must(err)
		r.Header.Set("Authorization", "Bearer "+token)
		response, err := http.DefaultClient.Do(r)
		s.must(err)
		defer response.Body.Close()
		text, err := io.ReadAll(response.Body)
		s.must(err)
		return response.StatusCode, string(text)
	}
	alice := s.admin.value("tokens", "create", "--role", "operator", "--user", "alice")
	for _, r := range suite.releases {
		ports, err := proc.Ports(1)
		s.must(err)
		s.exits(s.submit(r, map[string]string{"spark.master.rest.enabled": "true", "spark.firesteel.token": alice,
			"spark.ui.enabled": "true", "spark.ui.port": strconv.Itoa(ports[0]), "spark.cores.max": "1",
			"spark.authenticate": "true"}), 0)
		driver := s.work(r, "ready")
		s.must(driver.Send("conf spark.network.crypto.enabled"))
		if line, err := driver.WaitLine(s.ctx, "conf"); !strings.HasSuffix(line, "true") {
			t.Errorf("%s: spark.authenticate=true has turned encryption off: %s, %v", r.Version, line, err)
		}
		for _, path := range []string{"/jobs/", "/jobs/job/kill/?id=0", "/api/v1/applications", "/metrics/json/"} {
			for _, token := range []string{"", alice} {
				code, text := read(fmt.Sprint("http://127.0.0.1:", ports[0], path), token)
				if code != http.StatusForbidden {
					t.Errorf("%s: %s on the driver's port: %d %.80q", r.Version, path, code, text)
				}
			}
		}
		for _, m := range s.Masters { // as Datadog's check does it
			var state struct{ ActiveApps []struct{ ID, Name string } }
			_, text := read(m.Web()+"/json/?consistency=linearizable", alice)
			s.must(json.Unmarshal([]byte(text), &state))
			id := state.ActiveApps[0].ID
			_, page := read(m.Web()+"/app/?appId="+id, alice)
			links := detailLink.FindAllStringSubmatch(page, -1)
			if len(links) != 1 {
				t.Fatalf("%s: %d links to the UI in %s", r.Version, len(links), page)
			}
			code, jobs := read(html.UnescapeString(links[0][1])+"api/v1/applications/"+id+"/jobs", alice)
			if code != http.StatusOK || !strings.Contains(jobs, "SUCCEEDED") {
				t.Errorf("%s: the jobs through %s: %d %.200q", r.Version, m.ID, code, jobs)
			}
		}
		s.must(driver.Send("exit 0"))
		s.must(s.WaitQuiet(s.ctx))
	}
}

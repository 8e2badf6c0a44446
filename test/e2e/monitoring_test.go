//go:build realspark

package e2e

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// TestPrometheus has Prometheus find and scrape the cluster by the example in monitoring/, and asks
// it everything that the dashboard asks.
func TestPrometheus(t *testing.T) {
	path := testtool.Path(t, "prometheus")
	f := onReference(t, coresPerWorker).fixture
	prometheus := f.prometheus(path)
	f.succeeded(f.launch(suite.releases[0], spark.JobConfig{Program: "pi"}))
	f.must(client.Poll(f.ctx, "all targets", func(ctx context.Context) error {
		up, err := query(ctx, prometheus, `up{job="firesteel"} == 1`)
		if want := len(f.Masters) + len(f.Workers); err == nil && up != want {
			err = fmt.Errorf("%d of %d are up", up, want)
		}
		return err
	}))
	// These show what this cluster does not have.
	mayBeEmpty := map[string]bool{"GPUs and other resources": true, "Waiting, by reason": true,
		"Requests by Spark's RPC that failed, a second": true, "Preemptions per minute": true}
	variables := strings.NewReplacer("$job", "firesteel", "$__rate_interval", "5m")
	for _, p := range dashboard(t) {
		for _, target := range p.Targets {
			f.must(client.Poll(f.ctx, p.Title, func(ctx context.Context) error {
				n, err := query(ctx, prometheus, variables.Replace(target.Expr))
				if err == nil && n == 0 && !mayBeEmpty[p.Title] {
					err = fmt.Errorf("no data for %s", target.Expr)
				}
				return err
			}))
		}
	}
	if n, err := query(f.ctx, prometheus, `ALERTS{alertstate="firing"}`); err != nil || n > 0 {
		t.Errorf("%d alerts fire in a healthy cluster: %v", n, err)
	}
}

// prometheus starts a Prometheus on the login host, as docs/operations/monitoring.md describes, and
// returns its http://host:port.
func (f *fixture) prometheus(path string) string {
	f.Helper()
	raw, err := os.ReadFile("../../packaging/monitoring/prometheus.yml")
	f.must(err)
	alerts, err := os.ReadFile("../../packaging/monitoring/alerts.yml")
	f.must(err)
	change := []string{"15s", "1s"}
	for i, m := range f.Masters {
		change = append(change, "https://"+m.ID, "https://"+f.site.MasterNames[i])
	}
	admin := f.site.Admin
	admin.Write("firesteel-ca.crt", f.site.RunAsRoot(f.site.Host(f.Masters[0].ID), "cat /etc/firesteel/ca.crt"))
	admin.Write("alerts.yml", string(alerts))
	admin.Write("prometheus.yml", strings.NewReplacer(change...).Replace(string(raw)))
	admin.Output("clusterctl tokens create --role viewer --user prometheus >firesteel.token")
	addr := admin.Host.IP + ":9090"
	_, err = admin.Start(suite.releases[0], "exec "+reference.Quote(path, "--config.file", "prometheus.yml",
		"--storage.tsdb.path", "data", "--web.listen-address", addr))
	f.must(err)
	return "http://" + addr
}

// query returns the number of series that an expression has now.
func query(ctx context.Context, prometheus, expr string) (int, error) {
	r, err := http.NewRequestWithContext(ctx, http.MethodGet, prometheus+"/api/v1/query?query="+url.QueryEscape(expr),
		nil)
	if err != nil {
		return 0, err
	}
	answer, err := http.DefaultClient.Do(r)
	if err != nil {
		return 0, err
	}
	defer answer.Body.Close()
	var a struct {
		Error string
		Data  struct{ Result []json.RawMessage }
	}
	if err := json.NewDecoder(answer.Body).Decode(&a); err != nil {
		return 0, err
	}
	if a.Error != "" {
		return 0, fmt.Errorf("%w: %s: %s", client.ErrImpossible, expr, a.Error)
	}
	return len(a.Data.Result), nil
}

type panel struct {
	Title   string
	Targets []struct{ Expr string }
}

// dashboard returns the panels of Grafana's dashboard.
func dashboard(t *testing.T) []panel {
	t.Helper()
	raw, err := os.ReadFile("../../packaging/monitoring/dashboard.json")
	var d struct{ Panels []panel }
	if err = errors.Join(err, json.Unmarshal(raw, &d)); err != nil || len(d.Panels) == 0 {
		t.Fatalf("%d panels: %v", len(d.Panels), err)
	}
	return d.Panels
}

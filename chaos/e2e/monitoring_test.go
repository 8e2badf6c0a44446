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
	"path/filepath"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/chaos/client"
	"github.com/firesteel/firesteel/chaos/proc"
	"github.com/firesteel/firesteel/chaos/spark"
	"github.com/firesteel/firesteel/internal/testtool"
)

// TestPrometheus has Prometheus find and scrape the cluster by the example in monitoring/, and asks
// it everything that the dashboard asks.
func TestPrometheus(t *testing.T) {
	path := testtool.Path(t, "prometheus")
	f := begin(t)
	prometheus := f.prometheus(path)
	latest := suite.releases[len(suite.releases)-1]
	f.succeeded(f.launch(latest, spark.JobConfig{Program: "pi", Python: true}))
	f.must(client.Poll(f.ctx, "all targets", func(ctx context.Context) error {
		up, err := query(ctx, prometheus, `up{job="firesteel"} == 1`)
		if want := len(f.Masters) + len(f.Workers); err == nil && up != want {
			err = fmt.Errorf("%d of %d are up", up, want)
		}
		return err
	}))
	// These show what this cluster does not have.
	mayBeEmpty := map[string]bool{"GPUs and other resources": true, "Waiting, by reason": true,
		"Requests by Spark's RPC that failed, a second": true, "Share and entitlement": true,
		"Pending cores, by queue": true, "Preemptions per minute": true}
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

// prometheus starts a Prometheus and returns its http://host:port.
func (f *fixture) prometheus(path string) string {
	f.Helper()
	raw, err := os.ReadFile("../../monitoring/prometheus.yml")
	f.must(err)
	alerts, err := filepath.Abs("../../monitoring/alerts.yml")
	f.must(err)
	change := []string{"alerts.yml", alerts, "15s", "1s"}
	for _, m := range f.Masters {
		change = append(change, "http://"+m.ID+":8080", m.Web())
	}
	dir := f.T.TempDir()
	config := filepath.Join(dir, "prometheus.yml")
	f.must(os.WriteFile(config, []byte(strings.NewReplacer(change...).Replace(string(raw))), 0o644))
	ports, err := proc.Ports(1)
	f.must(err)
	addr := fmt.Sprintf("127.0.0.1:%d", ports[0])
	p, err := f.Cluster.Run.Start(proc.Config{Name: "prometheus", Path: path, Env: os.Environ(), Args: []string{
		"--config.file", config, "--storage.tsdb.path", filepath.Join(dir, "data"), "--web.listen-address", addr}})
	f.must(err)
	f.Cleanup(func() {
		f.must(p.SignalGroup(syscall.SIGKILL))
		<-p.Done()
	})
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
	raw, err := os.ReadFile("../../monitoring/dashboard.json")
	var d struct{ Panels []panel }
	if err = errors.Join(err, json.Unmarshal(raw, &d)); err != nil || len(d.Panels) == 0 {
		t.Fatalf("%d panels: %v", len(d.Panels), err)
	}
	return d.Panels
}

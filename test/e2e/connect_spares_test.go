//go:build realspark

package e2e

import (
	"encoding/json"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// listedServers waits until clusterctl connect list --all prints a text, and returns the list.
func (s *secureCluster) listedServers(text string) []view.Driver {
	s.Helper()
	var list struct {
		Servers []struct {
			ID, State string
			Service   *view.Service
		}
	}
	s.must(json.Unmarshal([]byte(s.admin.until(text, "connect", "list", "--all", "-o", "json")), &list))
	var out []view.Driver
	for _, d := range list.Servers {
		out = append(out, view.Driver{ID: d.ID, State: d.State, Service: d.Service})
	}
	return out
}

// namedServers returns the live Connect servers other than spares.
func (o *operator) namedServers() []view.Driver {
	var list view.ServerList
	o.must(json.Unmarshal([]byte(o.do(0, "connect", "list", "-o", "json")), &list))
	return slices.DeleteFunc(list.Servers, func(d view.Driver) bool { return d.Service.Name == "" })
}

// TestConnectSpares: the spare of a managed user is warmed through the relay, survives a reload of its worker, and
// serves her first session. It outlives the idle timeout while it is a spare or runs a stream, and then stops.
// Its replacement yields.
func TestConnectSpares(t *testing.T) {
	t.Parallel()
	client, err := spark.FindConnectClient()
	if err != nil {
		t.Fatal(err)
	}
	const prefix = "spark.firesteel.connect."
	s := secureClusterOf(t, cluster.Config{Cores: 2, Homes: []spark.Release{client.Server},
		MasterArgs: cluster.ConnectArgs, Properties: merged(oneAccount, map[string]string{
			prefix + "warmUsers": "ana", prefix + "idleTimeout": "10s",
			prefix + "default.spark.executor.memory": "512m", prefix + "default.spark.ui.enabled": "false",
		})})
	s.whole()
	gateways, err := s.ConnectBalancer(s.ctx)
	s.must(err)
	ana := connectUser{secureCluster: s, client: client, gateways: gateways}.add("ana")
	spare := s.listedServers(view.ServerSpare)[0].ID
	s.admin.do(0, "worker", "reload", "--all")

	program, err := client.Program(s.Cluster.Run, "connect_idle")
	s.must(err)
	session := ana.shell(useCluster + "exec python " + shell.Quote(program) + " 13")
	s.said(session, regexp.MustCompile(`^COUNT 10$`))
	s.exits(session, 0)
	if all := s.listedServers(view.ServerStopped); all[len(all)-1].ID != spare ||
		all[len(all)-1].State != "FINISHED" || all[len(all)-1].Service.Name != "default" {
		t.Errorf("the spare %s has not served ana and then stopped: %+v", spare, all)
	}

	s.listedServers(view.ServerStarting)
	work := s.admin.do(0, "run", "--cores", "2", "--", "echo", "placed")
	if !strings.Contains(work, "placed") {
		t.Errorf("the job has printed %q", work)
	}
	s.listedServers("yielded its capacity")
}

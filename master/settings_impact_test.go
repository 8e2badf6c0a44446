package master

import (
	"maps"
	"slices"
	"strings"
	"testing"

	pb "github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/anypb"
)

// impactOf returns the effects of KEY=VALUE on each dependent. Drivers and servers are named by their kind.
func (c *changeSite) impactOf(setting string) map[string]string {
	key, value, _ := strings.Cut(setting, "=")
	reply, err := pb.NewAdminClient(c.conn(c.admin)).ChangeSettings(c.Context(),
		&pb.ChangeSettingsRequest{Set: map[string]string{key: value}, DryRun: true})
	c.must(nil, err)
	effects := map[string]string{}
	for _, effect := range reply.GetImpact().GetEffects() {
		for _, d := range effect.GetDependents() {
			name := d.GetId()
			if d.GetKind() == "driver" || d.GetKind() == "server" {
				name = d.GetKind()
			}
			effects[name] += effect.GetText()
		}
	}
	return effects
}

// newImpactSite returns a site on which ana and bob have the default catalog sales, which ana's schedules have stored.
// Only those two can use the queue etl.
func newImpactSite(t *testing.T) *changeSite {
	return newChangeSite(t, changedKind{
		prepare: steps((*changeSite).createCatalog, withQueue("groups: [etl], maxPriority: 5"))})
}

func TestImpactOfSettings(t *testing.T) {
	t.Parallel()
	c := newImpactSite(t)
	const (
		rejected, moved, unplaced = "would be rejected", "would use other tables", "would fit on no worker"
		forServers                = "spark.firesteel.connect.default."
		users, all                = "ana bob eve root sam", "ana ana/classic ana/connect bob eve root sam server"
	)
	for _, want := range []struct{ setting, effect, on string }{
		{"spark.sql.ansi.enabled=true", "", ""},
		{"spark.firesteel.queue=default", "", ""},
		{"spark.sql.catalog.other.uri=thrift://h:1", "", ""},
		{"spark.yarn.queue=analytics", rejected + `: queue not found: "analytics"`, all},
		{"spark.executorEnv.FIRESTEEL_QUEUE=etl", "cannot submit to queue etl", "eve root sam"},
		{forServers + "spark.firesteel.queue=absent", rejected, "ana ana/connect bob eve root sam server"},
		{"spark.firesteel.priority=high", "invalid priority", all},
		{"spark.firesteel.replaceAfter=1d", "invalid spark.firesteel.replaceAfter", all},
		{"spark.firesteel.catalog=sales", "permission denied for team catalog sales", "eve root sam"},
		{forServers + "spark.executorEnv.FIRESTEEL_SPARK_VERSION=3.5", "Spark 4.0 or later is required",
			"ana ana/connect bob eve root sam server"},
		{"spark.firesteel.labels=gpu", unplaced, all},
		{"spark.driver.memory=9t", unplaced, all},
		{"spark.sql.warehouse.dir=/shared", moved, users + " server"},
		{"spark.firesteel.catalog=directory", moved, users + " server"},
		{"spark.hadoop.fs.defaultFS=hdfs://h", "defaultFS: (none) -> hdfs://h", all},
	} {
		effects := c.impactOf(want.setting)
		if got := strings.Join(slices.Sorted(maps.Keys(effects)), " "); got != want.on {
			t.Errorf("%s affects %q, want %q: %q", want.setting, got, want.on, effects)
		}
		for name, text := range effects {
			if !strings.Contains(text, want.effect) {
				t.Errorf("effect of %s on %s = %q, want %q", want.setting, name, text, want.effect)
			}
		}
	}
	if revision := c.fsm.State().Settings().Revision; revision != 0 {
		t.Errorf("revision after dry runs = %d, want 0", revision)
	}
}

// The masters' own behavior after a change is the judge of the prediction.
func TestPredictedRejectionsHappen(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{"spark.yarn.queue=analytics", "spark.firesteel.queue=etl",
		"spark.firesteel.priority=9999", "spark.firesteel.labels=a b", "spark.firesteel.catalog=sales",
		"spark.ui.view.acls=ana", "spark.driver.supervise=sometimes", "spark.jars=upload://x"} {
		t.Run(setting, func(t *testing.T) {
			t.Parallel()
			c := newImpactSite(t)
			effects := c.impactOf(setting)
			key, value, _ := strings.Cut(setting, "=")
			storeSettings(t, c.Master, map[string]string{key: value})
			_, ofRun := c.run("classic")
			_, ofAna := c.submit(c.ana)
			_, ofEve := c.submit(c.eve)
			_, ofServer := c.startServer("next")
			for name, err := range map[string]error{"ana/classic": ofRun, "ana": ofAna, "eve": ofEve,
				"server": ofServer} {
				if predicted := strings.Contains(effects[name], "would be rejected"); predicted != (err != nil) {
					t.Errorf("%s: error = %v, but the predicted effect is %q", name, err, effects[name])
				}
			}
		})
	}
}

func TestStorageDirectoryOfPrivateCatalogsAndWorkers(t *testing.T) {
	t.Parallel()
	effects := newImpactSite(t).impactOf("spark.firesteel.storage.dir=/mnt/typo")
	for name, want := range map[string]string{
		"eve": "(local) -> /mnt/typo", "ana/connect": "(local) -> /mnt/typo", "w1": "no new Spark work",
	} {
		if !strings.Contains(effects[name], want) {
			t.Errorf("effect on %s = %q, want %q", name, effects[name], want)
		}
	}
	if text := effects["ana"]; text != "" {
		t.Errorf("effect on a notebook with a team catalog = %q, want none", text)
	}
}

func TestSupervisedConnectJobGetsTheSettingsOfItsNextServer(t *testing.T) {
	t.Parallel()
	c := newImpactSite(t)
	request := c.request("spark.firesteel.connect.client", "default")
	request.Properties["spark.driver.supervise"] = "true"
	reply, err := pb.NewAdminClient(c.conn(c.ana)).SubmitDriver(t.Context(), request)
	c.mustLaunch(reply.GetDriverId(), err)
	if text := c.impactOf("spark.yarn.queue=analytics")["driver"]; !strings.Contains(text, "queue not found") {
		t.Errorf("effect = %q, want a rejection", text)
	}
}

func TestDryRunOfAKillChecksTheOwner(t *testing.T) {
	t.Parallel()
	c := newImpactSite(t)
	request, err := anypb.New(&pb.KillDriverRequest{Id: c.serverID})
	c.must(nil, err)
	for token, want := range map[string]codes.Code{c.eve: codes.PermissionDenied, c.admin: codes.OK} {
		_, err := pb.NewAdminClient(c.conn(token)).CheckChange(t.Context(), &pb.CheckChangeRequest{Request: request})
		if status.Code(err) != want {
			t.Errorf("error = %v, want %s", err, want)
		}
	}
	if d, live := c.fsm.State().Driver(c.serverID); !live || d.Ending() {
		t.Error("a dry run has stopped the server")
	}
}

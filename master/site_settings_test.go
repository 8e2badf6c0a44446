package master

import (
	"maps"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/javaser"
	"github.com/firesteel/firesteel/spark/messages"
)

const zoneKey = "spark.sql.session.timeZone"

func storeSettings(t *testing.T, m *Master, values map[string]string) {
	t.Helper()
	if _, err := m.admin.ChangeSettings(t.Context(), &clusterpb.ChangeSettingsRequest{Set: values}); err != nil {
		t.Fatal(err)
	}
}

// wantZone checks the time zone of a driver that is submitted through a master now.
func wantZone(t *testing.T, m *Master, zone string) {
	t.Helper()
	request := &driverspec.Request{ClientVersion: "4.1.4", AppResource: "file:/a.jar", MainClass: "M"}
	cmd, err := m.submission.Prepare(t.Context(), request, nil)
	if err != nil {
		t.Fatal(err)
	}
	if got := zoneOfDriver(t, cmd); got != zone {
		t.Errorf("time zone through %s = %q, want %q", m.cfg.ID, got, zone)
	}
}

func TestHTTPSubmissionKeepsTheSitesJars(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	storeSettings(t, m, map[string]string{appconf.JarsKey: "file:/site.jar"})
	c := apiCaller{T: t, url: m.WebURL()}
	id := apiResult[struct{ Driver string }](c, "POST /v1/drivers", apiSubmission("etl")).Driver
	d, _ := m.fsm.State().Driver(id)
	description, err := messages.DecodeDriverDescription(d.Description, javaser.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	const want = "file:/site.jar,file:/x/app.jar"
	if got := driverspec.CommandOf(&description.Command).Get(appconf.JarsKey); got != want {
		t.Errorf("jars = %q, want %q", got, want)
	}
}

func TestEveryMasterAppliesAStoredSettingAtOnce(t *testing.T) {
	t.Parallel()
	masters := openThree(t)
	for _, zone := range []string{"Asia/Tokyo", "Europe/Berlin"} {
		stored := map[string]string{zoneKey: zone}
		storeSettings(t, leaderOf(t, masters), stored)
		for _, m := range masters {
			wantZone(t, m, zone)
		}
		for _, m := range masters {
			eventually(t, m, "it has a copy for its next start", func(*fsm.State) bool {
				saved, _ := config.ReadStored(m.cfg.DataDir)
				return maps.Equal(saved, stored)
			})
			if problem := m.settingsProblem(); problem != "" {
				t.Errorf("%s reports %q, want no problem", m.cfg.ID, problem)
			}
		}
		moveLead(t, masters)
	}
}

func TestMasterWithItsOwnValueIsReported(t *testing.T) {
	t.Parallel()
	masters := openThree(t, func(cfg *Config) {
		if cfg.ID == "m3" {
			cfg.Spark.Site.Properties = map[string]string{zoneKey: "UTC"}
		}
	})
	m := masters[0]
	storeSettings(t, m, map[string]string{zoneKey: "Asia/Tokyo"})
	wantZone(t, masters[2], "UTC")
	eventually(t, m, "m3 is reported", func(*fsm.State) bool { return strings.Contains(m.settingsProblem(), "m3") })
	storeSettings(t, m, map[string]string{zoneKey: "UTC"})
	eventually(t, m, "the masters agree", func(*fsm.State) bool {
		for _, member := range m.gossip.Masters() {
			if member.SettingsRevision != 2 {
				return false
			}
		}
		return m.settingsProblem() == ""
	})
}

func TestWorkerWithoutTheDriversShuffleServiceIsReported(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	worker := fsm.Worker{ID: "worker-1", Host: "127.0.0.1", Port: 1, Cores: 4, MemoryMB: 4096,
		Kind:     fsm.WorkerFiresteel,
		Releases: []string{"a"}, Incarnation: "first", Registered: time.Now().UnixMilli()}
	for _, c := range []struct {
		enabled          string
		runs, isReported bool
	}{{enabled: "false"}, {enabled: "true", isReported: true}, {enabled: "true", runs: true}} {
		storeSettings(t, m, map[string]string{"spark.shuffle.service.enabled": c.enabled})
		worker.ShuffleService = c.runs
		if err := m.quorum.Propose(t.Context(), &fsm.RegisterWorker{Worker: worker}, nil); err != nil {
			t.Fatal(err)
		}
		if problem := m.settingsProblem(); strings.Contains(problem, worker.ID) != c.isReported {
			t.Errorf("%+v: problem = %q", c, problem)
		}
	}
}

func TestSecretOfAnEarlierVersionIsNotShown(t *testing.T) {
	t.Parallel()
	const name = "spark.redis.auth"
	m := openOne(t)
	setSecret := &fsm.ChangeSettings{Set: map[string]string{name: "hunter2"}}
	if err := m.quorum.Propose(t.Context(), setSecret, nil); err != nil {
		t.Fatal(err)
	}
	storeSettings(t, m, map[string]string{zoneKey: "UTC"})
	list, err := m.admin.ListSettings(t.Context(), &clusterpb.ListSettingsRequest{})
	if err != nil || strings.Contains(list.String(), "hunter2") || len(config.StoredWarnings(list.GetStored())) != 1 {
		t.Errorf("stored settings = %v, %v; want a redacted value with a warning", list.GetStored(), err)
	}
	reply, err := m.admin.ChangeSettings(t.Context(), &clusterpb.ChangeSettingsRequest{Unset: []string{name}})
	if err != nil || strings.Contains(reply.String(), "hunter2") {
		t.Errorf("reply to its removal = %v, %v; want a redacted value", reply, err)
	}
}

// All extreme values that the cluster accepts are stored together, and a master must lead with them.
func TestMasterStartsWithWhateverIsStored(t *testing.T) {
	t.Parallel()
	m := openOne(t)
	for _, value := range []string{"", "0", "1", "2147483647", "true", "a-%s-%x"} {
		stored := map[string]string{}
		for _, s := range m.cfg.Spark.Settings() {
			request := &clusterpb.ChangeSettingsRequest{Set: map[string]string{s.Name: value}, DryRun: true}
			if _, err := m.admin.ChangeSettings(t.Context(), request); err == nil {
				stored[s.Name] = value
			}
		}
		dir := t.TempDir()
		if err := config.SaveStored(dir, stored); err != nil {
			t.Fatal(err)
		}
		settings, err := config.LoadMaster(config.MasterFlags{Host: new("127.0.0.1"), Port: new(0), WebUIPort: new(0),
			RESTPort: new(0), DataDir: dir}, config.Env{})
		if err != nil || len(stored) == 0 {
			t.Fatalf("load %v: %v", stored, err)
		}
		storeSettings(t, openOne(t, func(cfg *Config) { cfg.Spark = settings }), map[string]string{zoneKey: "UTC"})
	}
}

func zoneOfDriver(t *testing.T, cmd *fsm.SubmitDriver) string {
	d, err := messages.DecodeDriverDescription([]byte(cmd.Driver.Description), javaser.DefaultLimits())
	if err != nil {
		t.Fatal(err)
	}
	return driverspec.CommandOf(&d.Command).Get(zoneKey)
}

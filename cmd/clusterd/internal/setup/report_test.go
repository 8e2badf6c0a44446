package setup

import (
	"context"
	"errors"
	"testing"
	"time"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// reports returns the report after some steps.
func (f *fixture) reports(cfg Config, names ...string) string {
	var done []step
	for _, name := range names {
		done = append(done, step{name: name})
	}
	f.out.Reset()
	f.accepts(cfg).report(done)
	return f.out.String()
}

func TestCanaryRunsOnlyAfterAChange(t *testing.T) {
	f := newMember(t, authority.Master, authority.Worker)
	f.contains(f.reports(Config{}, startWorker), "Checking the cluster", "This host is set up.\n")
	f.ran("doctor\n")
	f.reports(Config{NoCanary: true}, startWorker)
	f.ran("doctor --no-canary")
	f.breaks("clusterctl", "doctor")
	f.contains(f.succeeds(Config{}), "broken", "still has the problems above")
	f.ran("doctor --no-canary")
}

func TestDoctorWaitsForNewVoters(t *testing.T) {
	f := newMember(t, authority.Master)
	h := f.accepts(Config{})
	f.setMembers("m1", "m2", "m3")
	f.must(h.checkSettled())
	f.status.FailureTolerance = 0
	f.isError(h.checkSettled(), "do not vote yet")
	f.status.Masters[0].Alive = false
	f.must(h.checkSettled())

	h.askStatus = func(context.Context, *authority.Credentials, string) (*clusterpb.ClusterStatusReply, error) {
		f.write("/commands", f.read("/commands")+"status\n")
		return f.status, nil
	}
	h.report([]step{{name: startMaster}})
	f.ran("status", "doctor", "status")
}

func TestRemainingTasks(t *testing.T) {
	f := newMember(t, authority.Master)
	f.setMembers("m2")
	f.contains(f.reports(Config{}), "snapshot save --keys", "web UI at https://m2", "--dns-name", "Storage for tables")
	f.write(propertiesFile, storage.Setting+" /srv/own")
	f.status.DnsName = new("spark.example")
	f.lacks(f.reports(Config{}), "--dns-name", "Storage for tables")
	f.statusError = errors.New("timeout")
	f.lacks(f.reports(Config{}), "--dns-name")
	f.statusError, f.status.DnsName = nil, nil
	f.changeRecord(func(r *record) { r.Site.Masters = []string{ip2} })
	f.lacks(f.reports(Config{}), "--dns-name")
}

func TestOtherWorkersAreToldOfNewSettings(t *testing.T) {
	const advice = "each other worker's host"
	f := newMember(t, authority.Master)
	f.lacks(f.reports(Config{}, storeStep), advice)
	f.status.Workers = &clusterpb.WorkerTotals{Alive: 1}
	f.contains(f.reports(Config{From: "/my files"}, storeStep), advice, "clusterd setup --from '/my files'\n")
	f.lacks(f.reports(Config{}, startMaster), advice)
	f.lacks(f.reports(Config{}, storeStep, loginStep), advice)
}

func TestJoinTokensAreShownOnlyWhileTheyAreUseful(t *testing.T) {
	f, cfg := newFirstHost(t)
	f.succeeds(cfg)
	f.setMembers("m1", "m2", "m3")
	f.lacks(f.reports(cfg), "for-masters")
	f.contains(f.reports(cfg), "for-workers")
	f.setMembers("m2")
	f.changeRecord(func(r *record) { r.Created = r.Created.Add(-25 * time.Hour) })
	f.lacks(f.reports(cfg), "for-masters", "for-workers")
	f.changeRecord(func(r *record) { r.Created, r.Named = time.Now(), nil }) // it has rejoined
	f.lacks(f.reports(Config{}), "for-masters", "for-workers")
}

func TestJoinCommandHasTheSourcesOfSoftware(t *testing.T) {
	for _, c := range []struct {
		cfg  Config
		want string
	}{
		{},
		{cfg: Config{SparkHomes: []string{"/site"}}},
		{cfg: Config{SparkHomes: []string{"/my spark", "/b"}}, want: " --spark-home '/my spark,/b'"},
		{cfg: Config{IndexURL: "https://mirror.example/?a&b"}, want: " --index-url 'https://mirror.example/?a&b'"},
	} {
		h := &host{Config: c.cfg, record: record{Address: "m1", Site: site{SparkHomes: []string{"/site"}}}}
		if got, want := h.joinCommand("T", true), "sudo clusterd setup --join T@m1 --worker"+c.want; got != want {
			t.Errorf("command = %q, want %q", got, want)
		}
	}
}

package setup

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/authority"
)

func (f *fixture) choosesHomes(cfg Config, want ...string) {
	f.Helper()
	s, err := f.accepts(cfg).chooseSoftware()
	f.must(err)
	f.equal("Spark homes", strings.ReplaceAll(fmt.Sprint(s.homes), f.root, ""), want)
}

func TestSparkHomesOfANewWorker(t *testing.T) {
	f, cfg := newJoiningHost(t, fsm.RoleWorker)
	with := func(home string) Config { return Config{Join: cfg.Join, SparkHomes: []string{f.root + home}} }
	f.write(usualSparkHome+"/jars/spark-core_2.13-4.0.1.jar", "")
	f.must(os.Chmod(f.root+usualSparkHome, 0o700))
	f.notes(cfg, "does not use /opt/spark", "Your PATH")
	f.rejects(with(usualSparkHome), "other accounts cannot read")
	f.rejects(with("/srv/spark-4.1.4"), "invalid Spark home")
	f.choosesHomes(with(spark41), spark41)

	f.setSite(site{SparkHomes: []string{f.root + spark41}})
	f.equal("has its own homes", f.notes(cfg, "Your PATH").record.OwnHomes, false)
	f.choosesHomes(with(spark41), spark41, spark43)

	f.cluster.Setup, f.cluster.Settings = "", nil // as after clusterd init
	f.rejects(cfg, "--spark-home is required")
	f.edit("worker.conf", homesVariable+"="+f.root+spark41)
	f.choosesHomes(cfg, spark41)
	f.notes(cfg, "Your PATH")
	f.choosesHomes(with(spark41), spark41)
	f.rejects(with(spark43), "conflicting settings: --spark-home")
}

func TestWorkerThatDoesNotFollowTheClustersSpark(t *testing.T) {
	for name, change := range map[string]func(*fixture){
		"--spark-home": func(f *fixture) { f.changeRecord(func(r *record) { r.OwnHomes = true }) },
		"edited file":  func(f *fixture) { f.changeRecord(func(r *record) { r.Written = nil }) },
		"no leader":    func(f *fixture) { f.listening = nil },
		"--spark-home of 0.7.0": func(f *fixture) {
			f.changeRecord(func(r *record) { r.Site.SparkHomes = []string{f.root + "/srv/spark"} })
		},
		"cluster without versions": func(f *fixture) {
			f.changeRecord(func(r *record) { r.Site.Pins = pins{} })
			f.cluster.Settings = nil
		},
	} {
		t.Run(name, func(t *testing.T) {
			f := newMember(t, authority.Worker)
			f.wrote("worker.conf", homesVariable+"="+f.root+spark41)
			change(f)
			f.choosesHomes(Config{}, spark41)
		})
	}
}

func TestWorkerFollowsThePinnedOrTheStoredSpark(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.wrote("worker.conf", homesVariable+"="+f.root+spark41)
	f.write(usualSparkHome+"/RELEASE", "")
	f.store(config.KeySparkVersions, "")
	f.choosesHomes(Config{}, spark43)
	f.notes(Config{SparkVersions: []string{"4.3"}}) // nothing needs to be stored
	f.store(config.KeySparkVersions, "4.3.0")
	f.changeRecord(func(r *record) { r.Site.Pins = pins{} })
	f.choosesHomes(Config{}, spark43)
}

func TestSparkHomeIsCorrectedOnlyBeforeTheFirstStart(t *testing.T) {
	f := newMember(t, authority.Worker)
	cfg := Config{SparkHomes: []string{f.root + spark41}}
	f.notes(cfg, "--spark-home is not applied")
	f.choosesHomes(cfg, spark43)
	f.remove(workerDir + "/" + workerIDFile)
	f.write(spark41+"/jars/spark-core_2.13-4.1.4.jar", "")
	f.plans(cfg, configureWorker, startWorker)(2)
	f.choosesHomes(Config{}, spark41)
	f.choosesHomes(Config{SparkVersions: []string{"4.3"}}, spark41, spark43)
	f.memberErrors[authority.Worker] = errRevoked
	f.choosesHomes(Config{Join: f.invitation(fsm.RoleWorker)}, spark41)
}

func TestVersionThatAHomeHasIsNotDownloaded(t *testing.T) {
	f := newMember(t, authority.Worker)
	f.write("/srv/spark/jars/spark-core_2.13-4.3.0.jar", "")
	f.wrote("worker.conf", homesVariable+"="+f.root+"/srv/spark")
	f.choosesHomes(Config{SparkVersions: []string{"4.3"}}, "/srv/spark")
	f.remove(spark43)
	f.edit("worker.conf", homesVariable+"="+f.root+spark43)
	f.changeRecord(func(r *record) { r.OwnHomes = true })
	f.plans(Config{SparkVersions: []string{"4.3"}}, "spark 4.3.0")
}

func TestSoftwareOfTheFirstHostIsTheClusters(t *testing.T) {
	f, cfg := newFirstHost(t)
	homes := []string{f.root + spark41}
	r := f.accepts(Config{Masters: cfg.Masters, SparkHomes: homes, Worker: true}).record
	f.equal("homes", r.Site.SparkHomes, homes)
	f.equal("versions", r.Settings[config.KeySparkVersions], "")
	f.edit("worker.conf", homesVariable+"="+homes[0])
	f.equal("homes without a worker", len(f.accepts(cfg).record.Site.SparkHomes), 0)
	cfg.Worker = true
	f.equal("edited homes", f.accepts(cfg).record.Site.SparkHomes, homes)
}

func TestSoftwareFlagsWithoutAWorker(t *testing.T) {
	f := newMember(t, authority.Master)
	first := Config{SparkHomes: []string{"/site"}, Libraries: []string{"s3"}}
	f.changeRecord(func(r *record) { r.Site.SparkHomes, r.Site.Libraries = first.SparkHomes, first.Libraries })
	f.plans(first)
	f.plans(Config{})
	f.rejects(Config{SparkHomes: []string{"/other"}}, "require --worker")
	f.rejects(Config{Libraries: []string{"delta"}}, "require --worker")
}

func TestLibrarySetsOfACluster(t *testing.T) {
	f := newMember(t, authority.Master)
	f.changeRecord(func(r *record) { r.Site.Libraries = []string{"s3"} })
	f.equal("sets after their removal", f.accepts(Config{}).clusterLibraries(), "[]")
	f.changeRecord(func(r *record) { r.Site.InState = false })
	f.equal("sets of a cluster from 0.7.0", f.accepts(Config{}).clusterLibraries(), "[s3]")
	f.store(config.KeyLibraries, "delta")
	f.equal("stored sets", f.accepts(Config{}).clusterLibraries(), "[delta]")
}

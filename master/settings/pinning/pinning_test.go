package pinning

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
)

type properties = map[string]string

const (
	selection = storage.CatalogProperty
	database  = "spark.sql.catalog.spark_catalog.defaultDatabase"
	warehouse = "spark.sql.warehouse.dir"
	zone      = "spark.sql.session.timeZone"
)

// cluster has the user ana, and the catalogs lake and site of her group. Its upgrade is not finished.
type cluster struct {
	*testing.T
	*fsmtest.Machine
	master config.Master
}

// newCluster returns a cluster that was created in a format. file is the masters' spark-defaults.conf.
func newCluster(t *testing.T, created int, flags config.MasterFlags, file properties) *cluster {
	t.Helper()
	c := &cluster{T: t, Machine: fsmtest.NewInFormat(t, 1)}
	c.Do(&fsm.SetCluster{ID: "c", Format: created}, nil)
	c.Do(&fsm.RaiseFormat{To: formerFormat}, nil)
	c.addUser("ana", fsm.RoleSubmitter)
	for _, name := range []string{"lake", "site"} {
		c.Do(&fsm.PutCatalog{Catalog: fsm.Catalog{Name: name, Group: "staff", Updated: 1,
			Properties: properties{warehouse: "/" + name}}}, nil)
	}
	dir := t.TempDir()
	err := os.WriteFile(filepath.Join(dir, "spark-defaults.conf"), config.FormatProperties(file), 0o644)
	if err == nil {
		c.master, err = config.LoadMaster(flags, config.Env{"SPARK_CONF_DIR": dir, "SPARK_LOCAL_IP": "127.0.0.1"})
	}
	if err != nil {
		t.Fatal(err)
	}
	return c
}

func (c *cluster) addUser(name string, role fsm.Role) {
	c.Helper()
	c.Do(&fsm.AddUser{Name: name, Role: role, Groups: []string{"staff"}, Secret: fsm.UserSecret{Salt: make([]byte, 16)},
		Token: fsm.Token{ID: name, Hash: make([]byte, 32)}, At: 1}, nil)
}

func (c *cluster) store(settings properties) {
	c.Helper()
	c.Do(&fsm.ChangeSettings{Set: settings}, nil)
}

func (c *cluster) putSchedule(resource string, own properties, catalog *fsm.FixedCatalog) {
	c.Helper()
	spec := &fsm.ScheduleSpec{Cron: "0 0 * * *", TimeZone: "UTC", AppResource: resource, Properties: own}
	c.Do(&fsm.PutSchedules{Owner: "ana", At: 2, Schedules: []fsm.NewSchedule{{Name: "etl", Spec: spec,
		Catalog: catalog}}}, nil)
}

// ofProject has the properties of a schedule whose directory needs no pin.
var ofProject = properties{appconf.PythonProjectKey: "p", appconf.JobDirKey: "etl"}

var etl = fsm.ScheduleKey{Owner: "ana", Name: "etl"}

func (c *cluster) nextRun(s *fsm.State) jobconf.Result {
	sc, _ := s.Schedule(etl)
	return jobconf.Resolve(s, c.siteOf(s), jobconf.OfSchedule(sc))
}

// siteOf returns the site with the rules of the release that has served a state.
func (c *cluster) siteOf(s *fsm.State) jobconf.Site {
	site := jobconf.SiteOf(s, &c.master)
	site.Former = s.Format() < fsm.SameDefaultsFormat
	return site
}

// convertedAt is the time of every conversion.
const convertedAt = 5

var errLeaderLost = errors.New("the leader was lost")

// convertUntil runs a conversion whose leader is lost before the first command for which fails returns true.
func (c *cluster) convertUntil(fails func(fsm.Command) bool) error {
	commit := func(_ context.Context, command fsm.Command, attempt *fsm.Attempt) error {
		if fails(command) {
			return errLeaderLost
		}
		results := c.Apply(c.State().Index()+1, 1, [][]byte{fsm.Request{Attempt: attempt}.Encode(command)})
		return fsm.DecodeResult(results[0], nil)
	}
	return Convert(c.Context(), Leader{State: c.State, Commit: commit}, &c.master,
		fsm.UpgradeChange{Subject: "backup"}, convertedAt)
}

// pin runs a conversion up to the raise of the format.
func (c *cluster) pin() {
	c.Helper()
	err := c.convertUntil(func(command fsm.Command) bool {
		raise, isRaise := command.(*fsm.RaiseFormat)
		return isRaise && raise.To == fsm.SameDefaultsFormat
	})
	if !errors.Is(err, errLeaderLost) {
		c.Fatalf("error before the raise = %v, want none", err)
	}
}

// convert returns the texts of the changes. It checks that a leader which fails before the raise leaves nothing to pin.
func (c *cluster) convert() string {
	c.Helper()
	c.pin()
	pinned := c.State()
	if err := c.convertUntil(func(fsm.Command) bool { return false }); err != nil {
		c.Fatal(err)
	}
	first, _ := pinned.Conversion()
	second, _ := c.State().Conversion()
	if !bytes.Equal(c.State().UpgradeBasis(), pinned.UpgradeBasis()) || !slices.Equal(first, second) {
		c.Errorf("changes after a second attempt = %v, want %v and the same records", second, first)
	}
	return textsOf(second)
}

func textsOf(changes []fsm.UpgradeChange) string {
	var texts []string
	for _, change := range changes {
		texts = append(texts, change.Text)
	}
	return strings.TrimSpace(strings.Join(texts, "\n"))
}

// effective returns the catalog of a result, and the values that these tests set.
func effective(r jobconf.Result) properties {
	values := properties{selection: r.Catalog.Name}
	for _, key := range []string{database, warehouse, zone, "spark.jars"} {
		if value, isSet := r.Values[key]; isSet {
			values[key] = value.Text
		}
	}
	return values
}

// Each combination gives a run the same values before the upgrade, between the pins and the raise, and after that.
func TestSchedulesKeepTheirValues(t *testing.T) {
	t.Parallel()
	sites := []properties{{}, {selection: "site"}, {selection: "directory"}, {database: "sales"},
		{selection: "site", database: "sales"}, {warehouse: "/other", zone: "Japan", "spark.jars": "/site.jar"}}
	owns := []properties{{}, {selection: "lake"}, {selection: "folder"}, {selection: ""}, {warehouse: "/own"},
		{"spark.jars": "/own.jar"}, {database: "own"}, {appconf.ConnectClientKey: ""}}
	for _, created := range []int{7, 9, 10} {
		for _, flags := range []config.MasterFlags{{}, {HadNoDriverFiles: true}} {
			for _, site := range sites {
				for _, inFile := range []bool{false, true} {
					for _, own := range owns {
						for _, catalog := range []*fsm.FixedCatalog{nil, {}, {Name: "lake"}} {
							file, stored := properties{}, site
							if inFile {
								file, stored = site, properties{}
							}
							c := newCluster(t, created, flags, file)
							c.store(stored)
							c.putSchedule("file:/job.py", own, catalog)
							if problem := c.checkUpgrade(); problem != "" {
								t.Fatalf("created in %d with %+v, site %v (in a file: %t), own %v, catalog %v: %s",
									created, flags, site, inFile, own, catalog, problem)
							}
						}
					}
				}
			}
		}
	}
}

// checkUpgrade upgrades the cluster, and describes the first change of its schedule's values.
func (c *cluster) checkUpgrade() (problem string) {
	want := effective(c.nextRun(c.State()))
	c.pin()
	pinned := c.State()
	c.convert()
	for when, s := range map[string]*fsm.State{"pinned": pinned, "raised": c.State()} {
		if got := effective(c.nextRun(s)); !maps.Equal(got, want) {
			return when + ": " + string(config.FormatProperties(got)) + "want: " + string(config.FormatProperties(want))
		}
	}
	return ""
}

// Whichever command is the last of a leader, its successor ends with the same records and the complete list.
func TestInterruptedConversionListsEveryChange(t *testing.T) {
	t.Parallel()
	const schedules = 6
	prepare := func() *cluster {
		c := newCluster(t, 9, config.MasterFlags{}, nil)
		c.store(properties{selection: "site", database: "sales"})
		for i := range schedules {
			spec := &fsm.ScheduleSpec{Cron: "0 0 * * *", TimeZone: "UTC", AppResource: "file:/job.py"}
			c.Do(&fsm.PutSchedules{Owner: "ana", At: 2,
				Schedules: []fsm.NewSchedule{{Name: fmt.Sprint("s", i), Spec: spec}}}, nil)
		}
		return c
	}
	whole := prepare()
	want := whole.convert()
	if got := strings.Count(want, "Schedule ana/s"); got != schedules {
		t.Fatalf("changes of schedules = %d, want %d:\n%s", got, schedules, want)
	}
	for survived := 0; ; survived++ {
		c := prepare()
		left := survived
		err := c.convertUntil(func(fsm.Command) bool {
			left--
			return left < 0
		})
		if err == nil {
			return
		}
		if got := c.convert(); got != want || !bytes.Equal(c.State().UpgradeBasis(), whole.State().UpgradeBasis()) {
			t.Errorf("after %d commands, changes = \n%s\nwant the same records, and\n%s", survived, got, want)
		}
	}
}

func TestOldDataIsNotRaisedPastThePins(t *testing.T) {
	t.Parallel()
	if fsm.LiveFormat > fsm.SameDefaultsFormat {
		t.Error("the conversion would skip the pins of Finish: see docs/internals/releasing.md")
	}
}

func TestRejectedPinDoesNotStopTheConversion(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 9, config.MasterFlags{}, nil)
	c.store(properties{database: "sales"})
	c.Do(&fsm.PutCatalog{Catalog: fsm.Catalog{Name: "full", Group: "staff", Updated: 1,
		Properties: properties{warehouse: strings.Repeat("x", fsm.MaxCatalogSize-50)}}}, nil)
	want := regexp.MustCompile(`was rejected .* Team catalog full .*\nTeam catalog lake now has`)
	if notes := c.convert(); !want.MatchString(notes) {
		t.Errorf("changes = %q, want %s", notes, want)
	}
}

func TestUnaffectedWorkIsNotChanged(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 9, config.MasterFlags{HadNoDriverFiles: true}, nil)
	c.store(properties{zone: "Japan"})
	c.putSchedule("file:/job.py", ofProject, &fsm.FixedCatalog{})
	if notes := c.convert(); notes != "" {
		t.Errorf("notes = %q, want none", notes)
	}
}

// A worker's spark-defaults.conf may have a warehouse, which the masters cannot see.
func TestJVMApplicationDoesNotBeginToGetTheFilesOfWorkers(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 10, config.MasterFlags{HadNoDriverFiles: true}, nil)
	c.putSchedule("file:/job.jar", nil, &fsm.FixedCatalog{})
	notes := c.convert()
	if got := c.nextRun(c.State()).Properties[config.KeySparkDefaults]; got != "false" || notes == "" {
		t.Errorf("sparkDefaults = %q with the notes %q, want false and a note", got, notes)
	}
}

func TestScheduleStopsFollowingItsOwner(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 7, config.MasterFlags{}, nil)
	c.Do(&fsm.SetDefaultCatalog{User: "ana", Catalog: fsm.DefaultCatalog{Name: "lake", Chosen: true}}, nil)
	c.putSchedule("file:/job.py", ofProject, nil)
	const want = "Schedule ana/etl now has team catalog lake."
	if notes := c.convert(); !strings.HasPrefix(notes, want) {
		t.Errorf("notes = %q, want %q", notes, want)
	}
	c.Do(&fsm.SetDefaultCatalog{User: "ana", Catalog: fsm.DefaultCatalog{Name: "site", Chosen: true}}, nil)
	if got := c.nextRun(c.State()).Catalog.Name; got != "lake" {
		t.Errorf("catalog = %q, want lake", got)
	}
}

func TestSessionsKeepTheirTables(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 9, config.MasterFlags{}, nil)
	c.Do(&fsm.SetDefaultCatalog{User: "ana", Catalog: fsm.DefaultCatalog{Chosen: true}}, nil)
	c.store(properties{selection: "site", database: "sales"})
	c.convert()
	session := func(own properties) properties {
		work := jobconf.Work{User: "ana", Server: true, Properties: own}
		return effective(jobconf.Resolve(c.State(), jobconf.SiteOf(c.State(), &c.master), work))
	}
	for name, own := range map[string]properties{"site": nil, "lake": {selection: "lake"}} {
		want := properties{selection: name, warehouse: "/" + name, database: "sales"}
		if got := session(own); !maps.Equal(got, want) {
			t.Errorf("session with %v = %v, want %v", own, got, want)
		}
	}
	c.Do(&fsm.SetDefaultCatalog{User: "ana", Catalog: fsm.DefaultCatalog{Chosen: true}}, nil)
	if got := session(nil)[selection]; got != "" {
		t.Errorf("catalog after a new choice of the private one = %q, want none", got)
	}
}

// The site's first database reaches the same work as before, and an application's own value still takes precedence.
func TestSubmissionsKeepTheirDatabase(t *testing.T) {
	t.Parallel()
	for _, setting := range []string{database, "spark.firesteel.connect.default." + database} {
		c := newCluster(t, 9, config.MasterFlags{}, nil)
		c.store(properties{setting: "sales"})
		before := c.State()
		c.convert()
		for _, own := range []properties{{}, {database: "own"}, {jobconf.SubmitTimeKey: "1"}} {
			for _, isServer := range []bool{false, true} {
				work := jobconf.Work{Server: isServer, Properties: merged(own, properties{selection: "lake"})}
				want := effective(jobconf.Resolve(before, c.siteOf(before), work))
				got := effective(jobconf.Resolve(c.State(), jobconf.SiteOf(c.State(), &c.master), work))
				if !maps.Equal(got, want) {
					t.Errorf("with the site's %s, %+v gets %v, want %v", setting, work, got, want)
				}
			}
		}
	}
}

// Whether a schedule has been getting the files depends on the backup's cluster, not on the one that restores it.
func TestBackupIsPinnedByItsOwnHistory(t *testing.T) {
	t.Parallel()
	for name, test := range map[string]struct {
		target       config.MasterFlags
		stored       properties
		wantsFiles   bool
		certificates bool
	}{
		"without certificates": {},
		"with certificates": {target: config.MasterFlags{HadNoDriverFiles: true}, certificates: true,
			wantsFiles: true},
		"with the setting": {target: config.MasterFlags{HadNoDriverFiles: true},
			stored: properties{config.KeySparkDefaults: "true"}, wantsFiles: true},
	} {
		c := newCluster(t, 10, test.target, properties{warehouse: "/file"})
		if !test.certificates { // the cluster has no users and tokens
			c.Machine = fsmtest.NewInFormat(t, formerFormat)
		}
		c.store(test.stored)
		c.putSchedule("file:/job.py", nil, &fsm.FixedCatalog{})
		restored, _ := Backup(c.State(), &c.master, Target{Format: fsm.NewestFormat()}, 5)
		if got := effective(c.nextRun(restored))[warehouse]; (got == "/file") != test.wantsFiles {
			t.Errorf("%s: warehouse = %q, want that of the file: %t", name, got, test.wantsFiles)
		}
	}
}

func TestConflictPausesASchedule(t *testing.T) {
	t.Parallel()
	for want, prepare := range map[string]func(*cluster){
		"spark.redis.auth has a secret": func(c *cluster) {
			c.store(properties{"spark.redis.auth": "hunter2", config.KeySparkDefaults: "false"})
			c.putSchedule("file:/job.jar", nil, &fsm.FixedCatalog{})
		},
		"run 1 has stored no catalog": func(c *cluster) {
			c.store(properties{selection: "site"})
			c.putSchedule("file:/job.py", nil, &fsm.FixedCatalog{})
			c.Do(&fsm.RequestRun{Key: etl, Due: 3, At: 3, Catalog: &fsm.FixedCatalog{}}, nil)
		},
	} {
		c := newCluster(t, 9, config.MasterFlags{HadNoDriverFiles: true}, nil)
		prepare(c)
		before := c.State()
		if notes := c.convert(); !strings.Contains(notes, want) {
			t.Errorf("changes = %q, want %q", notes, want)
		}
		converted, _ := c.State().Schedule(etl)
		isWaiting := func(r fsm.ScheduleRun) bool { return !r.State.Ends() }
		if !converted.Paused || slices.ContainsFunc(converted.Runs, isWaiting) {
			t.Errorf("%s: paused = %t with the runs %+v, want that nothing can start", want, converted.Paused,
				converted.Runs)
		}
		if got := converted.Spec.Properties[appconf.JobDirKey]; got != "fresh" {
			t.Errorf("%s: job directory = %q, want fresh", want, got)
		}
		restored, _ := Backup(before, &c.master, Target{Format: fsm.NewestFormat()}, 5)
		if sc, _ := restored.Schedule(etl); !sc.Paused {
			t.Errorf("%s: the restored schedule is not paused", want)
		}
	}
}

func TestLinksByNameBecomeExplicitWithoutAHigherRole(t *testing.T) {
	t.Parallel()
	c := newCluster(t, 9, config.MasterFlags{}, nil)
	c.addUser("ben", fsm.RoleOperator)
	c.addUser("cy", fsm.RoleSubmitter)
	c.Do(&fsm.SetLinkByName{Enabled: true}, nil)
	login := func(name string) fsm.Login {
		account := fsm.Identity{Issuer: "sso", Subject: name}
		return fsm.Login{Name: name, Identity: account, Role: fsm.RoleSubmitter, At: 3}
	}
	c.Do(&fsm.LoginIdentity{Login: login("ana")}, nil)
	c.Do(&fsm.LoginIdentity{Login: login("ben")}, nil)
	if notes := c.convert(); !strings.Contains(notes, "User ben needs a link") {
		t.Errorf("notes = %q, want that ben needs a link", notes)
	}
	var admitted []string
	for _, name := range []string{"ana", "ben", "cy"} {
		if m, err := c.State().MatchLogin(login(name)); err == nil {
			admitted = append(admitted, name+" "+m.Role.String())
		}
	}
	if want := []string{"ana submitter"}; !slices.Equal(admitted, want) {
		t.Errorf("logins = %v, want %v", admitted, want)
	}
}

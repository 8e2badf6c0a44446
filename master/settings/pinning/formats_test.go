package pinning

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/teamcatalog"
)

func TestFormerDefaultFormatBecomesDelta(t *testing.T) {
	t.Parallel()
	const key = appconf.SQLSourcesDefaultKey
	former := properties{key: teamcatalog.FormerDefaultFormat}
	c := newCluster(t, fsm.SameDefaultsFormat, config.MasterFlags{}, nil)
	c.Do(&fsm.PutCatalog{Replaces: 1, Catalog: fsm.Catalog{Name: "lake", Group: "staff", Updated: 2,
		Properties: merged(former, properties{warehouse: "/lake"})}}, nil)
	c.store(former)
	c.putSchedule("file:/job.py", former, &fsm.FixedCatalog{Name: "lake"})

	unfinished, _ := Backup(c.State(), &c.master, Target{Format: fsm.SameDefaultsFormat}, 100)
	if lake, _ := unfinished.Catalog("lake"); lake.Properties[key] != former[key] {
		t.Errorf("format before the upgrade is finished = %s, want the name that 0.10.0 needs", lake.Properties[key])
	}
	restored, _ := Backup(c.State(), &c.master, Target{Format: fsm.NewestFormat()}, 100)
	for name, s := range map[string]*fsm.State{"restored": restored, "upgraded": c.finish()} {
		lake, _ := s.Catalog("lake")
		sc, _ := s.Schedule(etl)
		for record, values := range map[string]properties{"catalog": lake.Properties, "schedule": sc.Spec.Properties,
			"settings": s.Settings().Values} {
			if values[key] != "delta" {
				t.Errorf("format in the %s %s = %q, want delta", name, record, values[key])
			}
		}
		if site, _ := s.Catalog("site"); site.Updated != 1 || lake.Properties[warehouse] != "/lake" {
			t.Errorf("%s catalogs = %+v and %+v, want no other change", name, site, lake)
		}
		if got := c.nextRun(s).Catalog.Name; got != "lake" {
			t.Errorf("catalog of the %s schedule = %q, want lake", name, got)
		}
		texts := textsOf(s.LastUpgrade())
		for _, want := range []string{"Team catalog lake gets", "Schedule ana/etl gets", "The cluster gets",
			"User ana has work in a catalog that imitated Parquet: schedule etl."} {
			if !strings.Contains(texts, want) {
				t.Errorf("%s changes = %s, want %s", name, texts, want)
			}
		}
	}
}

package submission

import (
	"context"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/releases"
)

func TestJobGetsASparkWithTheLibrariesOfItsCatalog(t *testing.T) {
	t.Parallel()
	m, s := fsmtest.New(t), newServer(t)
	builds := []string{releases.AnySpark}
	for _, version := range []string{"4.1.4", "4.3.0"} { // Iceberg does not exist for 4.3
		o, _ := findRelease(knownReleases(), version, "")
		builds = append(builds, o.label, releases.LabelWish(o.label, version))
	}
	m.Do(&fsm.RegisterWorker{Worker: fsm.Worker{ID: "w", Host: "w", Port: 1, Cores: 1, MemoryMB: 1, Releases: builds,
		Incarnation: "1"}}, nil)
	m.Do(&fsm.ChangeSettings{Set: map[string]string{config.KeyLibraries: "iceberg"}}, nil)
	m.Do(&fsm.PutCatalog{Catalog: fsm.Catalog{Name: "lake", Group: "team", Updated: 1, Properties: map[string]string{
		"spark.sql.defaultCatalog": "lake", "spark.sql.catalog.lake": "org.apache.iceberg.spark.SparkCatalog"}}}, nil)
	fsmtest.Override(&s.deps.Replica).OnState, s.deps.MastersURL, s.deps.ServesConnect = m.State,
		func() string { return "spark://m:7077" }, true

	for _, c := range []struct {
		catalog, version string
		strict, connect  bool
		want             string
	}{
		{catalog: "lake", want: "@4.1"},
		{catalog: "lake", connect: true, want: "@4.1"},
		{catalog: "lake", version: "4.3.0", want: "@4.1"},
		{catalog: "lake", version: "4.3", strict: true, want: "@4.3"},
		{want: releases.AnySpark},
	} {
		s.deps.SelectCatalog = func(context.Context, string, map[string]string) (string, error) {
			return c.catalog, nil
		}
		r := &driverspec.Request{ClientVersion: c.version, StrictVersion: c.strict, AppResource: "file:/a.py",
			Properties: map[string]string{}}
		if c.connect {
			r.Properties[appconf.ConnectClientKey] = "default"
		}
		cmd, err := s.Prepare(t.Context(), r, nil)
		if err != nil {
			t.Fatalf("%+v: %v", c, err)
		}
		if !strings.HasSuffix(cmd.Driver.Release, c.want) {
			t.Errorf("%+v: build = %s", c, cmd.Driver.Release)
		}
	}
}

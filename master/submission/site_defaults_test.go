package submission

import (
	"maps"
	"testing"

	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

func TestSiteDefaultsOfDrivers(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		enabled    bool
		key, value string
		want       bool
	}{
		{false, "spark.c", "1", false}, {true, "spark.c", "1", true}, {true, submitTime, "1", false},
		{true, config.KeySparkDefaults, "false", false}, {false, config.KeySparkDefaults, "true", true},
	} {
		s := New(Deps{Replica: fsmtest.New(t),
			Settings: config.Master{Site: config.SiteDefaults{
				ForDrivers: c.enabled,
				Properties: map[string]string{"spark.a": "site", "spark.b": "site"}}}})
		r := &driverspec.Request{Properties: map[string]string{"spark.b": "own", c.key: c.value}}
		want := maps.Clone(r.Properties)
		if c.want {
			want["spark.a"], want[config.KeySparkDefaults] = "site", "true"
		}
		got, settings := s.resolveRequest(t.Context(), r, "")
		if err := settings.err; err != nil || !maps.Equal(got.Properties, want) || len(r.Properties) != 2 {
			t.Errorf("%+v: got %v, %v; the request has %v", c, got, err, r.Properties)
		}
	}
	r := &driverspec.Request{Properties: map[string]string{config.KeySparkDefaults: "yes"}}
	if _, err := New(Deps{Replica: fsmtest.New(t)}).Prepare(t.Context(), r, nil); err == nil {
		t.Error("a value other than true or false was accepted")
	}
}

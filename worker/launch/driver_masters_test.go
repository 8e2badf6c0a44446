package launch

import (
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestEachStartGetsTheCurrentMasters(t *testing.T) {
	t.Parallel()
	const failsOnce = `echo "$@" START; [ -e started ] || { touch started; exit 1; }`
	for _, resource := range []string{"app.jar", "etl.py"} {
		starts := 0
		f := newDrivers(t, failsOnce, func(c *DriversConfig) {
			c.MaxBackOff = time.Millisecond
			c.UpdateMasters = func(c *driverspec.Command) {
				starts++
				c.UseMasters([]string{"m" + strconv.Itoa(starts) + ":7077", "m9:7077"})
			}
		})
		s, path := driverSpec(t), filepath.Join(t.TempDir(), resource)
		workertest.WriteFile(t, path, "", 0o644)
		request := driverspec.Request{AppResource: "file:" + path, MainClass: "Main", Args: []string{"spark://old:1"}}
		d, err := request.Describe("spark://old:7077", nil)
		if err != nil {
			t.Fatal(err)
		}
		s.Resource, s.Command, s.Supervise = d.JarURL, d.Command, true
		f.Start(s)
		f.expect(fsm.DriverRunning)
		f.expect(fsm.DriverRunning)
		f.expect(fsm.DriverFinished)
		out := workertest.ReadFile(t, filepath.Join(f.work, s.RunID, "stdout"))
		got := slices.Compact(regexp.MustCompile(`spark://(m|old)\S+`).FindAllString(out, -1))
		want := []string{"spark://m1:7077,m9:7077", "spark://old:1", "spark://m2:7077,m9:7077", "spark://old:1"}
		if !slices.Equal(got, want) {
			t.Errorf("%s: the starts have %q, want %q", resource, got, want)
		}
	}
}

//go:build realspark

package e2e

import (
	"net/http"
	"net/http/httptest"
	"os"
	"strings"
	"sync/atomic"
	"testing"
)

// TestDriverWaitsForItsDependencies: a driver whose JVM cannot fetch a jar or a package runs once, after the server
// has returned.
func TestDriverWaitsForItsDependencies(t *testing.T) {
	f := begin(t)
	df := f.driverFixture()
	for _, r := range oneRelease(0) {
		jar, err := scriptedDriverJar(df, r)
		f.must(err)
		for _, kind := range []string{"jar", "package"} {
			name := kind + "-" + r.Version
			var available atomic.Bool
			server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, request *http.Request) {
				if !available.Load() {
					w.WriteHeader(http.StatusServiceUnavailable)
				} else if strings.HasSuffix(request.URL.Path, ".jar") {
					http.ServeFile(w, request, jar)
				} else {
					http.NotFound(w, request)
				}
			}))
			defer server.Close()
			d := df.spark(r, name, "exit 0")
			if kind == "jar" {
				d.Properties["spark.jars"] = server.URL + "/library.jar"
			} else {
				settings := f.Cluster.Run.Dir + "/" + name + ".xml"
				f.must(os.WriteFile(settings, []byte(`<ivysettings><settings defaultResolver="own"/><resolvers>`+
					`<ibiblio name="own" m2compatible="true" root="`+server.URL+`"/>`+
					`</resolvers></ivysettings>`), 0o644))
				d.Properties["spark.jars.packages"] = "org.example:library:1"
				d.Properties["spark.jars.ivySettings"], d.Properties["spark.jars.ivy"] = settings, settings+".cache"
			}
			id := df.submit(0, d)
			if a := df.waitDriver(id, "RELAUNCHING", "FAILED", "ERROR"); a.DriverState != "RELAUNCHING" {
				t.Fatalf("%s: the driver is %s, want it to be retried: %s", name, a.DriverState, a.Message)
			}
			available.Store(true)
			a := df.waitDriver(id, "FINISHED", "FAILED", "ERROR")
			if runs := len(df.Processes(name)); a.DriverState != "FINISHED" || runs != 1 {
				t.Errorf("%s: the driver is %s after %d runs, want FINISHED after one: %s", name, a.DriverState, runs,
					a.Message)
			}
		}
	}
	f.quiet()
}

//go:build realspark

package e2e

import (
	"crypto/rand"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/testutil/brokenserver"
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
				f.must(os.WriteFile(settings, ivySettings(server.URL), 0o644))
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

// TestBrokenSourcesAreRetried: Java, Ivy and S3A report these outages in other words than a refused connection.
func TestBrokenSourcesAreRetried(t *testing.T) {
	f := begin(t)
	df := f.driverFixture()
	dir := f.Cluster.Run.Dir
	noBackend := "https://" + brokenserver.ServeHangUps(t, "")
	halfHello := "https://" + brokenserver.ServeHangUps(t, brokenserver.PartOfServerHello)
	address, certificate := brokenserver.ServeTLS(t, dir, func(w http.ResponseWriter, request *http.Request) {
		if strings.HasSuffix(request.URL.Path, ".jar") {
			brokenserver.CutOff(make([]byte, 1000), strings.HasPrefix(request.URL.Path, "/killed"))(w, request)
		} else {
			http.NotFound(w, request)
		}
	})
	trustStore := dir + "/trusted.jks"
	if out, err := exec.CommandContext(f.ctx, "keytool", "-importcert", "-noprompt", "-file", certificate,
		"-storetype", "JKS", "-keystore", trustStore, "-storepass", "public").CombinedOutput(); err != nil {
		t.Fatalf("%v: %s", err, out)
	}
	throttling := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "<Error><Code>SlowDown</Code></Error>", http.StatusServiceUnavailable)
	}))
	defer throttling.Close()

	for _, r := range oneRelease(0) {
		fromS3 := func(endpoint string) map[string]string {
			properties := map[string]string{"spark.jars": "s3a://jars/library.jar",
				"spark.driver.extraClassPath": libraryhome.With(t, r, "s3").Home + "/jars/*"}
			for key, value := range map[string]string{"endpoint": endpoint, "endpoint.region": "us-east-1",
				"path.style.access": "true", "access.key": "key", "secret.key": "secret",
				"aws.credentials.provider": "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider",
				"attempts.maximum":         "1", "retry.limit": "1", "retry.throttle.limit": "1"} {
				properties["spark.hadoop.fs.s3a."+key] = value
			}
			return properties
		}
		fromRepository := func(url string) map[string]string {
			settings := filepath.Join(dir, rand.Text()+".xml")
			f.must(os.WriteFile(settings, ivySettings(url), 0o644))
			return map[string]string{"spark.jars.packages": "org.example:library:1", "spark.jars.ivySettings": settings,
				"spark.jars.ivy":                settings + ".cache",
				"spark.driver.extraJavaOptions": "-Djavax.net.ssl.trustStore=" + trustStore}
		}
		untrusted := fromRepository("https://" + address)
		delete(untrusted, "spark.driver.extraJavaOptions")
		for name, c := range map[string]struct {
			properties map[string]string
			want       string
		}{
			"jar-no-backend":          {map[string]string{"spark.jars": noBackend + "/library.jar"}, "RELAUNCHING"},
			"package-no-backend":      {fromRepository(noBackend), "RELAUNCHING"},
			"package-half-handshake":  {fromRepository(halfHello), "RELAUNCHING"},
			"package-closed-download": {fromRepository("https://" + address + "/closed"), "RELAUNCHING"},
			"package-killed-download": {fromRepository("https://" + address + "/killed"), "RELAUNCHING"},
			"package-untrusted":       {untrusted, "FAILED"},
			"s3-no-backend":           {fromS3(noBackend), "RELAUNCHING"},
			"s3-throttled":            {fromS3(throttling.URL), "RELAUNCHING"},
		} {
			d := df.spark(r, name+"-"+r.Version, "exit 0")
			maps.Copy(d.Properties, c.properties)
			id := df.submit(0, d)
			a := df.waitDriver(id, "RELAUNCHING", "FAILED", "ERROR", "FINISHED")
			if a.DriverState != c.want {
				t.Errorf("%s: the driver is %s, want %s: %s", name, a.DriverState, c.want, a.Message)
			}
			if a.DriverState == "RELAUNCHING" {
				df.kill(0, id)
				df.waitDriver(id, "KILLED")
			}
		}
	}
	f.quiet()
}

// ivySettings returns settings with which Ivy uses only one Maven repository.
func ivySettings(url string) []byte {
	return []byte(`<ivysettings><settings defaultResolver="own"/><resolvers>` +
		`<ibiblio name="own" m2compatible="true" root="` + url + `"/></resolvers></ivysettings>`)
}

//go:build recipes

package writers

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/http/httptest"
	"net/http/httputil"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/minio/minio-go/v7"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/spark/libraries"
	"github.com/firesteel/firesteel/test/harness/objectstore"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const quickJVM = "-XX:TieredStopAtLevel=1"

// classPath returns the jars of library sets.
func classPath(t *testing.T, r spark.Release, sets ...string) string {
	var files []string
	for _, name := range sets {
		set, err := libraries.For(name, r.Version, map[int]string{3: "2.12", 4: "2.13"}[r.Major()])
		scope.Must(t, err)
		for _, jar := range set.Jars {
			files = append(files, filepath.Join(filepath.Dir(r.Venv), "libraries", jar.File()))
		}
	}
	return strings.Join(files, ":")
}

func writesJar(t *testing.T) string {
	path := filepath.Join(t.TempDir(), jars.Writes.File)
	scope.Must(t, os.WriteFile(path, jars.Writes.Bytes(), 0o600))
	return path
}

// run returns the output of a command that has succeeded.
func run(t *testing.T, env []string, args ...string) string {
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Minute)
	defer cancel()
	cmd := exec.CommandContext(ctx, args[0], args[1:]...)
	cmd.Dir, cmd.WaitDelay = t.TempDir(), time.Minute
	cmd.Env = append(env, "PATH="+os.Getenv("PATH"), "HOME="+cmd.Dir, "AWS_EC2_METADATA_DISABLED=true")
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%v\n%s", err, out[max(0, len(out)-20000):])
	}
	return string(out)
}

func testdata(t *testing.T, name string) string {
	path, err := filepath.Abs(filepath.Join("testdata", name))
	scope.Must(t, err)
	return path
}

// faultyProxy forwards requests to a store. In the bucket lax, If-None-Match has no effect. Below lake/lost,
// the response to each successful conditional write becomes a server error, which the client retries.
func faultyProxy(t *testing.T, store *objectstore.Store) (endpoint string, lost *sync.Map) {
	target, err := url.Parse(store.Endpoint)
	scope.Must(t, err)
	proxy, lost := httputil.NewSingleHostReverseProxy(target), &sync.Map{}
	proxy.ModifyResponse = func(r *http.Response) error {
		path := r.Request.URL.Path
		if strings.HasPrefix(path, "/lake/lost/") && r.Request.Header.Get("If-None-Match") == "*" &&
			r.StatusCode == http.StatusOK {
			lost.Store(path, true)
			r.StatusCode = http.StatusInternalServerError
		}
		return nil
	}
	var lax sync.Mutex
	var began sync.Map
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if injectOutage(w, r, &began) {
			return
		}
		if key, ok := strings.CutPrefix(r.URL.Path, "/lax/"); ok && r.Method == http.MethodPut {
			lax.Lock()
			defer lax.Unlock()
			// The header is signed, so it cannot be removed.
			if err := store.Admin.RemoveObject(r.Context(), "lax", key, minio.RemoveObjectOptions{}); err != nil {
				t.Error(err)
			}
		}
		proxy.ServeHTTP(w, r)
	}))
	t.Cleanup(server.Close)
	return server.URL, lost
}

// outages have the duration and the response of a fault, by the directory in which it meets the first commit.
var outages = map[string]struct {
	lasts  time.Duration
	status int // 0 drops the connection
	code   string
}{
	"dropped":   {lasts: 8 * time.Second},
	"throttled": {lasts: 25 * time.Second, status: http.StatusServiceUnavailable, code: "SlowDown"},
	"conflict":  {lasts: time.Second, status: http.StatusConflict, code: "ConditionalRequestConflict"},
}

// injectOutage reports whether it has responded to a request. began has the start of each path's outage.
func injectOutage(w http.ResponseWriter, r *http.Request, began *sync.Map) bool {
	dir, _, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/lake/"), "/")
	if r.Method != http.MethodPut || !strings.HasSuffix(r.URL.Path, "/0.json") {
		return false
	}
	outage := outages[dir]
	if start, _ := began.LoadOrStore(r.URL.Path, time.Now()); time.Since(start.(time.Time)) >= outage.lasts {
		return false
	}
	if outage.status == 0 {
		panic(http.ErrAbortHandler)
	}
	w.WriteHeader(outage.status)
	fmt.Fprintf(w, "<Error><Code>%s</Code><Message>injected</Message></Error>", outage.code)
	return true
}

// TestOneWriterWinsEachDeltaCommit runs with each installed Spark version, since their S3 clients differ.
func TestOneWriterWinsEachDeltaCommit(t *testing.T) {
	store := objectstore.Start(t, objectstore.Config{IP: "127.0.0.1",
		Buckets: map[string][]string{"team": {"lake", "lax"}}})
	endpoint, lost := faultyProxy(t, store)
	releases, notFound := spark.All()
	java, err := spark.JavaHome()
	scope.Must(t, errors.Join(notFound, err))
	for _, r := range releases {
		if r.Version < "3.5" { // there are no library sets
			continue
		}
		t.Run(r.Version, func(t *testing.T) {
			t.Parallel()
			const correct = "correct=10 files=10"
			want := map[string]string{"file:" + t.TempDir(): correct, "s3a://lake/" + r.Version: correct,
				"s3a://lake/lost/" + r.Version: correct,
				"s3a://lax/" + r.Version: "java.util.concurrent.ExecutionException: java.io.IOException: " +
					"the object store of s3a://lax ignores If-None-Match"}
			want["s3://lake/short/"+r.Version] = correct
			for dir := range outages {
				want["s3a://lake/"+dir+"/"+r.Version] = correct
			}
			args := []string{java + "/bin/java", quickJVM, "-cp",
				r.Home + "/jars/*:" + classPath(t, r, "s3", "delta") + ":" + writesJar(t), testdata(t, "Commits.java"),
				endpoint}
			for dir := range want {
				args = append(args, dir)
			}
			keys := store.Keys["team"]
			out := run(t, []string{"AWS_ACCESS_KEY_ID=" + keys.ID, "AWS_SECRET_ACCESS_KEY=" + keys.Secret}, args...)
			for dir, result := range want {
				if !strings.Contains(out, "RESULT "+dir+" "+result) {
					t.Fatalf("%s: want %q in:\n%s", dir, result, out)
				}
			}
			if _, ok := lost.Load("/lake/lost/" + r.Version + "/0.json"); !ok {
				t.Error("no response was lost")
			}
		})
	}
}

// TestFileWrites has an executor that lacks the classes of SafeWrites.java. Delta Lake is among the
// application's own jars.
func TestFileWrites(t *testing.T) {
	releases, notFound := spark.Default()
	java, err := spark.JavaHome()
	scope.Must(t, errors.Join(notFound, err))
	for _, r := range releases {
		t.Run(r.Version, func(t *testing.T) {
			args := []string{r.Home + "/bin/spark-submit", "--master", "local-cluster[1,2,1024]", "--driver-class-path",
				writesJar(t), "--jars", strings.ReplaceAll(classPath(t, r, "delta"), ":", ",")}
			for _, setting := range []string{"ui.enabled=false", "sql.shuffle.partitions=1", "task.maxFailures=1",
				"log.level=ERROR", "databricks.delta.snapshotPartitions=1",
				"sql.sources.parallelPartitionDiscovery.parallelism=2",
				"sql.extensions=io.delta.sql.DeltaSparkSessionExtension",
				"sql.catalog.spark_catalog=org.apache.spark.sql.delta.catalog.DeltaCatalog"} {
				args = append(args, "--conf", "spark."+setting)
			}
			home := t.TempDir() // the executor's directory is created in it
			for _, dir := range []string{"bin", "jars", "python"} {
				scope.Must(t, os.Symlink(filepath.Join(r.Home, dir), filepath.Join(home, dir)))
			}
			out := run(t, []string{"JAVA_HOME=" + java, "JAVA_TOOL_OPTIONS=" + quickJVM, "SPARK_HOME=" + home,
				"SPARK_LOCAL_IP=127.0.0.1", "PYSPARK_PYTHON=" + r.Python}, append(args, testdata(t, "writes.py"))...)
			if !strings.Contains(out, "RESULT ok") {
				t.Error(out)
			}
		})
	}
}

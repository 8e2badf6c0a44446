//go:build realspark && recipes

package e2e

import (
	"fmt"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/minio/minio-go/v7"

	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/objectstore"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// mavenRepository serves the modules of the group "test", and counts the bytes that it sends.
type mavenRepository struct {
	*fixture
	dir, url string
	sent     atomic.Int64
}

func (f *fixture) startRepository() *mavenRepository {
	m := &mavenRepository{fixture: f, dir: f.TempDir()}
	listener, err := net.Listen("tcp", net.JoinHostPort(f.site.TestIP(), "0"))
	f.must(err)
	server := &httptest.Server{Listener: listener, Config: &http.Server{Handler: m}}
	server.Start()
	f.Cleanup(server.Close)
	m.url = server.URL
	return m
}

func (m *mavenRepository) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	file := filepath.Join(m.dir, path.Base(r.URL.Path))
	if info, err := os.Stat(file); err == nil && r.Method == http.MethodGet {
		m.sent.Add(info.Size())
	}
	http.ServeFile(w, r, file)
}

// publish adds version 1 of a module.
func (m *mavenRepository) publish(module, jar string, dependencies ...string) {
	const coordinates = "<groupId>test</groupId><artifactId>%s</artifactId><version>1</version>"
	pom := fmt.Sprintf("<project>"+coordinates+"<dependencies>", module)
	for _, name := range dependencies {
		pom += fmt.Sprintf("<dependency>"+coordinates+"</dependency>", name)
	}
	m.must(os.WriteFile(filepath.Join(m.dir, module+"-1.pom"), []byte(pom+"</dependencies></project>"), 0o644))
	m.must(os.Symlink(jar, filepath.Join(m.dir, module+"-1.jar")))
}

// publishS3 adds the module s3, which depends on the jars of the S3 library set.
func (m *mavenRepository) publishS3(r spark.Release, jar string) {
	jars, err := filepath.Glob(filepath.Join(libraryhome.With(m.T, r, "s3").Home, "jars", "*.jar"))
	m.must(err)
	var modules []string
	for _, added := range jars {
		if _, err := os.Stat(filepath.Join(r.Home, "jars", filepath.Base(added))); err != nil {
			modules = append(modules, strings.TrimSuffix(filepath.Base(added), ".jar"))
			m.publish(modules[len(modules)-1], added)
		}
	}
	m.publish("s3", jar, modules...)
}

// wantDownloads checks whether the repository has sent anything since the last call.
func (m *mavenRepository) wantDownloads(step string, want bool) {
	m.Helper()
	sent := m.sent.Swap(0)
	m.Logf("%s: %d bytes downloaded", step, sent)
	if sent > 0 != want {
		m.Errorf("%s: downloads expected: %v", step, want)
	}
}

const (
	libraryJava = `public class Library { public static String value() { return "from the package"; } }`
	// callLibrary needs no executor.
	callLibrary = "from pyspark import SparkContext\nSparkContext._ensure_initialized()\n" +
		"print(SparkContext._jvm.Library.value())\n"
	queryLibrary = withSession + `print(*spark.sql("""SELECT reflect('Library', 'value'),
  sha2(reflect('java.lang.System', 'getenv', 'PGPASSWORD'), 256)""").first())
`
	printAppID = "from pyspark import SparkContext\nwith SparkContext() as sc:\n" +
		"    print('completed', sc.applicationId)\n"
)

// TestRecipePackagesAndStoredKeys: on Spark homes without an S3 connector, every account resolves packages once, and
// stored keys reach the worker's fetch, a schedule's Connect server and the History Server.
func TestRecipePackagesAndStoredKeys(t *testing.T) {
	stopSharedSite(t)
	s := onSite(t, reference.Start(t, reference.Config{Releases: suite.releases, OneWorker: true, Cores: 4}))
	ana, bob := s.admin.tenantOf(s.site.Ana), s.admin.tenantOf(s.site.Bob)
	r, repository, shared := ana.connectRelease(), s.startRepository(), s.exchangeDir()
	dir := s.writeDependencies(r)
	s.must(os.WriteFile(dir+"/Library.java", []byte(libraryJava), 0o644))
	s.must(spark.Compile(s.ctx, r, dir+"/library", dir+"/Library.java"))
	s.must(spark.Pack(dir+"/library", dir+"/library.jar"))
	repository.publish("library", dir+"/library.jar")
	repository.publishS3(r, dir+"/library.jar")
	s.must(os.WriteFile(shared+"/ivy.xml", []byte(`<ivysettings><settings defaultResolver="site"/><resolvers>
<ibiblio name="site" m2compatible="true" root="`+repository.url+`"/></resolvers></ivysettings>`), 0o644))
	s.must(os.WriteFile(shared+"/call.py", []byte(callLibrary), 0o644))
	s.must(os.WriteFile(shared+"/id.py", []byte(printAppID), 0o644))
	packages := " --total-executor-cores 1 --conf spark.jars.ivySettings=" + shared + "/ivy.xml --packages test:"

	store := objectstore.Start(t, objectstore.Config{IP: s.site.TestIP(),
		Buckets: map[string][]string{"ana": {"lake"}}})
	for key, file := range map[string]string{"app.jar": "app.jar", "app.py": "app.py", "tiny.py": "wheel/tiny.py",
		"events/other": "app.py"} {
		_, err := store.Admin.FPutObject(s.ctx, "lake", key, filepath.Join(dir, file), minio.PutObjectOptions{})
		s.must(err)
	}
	keys := store.Keys["ana"]
	ana.mustSh(r, fmt.Sprintf("echo %s | clusterctl secrets set s3-id; echo %s | clusterctl secrets set s3-key",
		keys.ID, keys.Secret))
	endpoint := strings.ReplaceAll(" --env AWS_EC2_METADATA_DISABLED=true S3A.endpoint="+store.Endpoint+
		" S3A.path.style.access=true S3A.endpoint.region="+objectstore.Region, "S3A", "--conf spark.hadoop.fs.s3a")
	const variables = " --secret AWS_ACCESS_KEY_ID=s3-id --secret AWS_SECRET_ACCESS_KEY=s3-key"
	const references = " --secret ID=s3-id --secret KEY=s3-key" +
		" --conf 'spark.hadoop.fs.s3a.bucket.lake.access.key=${env.ID}'" +
		" --conf 'spark.hadoop.fs.s3a.bucket.lake.secret.key=${env.KEY}'"
	want := func(out string, texts ...string) string {
		t.Helper()
		for _, text := range texts {
			if !strings.Contains(out, text) {
				t.Errorf("want %q in:\n%s", text, out)
			}
		}
		return out
	}
	submit := "clusterctl driver submit --follow --spark-version " + r.Version

	want(ana.mustSh(r, submit+packages+"library:1"+endpoint+variables+" --class App s3a://lake/app.jar"),
		"driver from the package", "executor from the package")
	repository.wantDownloads("ana's first job", true)
	want(ana.mustSh(r, submit+packages+"library:1"+endpoint+references+
		" --py-files s3a://lake/tiny.py s3a://lake/app.py tiny"), "driver from the wheel", "executor from the wheel")
	repository.wantDownloads("ana's second job", false)

	_, digest := bob.setSecret("db")
	bob.login.Write("query.py", queryLibrary)
	want(bob.mustSh(r, "clusterctl schedule create yearly --cron @yearly --connect --upload-local"+packages+
		"library:1 --secret PGPASSWORD=db query.py; clusterctl schedule run yearly --follow"),
		"from the package "+digest)
	repository.wantDownloads("bob's Connect server", true)
	want(bob.mustSh(r, submit+packages+"library:1 "+shared+"/call.py"), "from the package")
	repository.wantDownloads("bob's job beside his server", false)

	for _, r := range suite.releases { // as nobody, without a home directory, and with Spark's own resolvers
		for _, first := range []bool{true, false} {
			want(s.admin.do(0, "driver", "submit", "--follow", "--spark-version", r.Version, "--packages",
				"test:library:1", "--env", "DEFAULT_ARTIFACT_REPOSITORY="+repository.url, shared+"/call.py"),
				"from the package")
			repository.wantDownloads("the administrator's job on "+r.Version, first)
		}
	}

	out := want(ana.mustSh(r, submit+packages+"s3:1"+endpoint+variables+" --conf spark.eventLog.enabled=true"+
		" --conf spark.eventLog.dir=s3a://lake/events "+shared+"/id.py"), "completed app-")
	repository.wantDownloads("the job that logs to S3", true)
	app := regexp.MustCompile(`completed (app-[\d-]+)`).FindStringSubmatch(out)[1]
	code, text := ana.loaded(s.Masters[0].Web() + "/proxy/" + app + "/api/v1/applications")
	if code != http.StatusOK || !strings.Contains(text, app) {
		t.Errorf("the History Server responds with %d: %s", code, text)
	}
	repository.wantDownloads("the History Server", false)
	s.wantInNoFile(keys.Secret)
}

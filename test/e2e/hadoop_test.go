//go:build realspark

package e2e

import (
	"bytes"
	"errors"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"os/user"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// coreSite uses the XML features that only Hadoop's own parser reads correctly.
const coreSite = `<?xml version="1.0" encoding="ISO-8859-1"?>
<!DOCTYPE configuration [<!ENTITY key "entity">]>
<configuration xmlns:xi="http://www.w3.org/2001/XInclude"><!-- caf` + "\xe9" + ` -->
<xi:include href="included.xml"/>
<property name="fs.s3a.access.key" value="&key;-${user.name}-${env.ZONE}" final="true"/>
<property><name>fs.s3a.access.key</name><value>later</value></property>
</configuration>`

// TestFetchWithHadoop: a worker fetches jars from a real HDFS with the Hadoop libraries and the conf
// directory of each Spark home, and lets them resolve the settings of its own S3 client.
func TestFetchWithHadoop(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	dir := t.TempDir()
	f := begin(t)
	oldest, newest := suite.releases[0], suite.releases[len(suite.releases)-1]
	jar, err := spark.DriverJar(f.ctx, dir, oldest)
	f.must(err)
	content := f.padded(jar)
	f.must(os.WriteFile(jar, content, 0o644))
	at := f.startHDFS(dir, jar)

	silent, err := net.Listen("tcp", "127.0.0.1:0") // the kernel accepts connections
	f.must(err)
	defer silent.Close()
	me, err := user.Current()
	f.must(err)
	s3 := keyedS3(t, content, map[string]string{
		"site": "entity-" + me.Username + "-eu", "stored": "stored", "submitter": `$\{env.ZONE}`,
	})
	conf := map[string]string{
		"conf/core-site.xml": coreSite,
		"conf/included.xml": siteXML("fs.defaultFS", "hdfs://ns1", "fs.s3a.secret.key", "secret",
			"hadoop.security.credential.provider.path", "jceks://file"+dir+"/s3.jceks",
			"fs.viewfs.mounttable.all.link./jars", "hdfs://ns1/zone"),
		"conf/hdfs-site.xml": siteXML("dfs.nameservices", "ns1,hung", "dfs.client.retry.window.base", "1",
			"dfs.client.failover.proxy.provider.ns1",
			"org.apache.hadoop.hdfs.server.namenode.ha.ConfiguredFailoverProxyProvider",
			"dfs.ha.namenodes.ns1", "a,b", "dfs.namenode.rpc-address.ns1.a", at.standby,
			"dfs.namenode.rpc-address.ns1.b", at.active),
	}
	s := newMasters(t, cluster.Config{
		Masters: 1, Workers: 1, Homes: []spark.Release{f.homeWith(oldest, conf), f.homeWith(newest, conf)},
		Env:        []string{"SPARK_CONF_DIR=", "SPARK_WORKER_OPTS=-DHADOOP_USER_NAME=guest", "ZONE=eu"},
		Properties: map[string]string{"spark.hadoop.fs.viewfs.mounttable.all.link./ec": "hdfs://ns1/ec"},
	})
	s.must(s.Start())
	_, err = s.WaitWhole(s.ctx)
	s.must(err)
	df := s.driverFixture()

	endpoint := []string{"spark.hadoop.fs.s3a.endpoint", s3}
	for _, c := range []struct {
		release  spark.Release
		url      string
		settings []string
		failure  string
		retried  bool
	}{
		{release: oldest, url: "hdfs://" + at.active + "/plain/app.jar"},
		{release: newest, url: "hdfs:///zone/app.jar"},
		{release: oldest, url: "hdfs://ns1:8020/ec/app.jar"},
		{release: newest, url: "viewfs://all/ec/app.jar"},
		{release: oldest, url: "webhdfs://" + at.web + "/plain/app.jar"},
		{release: oldest, url: "hdfs://hung/plain/app.jar", settings: []string{"spark.files.fetchTimeout", "12s",
			"spark.hadoop.dfs.ha.namenodes.hung", "a,b", "spark.hadoop.dfs.namenode.rpc-address.hung.a",
			silent.Addr().String(), "spark.hadoop.dfs.namenode.rpc-address.hung.b", at.active}},
		{release: oldest, url: "s3a://site/app.jar", settings: endpoint},
		{release: newest, url: "s3a://stored/app.jar", settings: endpoint},
		{release: newest, url: "s3a://submitter/app.jar",
			settings: append([]string{"spark.hadoop.fs.s3a.access.key", "${env.ZONE}"}, endpoint...)},
		{release: oldest, url: "hdfs:///none.jar", failure: "File does not exist: hdfs:/none.jar; check the path"},
		{release: newest, url: "hdfs:///private/app.jar", failure: "Permission denied: user=guest"},
		{release: oldest, url: "hdfs:///plain", failure: "/plain is not a file but a directory"},
		// Hadoop reports either, depending on the order in which it tries the corrupt replicas.
		{release: oldest, url: "hdfs:///corrupt/app.jar", failure: "Checksum|BlockMissingException", retried: true},
		{release: newest, url: "abfss://c@a.invalid/app.jar", failure: "SecureAzureBlobFileSystem not found"},
	} {
		d := df.scripted("fetched", "exit 0") // with a JAVA_HOME that cannot run Hadoop
		d.Version, d.Resource = c.release.Version, c.url
		for i := 0; i < len(c.settings); i += 2 {
			d = d.With(c.settings[i], c.settings[i+1])
		}
		id := df.submit(0, d)
		end, failedState := df.waitDriver(id, "FINISHED", "FAILED", "ERROR", "RELAUNCHING"), "ERROR"
		if c.retried {
			failedState = "RELAUNCHING"
			end, err = client.WaitDriverStatus(df.ctx, df.bases, id, func(a client.SubmissionResponse) error {
				if a.Message == "" {
					return errors.New("no message")
				}
				return nil
			})
			df.must(err)
			df.kill(0, id)
		}
		got, err := os.ReadFile(filepath.Join(s.WorkDir(s.Workers[0]), id, "app.jar"))
		matches := regexp.MustCompile(c.failure).MatchString(end.Message)
		switch {
		case c.failure == "" && (end.DriverState != "FINISHED" || !bytes.Equal(got, content)):
			t.Errorf("%s: %d of %d bytes (%v): %+v", c.url, len(got), len(content), err, end)
		case c.failure != "" && (end.DriverState != failedState || err == nil || !matches):
			t.Errorf("%s: got %+v, want an error with %q and no file", c.url, end, c.failure)
		}
	}

	encrypted := df.spark(oldest, "encrypted", "exit 0")
	encrypted.Resource = "viewfs://all/jars/app.jar"
	end := df.waitDriver(df.submit(0, encrypted), "FINISHED", "FAILED", "ERROR")
	if end.DriverState != "FINISHED" {
		t.Errorf("a driver from an encryption zone: %+v", end)
	}

	hung := df.scripted("hung")
	listener, err := net.ListenTCP("tcp", &net.TCPAddr{IP: net.IPv4(127, 0, 0, 1)})
	s.must(err)
	defer listener.Close()
	deadline, _ := s.ctx.Deadline()
	s.must(listener.SetDeadline(deadline))
	hung.Resource = "hdfs://" + listener.Addr().String() + "/app.jar"
	id := df.submit(0, hung)
	conn, err := listener.Accept()
	s.must(err)
	defer conn.Close()
	df.kill(0, id)
	df.waitDriver(id, "KILLED")
}

var accessKey = regexp.MustCompile(`Credential=([^/]*)/`)

// keyedS3 returns the URL of a server that sends content for requests with the access key of their bucket.
func keyedS3(t *testing.T, content []byte, keys map[string]string) string {
	s := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		bucket, _, _ := strings.Cut(r.URL.Path[1:], "/")
		key := accessKey.FindStringSubmatch(r.Header.Get("Authorization"))
		switch {
		case key == nil || key[1] != keys[bucket]:
			t.Errorf("bucket %s got the access key %q, want %q", bucket, key, keys[bucket])
			w.WriteHeader(http.StatusForbidden)
		case r.URL.Query().Has("location"):
			w.WriteHeader(http.StatusNotImplemented)
		default:
			http.ServeContent(w, r, "", time.Now(), bytes.NewReader(content))
		}
	}))
	t.Cleanup(s.Close)
	return s.URL
}

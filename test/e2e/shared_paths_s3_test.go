//go:build realspark && recipes

package e2e

import (
	"os"
	"regexp"
	"testing"

	"github.com/firesteel/firesteel/test/harness/libraryhome"
	"github.com/firesteel/firesteel/test/harness/objectstore"
	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// A relative staging path is not shared even on one host, since each process has its own directory.
func TestRecipeS3CommitterOnAnUnsharedPath(t *testing.T) {
	release := libraryhome.With(t, oneRelease(1)[0], "s3")
	stopSharedSite(t)
	s := onSite(t, reference.Start(t, reference.Config{Releases: []spark.Release{release}, NoStorage: true,
		OneWorker: true, Loopback: true}))
	store := objectstore.Start(t, objectstore.Config{IP: "127.0.0.1", MinIO: true,
		Buckets: map[string][]string{"ana": {"lake"}}})
	properties := store.Properties("ana")
	properties["spark.hadoop.fs.s3a.aws.credentials.provider"] = "org.apache.hadoop.fs.s3a.SimpleAWSCredentialsProvider"
	properties["spark.executorEnv.AWS_EC2_METADATA_DISABLED"] = "true"
	command := "clusterctl submit --env AWS_EC2_METADATA_DISABLED=true"
	for key, value := range properties {
		command += " --conf " + reference.Quote(key+"="+value)
	}
	source, err := os.ReadFile("testdata/s3_staging.py")
	s.must(err)
	s.site.Ana.Write("staging.py", string(source))
	out, err := s.site.Ana.Try(s.ctx, command+" staging.py "+s.exchangeDir())
	s.must(err)
	const rejected = `Output path not shared: the staging directory \S+/staging/.*committer\.name=magic.*`
	for _, want := range []string{"shared 100", "default " + rejected, "relative " + rejected, "magic 100"} {
		if !regexp.MustCompile("(?m)^RESULT " + want + "$").MatchString(out) {
			t.Errorf("want %s in:\n%s", want, out)
		}
	}
}

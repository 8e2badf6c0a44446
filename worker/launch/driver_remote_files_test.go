package launch

import (
	"cmp"
	"context"
	"errors"
	"path"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestFilesThatOnlyTheWorkerCanFetch(t *testing.T) {
	t.Parallel()
	cfg := DriversConfig{Fetch: func(_ context.Context, url, dir string, _ map[string]string) (string, error) {
		if strings.Contains(url, "denied") {
			return "", errors.New("access denied")
		}
		url, _, _ = strings.Cut(url, "#")
		return filepath.Join(dir, path.Base(url)), nil
	}}
	const connector, others = "hadoop-aws-3.5.0.jar", ",hdfs://nn/c.jar,https://h/d.jar,local:/e.jar"
	for _, c := range []struct{ jar, packages, key, given, want string }{
		{key: "spark.jars", given: "s3a://b/lib.jar,s3a://b/app.jar" + others,
			want: "file:COPY/lib.jar,file:DIR/app.jar" + others},
		{jar: connector, key: "spark.jars", given: "s3a://b/lib.jar,s3://b/2.jar,s3a://b/app.jar",
			want: "s3a://b/lib.jar,file:COPY/2.jar,file:DIR/app.jar"},
		{key: "spark.submit.pyFiles", given: "s3a://b/m.py", want: "file:COPY/m.py"},
		{key: "spark.archives", given: "s3a://b/e.tgz#env", want: "file:COPY/e.tgz#env"},
		{key: "spark.files", given: "s3a://denied/f", want: "access denied"},
		{packages: "a:b:1", key: "spark.files", given: "s3a://denied/f", want: "s3a://denied/f"},
		{packages: "a:b:1", key: "spark.jars", given: "s3a://denied/f", want: "access denied"},
		{jar: connector, key: "spark.jars", given: "s3://denied/f", want: "s3://denied/f"},
	} {
		s, dir := driverSpec(t), t.TempDir()
		s.Resource, s.SparkHome = "s3a://b/app.jar", workertest.FakeHome(t, cmp.Or(c.jar, "other.jar"))
		s.Command.JavaOpts = []string{"-D" + c.key + "=" + c.given, "-D" + appconf.JarsPackagesKey + "=" + c.packages}
		p := preparationOf(t, s, cfg, dir)
		err := errors.Join(fetchApplication(p), localizeUploads(p))
		got := regexp.MustCompile(`DIR/\.uploads/\w+`).ReplaceAllString(
			strings.ReplaceAll(p.command.Get(c.key), dir, "DIR"), "COPY")
		if err != nil {
			got = err.Error()
		}
		if got != c.want {
			t.Errorf("%+v: got %s", c, got)
		}
	}
}

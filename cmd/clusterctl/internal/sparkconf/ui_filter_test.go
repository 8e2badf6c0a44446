package sparkconf

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestUIFilterOfClientMode(t *testing.T) {
	u := newUser(t)
	u.write("spark/conf/spark-env.sh", "SPARK_SUBMIT_OPTS=-Down=1")
	for _, c := range []struct {
		protect          bool
		core, args, want string
	}{
		{true, "spark-core_2.12-3.5.9.jar", "job.py", jars.UIFilter.Class},
		{true, "spark-core_2.13-4.3.0.jar", "--properties-file job.conf job.py", jars.UIFilter.JakartaClass},
		{true, "spark-core_2.13-4.3.0.jar", "job.py yarn", jars.UIFilter.JakartaClass},
		{true, "spark-core_2.13-4.3.0.jar", "--master yarn job.py", ""},
		{true, "spark-core_2.13-4.3.0.jar", "--conf spark.master=k8s://api job.py", ""},
		{false, "spark-core_2.13-4.3.0.jar", "job.py", ""},
	} {
		u.must(os.RemoveAll(u.path("spark/jars")))
		u.write("spark/jars/"+c.core, "")
		v, err := Install(&clusterpb.SparkSettings{ProtectUi: c.protect})
		u.must(err)
		t.Setenv(confVariable, v[confVariable])
		env, _ := u.start(strings.Fields(c.args)...)
		want := "-Down=1"
		if c.want != "" {
			want = "-Dspark.ui.filters=" + c.want + " " + want
			_, err := os.Stat(filepath.Join(env[confVariable], strings.ReplaceAll(c.want, ".", "/")+".class"))
			u.must(err)
		}
		got := strings.TrimPrefix(env["SPARK_SUBMIT_OPTS"], "-Dspark.plugins.defaultList=firesteel.SharedPaths ")
		if strings.TrimSpace(got) != want {
			t.Errorf("%+v: SPARK_SUBMIT_OPTS=%s", c, got)
		}
	}
}

package sparkconf

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestCatalogsInClientMode(t *testing.T) {
	u := newUser(t)
	t.Setenv(storage.Variable, "")
	t.Setenv("SPARK_SUBMIT_OPTS", "")
	u.write("storage/groups/sales/file", "")
	t.Chdir(u.home)
	u.write("yarn.conf", "spark.master = yarn\r\n")
	u.write("sales.conf", " spark.firesteel.catalog\tsales")
	shared := u.path("storage")
	for _, c := range []struct {
		user, reported, args string
		plugin               bool
		dir                  string
	}{
		{args: "job.py"},
		{args: "--conf spark.firesteel.catalog=sales job.py", plugin: true},
		{args: "--properties-file=sales.conf job.py", plugin: true},
		{user: "ana", args: "job.py", plugin: true},
		{user: "ana", reported: shared, args: "job.py", plugin: true, dir: shared},
		{user: "ana", args: "--properties-file job.conf job.py", plugin: true, dir: shared}, // without a worker
		{user: "ana", reported: shared, args: "--deploy-mode cluster job.jar"},
		{user: "ana", reported: shared, args: "--master yarn job.py"},
		{user: "ana", reported: shared, args: "-v -c spark.master=yarn job.py"},
		{user: "ana", reported: shared, args: "--master spark://b:7077 --conf=spark.submit.deployMode=cluster a.jar"},
		{user: "ana", reported: shared, args: "--properties-file yarn.conf job.py"},
		{user: "ana", reported: shared, args: "job.py --deploy-mode cluster", plugin: true, dir: shared},
	} {
		settings := &clusterpb.SparkSettings{User: c.user}
		v, err := Install(settings)
		u.must(err)
		u.must(InstallCatalogs(v, settings, c.reported))
		t.Setenv(confVariable, v[confVariable])
		env, _ := u.start(strings.Fields(c.args)...)
		plugin := strings.Contains(env["SPARK_SUBMIT_OPTS"], "-Dspark.plugins.defaultList=firesteel.TeamCatalog,")
		wrapped := strings.HasPrefix(env["PATH"], v[confVariable]+"/bin:")
		wantsWrapper := c.plugin && c.user != ""
		if plugin != c.plugin || env[storage.Variable] != c.dir || wrapped != wantsWrapper {
			t.Errorf("%+v: got plugin %t, storage %q, chmod wrapper %t", c, plugin, env[storage.Variable], wrapped)
		}
		_, err = os.Stat(filepath.Join(env[confVariable], "firesteel/TeamCatalog.class"))
		u.must(err)
	}
}

func TestWritesOfClientModeAreProtected(t *testing.T) {
	u := newUser(t)
	u.env()
	for args, want := range map[string]string{
		"job.py": "-Dspark.plugins.defaultList=firesteel.SharedPaths",
		"--conf spark.plugins.defaultList=a.B job.py": "-Dspark.plugins=firesteel.SharedPaths",
		"--deploy-mode cluster job.jar":               "",
	} {
		env, _ := u.start(strings.Fields(args)...)
		if got := strings.TrimSpace(env["SPARK_SUBMIT_OPTS"]); got != want {
			t.Errorf("%s: SPARK_SUBMIT_OPTS = %q, want %q", args, got, want)
		}
		_, err := os.Stat(filepath.Join(env[confVariable], "firesteel/firesteel-writes.jar"))
		u.must(err)
	}
}

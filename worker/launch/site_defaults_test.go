package launch

import (
	"errors"
	"maps"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestWorkerFillsInSiteDefaults(t *testing.T) {
	t.Parallel()
	conf := t.TempDir()
	workertest.WriteFile(t, filepath.Join(conf, "spark-defaults.conf"), "spark.a site\nspark.b site\n"+
		"spark.master local\nspark.authenticate.secret s3cret\nspark.driver.memory 8g\nspark.pyspark.python /py\n"+
		"spark.driver.extraJavaOptions -Dx='1 2'\nspark.driver.extraClassPath /a.jar:/b.jar\n", 0o644)
	var cfg DriversConfig
	cfg.Env = config.Env{"SPARK_CONF_DIR": conf}
	for _, enabled := range []string{"true", "false"} {
		spec, dir := DriverSpec{Server: &ServerSpec{Kind: "connect"}}, t.TempDir()
		spec.Command.JavaOpts = []string{"-Dspark.b=own", "-D" + config.KeySparkDefaults + "=" + enabled}
		p := preparationOf(t, spec, cfg, dir)
		if err := addSiteDefaults(p); err != nil {
			t.Fatal(err)
		}
		c := &p.command
		if enabled == "false" {
			if !slices.Equal(c.JavaOpts, spec.Command.JavaOpts) {
				t.Errorf("a driver that has not asked gets %q", c.JavaOpts)
			}
			continue
		}
		if c.Get("spark.a") != "site" || c.Get("spark.b") != "own" || c.Get("x") != "1 2" ||
			c.Get("spark.master")+c.Get("spark.authenticate.secret")+c.Get("spark.driver.memory") != "" ||
			!slices.Equal(c.ClassPath, []string{"/a.jar", "/b.jar"}) || c.Environment["PYSPARK_PYTHON"] != "/py" {
			t.Errorf("got %+v", c)
		}
		if log := workertest.ReadFile(t, filepath.Join(dir, "stderr")); !strings.Contains(log,
			"Settings not applied: spark.driver.memory of") {
			t.Errorf("the driver's log is %q", log)
		}
	}
}

func TestWorkersFileOverridesOnlyBuiltInDefaults(t *testing.T) {
	t.Parallel()
	const cores, dynamic = "spark.executor.cores", "spark.dynamicAllocation.enabled"
	for _, c := range []struct{ file, builtIn, cores, dynamic string }{
		{cores + " 4\n" + dynamic + " false", cores + "," + dynamic, "4", "false"},
		{cores + " 4\n" + dynamic + " false", dynamic, "1", "false"},
		{"spark.task.cpus 2", cores + "," + dynamic, "2", "true"}, // Spark does not start with fewer cores
		{"spark.task.cpus 2\n" + cores + " 4", cores, "4", "true"},
		{"spark.executor.resource.gpu.amount 1\nspark.task.resource.gpu.amount 0.25", cores, "", "true"},
		{"spark.executor.resource.gpu.amount 1\nspark.task.resource.gpu.amount 1", cores, "1", "true"},
		{"spark.a 1", cores + "," + dynamic, "1", "true"},
	} {
		conf := t.TempDir()
		workertest.WriteFile(t, filepath.Join(conf, "spark-defaults.conf"), c.file, 0o644)
		var cfg DriversConfig
		cfg.Env = config.Env{"SPARK_CONF_DIR": conf}
		spec := DriverSpec{Server: &ServerSpec{Kind: "connect"}}
		spec.Command.JavaOpts = []string{"-D" + cores + "=1", "-D" + dynamic + "=true",
			"-D" + config.KeySparkDefaults + "=true", "-D" + serverjar.DefaultsProperty + "=" + c.builtIn}
		p := preparationOf(t, spec, cfg, t.TempDir())
		err := addSiteDefaults(p)
		if err != nil || p.command.Get(cores) != c.cores || p.command.Get(dynamic) != c.dynamic {
			t.Errorf("%+v: got %q, %v", c, p.command.JavaOpts, err)
		}
	}
}

func TestHistoryServerGetsOnlyStorageDefaults(t *testing.T) {
	t.Parallel()
	conf := t.TempDir()
	workertest.WriteFile(t, filepath.Join(conf, "spark-defaults.conf"), "spark.hadoop.fs.a site\n"+
		"spark.hadoop.fs.b site\nspark.jars.packages a:b:1\nspark.driver.extraClassPath /a.jar\n"+
		"spark.firesteel.python.requirements pandas\nspark.acls.enable true\n", 0o644)
	var cfg DriversConfig
	cfg.Env = config.Env{"SPARK_CONF_DIR": conf,
		"SPARK_HISTORY_OPTS": "-Dspark.hadoop.fs.b=option -Dspark.hadoop.fs.c=option -Dspark.history.ui.port=1"}
	spec, dir := DriverSpec{Server: &ServerSpec{Kind: "history"}}, t.TempDir()
	spec.Command.JavaOpts = []string{"-Dspark.hadoop.fs.c=own", "-D" + config.KeySparkDefaults + "=true"}
	p := preparationOf(t, spec, cfg, dir)
	if err := errors.Join(addHistoryOptions(p), addSiteDefaults(p)); err != nil {
		t.Fatal(err)
	}
	want := map[string]string{"spark.hadoop.fs.a": "site", "spark.hadoop.fs.b": "option", "spark.hadoop.fs.c": "own",
		appconf.JarsPackagesKey: "a:b:1", "spark.driver.extraClassPath": "/a.jar", config.KeySparkDefaults: "true"}
	if !maps.Equal(p.command.Properties(), want) || !slices.Equal(p.command.ClassPath, []string{"/a.jar"}) {
		t.Errorf("got %+v", p.command)
	}
	if log := workertest.ReadFile(t, filepath.Join(dir, "stderr")); !strings.Contains(log,
		"Settings not applied: -Dspark.history.ui.port of SPARK_HISTORY_OPTS") {
		t.Errorf("the server's log is %q", log)
	}
}

func TestOwnAdditionsKeepTheListsOfTheWorkersFile(t *testing.T) {
	t.Parallel()
	const project = "file:/p.zip#" + driverspec.ProjectPrefix + "1"
	conf := t.TempDir()
	workertest.WriteFile(t, filepath.Join(conf, "spark-defaults.conf"),
		"spark.jars /site.jar\nspark.archives /site.zip\n"+appconf.PluginsDefaultListKey+" site.Plugin\n", 0o644)
	var cfg DriversConfig
	cfg.Env = config.Env{"SPARK_CONF_DIR": conf}
	for _, c := range []struct{ resource, key, own, want string }{
		{resource: "file:/a.jar", key: "spark.jars", own: "file:/a.jar", want: "/site.jar,file:/a.jar"},
		{resource: "file:/a.jar", key: "spark.jars", own: ",file:/a.jar", want: ",file:/a.jar"},
		{resource: "file:/a.py", key: "spark.archives", own: project, want: "/site.zip," + project},
		{resource: "file:/a.py", key: "spark.archives", own: "/own.zip," + project, want: "/own.zip," + project},
	} {
		r := driverspec.Request{AppResource: c.resource, MainClass: "Main",
			Properties: map[string]string{c.key: c.own, config.KeySparkDefaults: "true"}}
		d, err := r.Describe("spark://m:7077", nil)
		if err != nil {
			t.Fatal(err)
		}
		p := preparationOf(t, DriverSpec{Resource: c.resource, Command: d.Command}, cfg, t.TempDir())
		if err := errors.Join(addSiteDefaults(p), p.addPlugin("own.jar", jars.Catalog)); err != nil {
			t.Fatal(err)
		}
		if got := p.command.Get(c.key); got != c.want {
			t.Errorf("%s = %q for a submission with %q, want %q", c.key, got, c.own, c.want)
		}
		if got, want := p.command.Get(appconf.PluginsDefaultListKey), "site.Plugin,"+jars.Catalog.Class; got != want {
			t.Errorf("plugins of %s = %q, want %q", c.resource, got, want)
		}
	}
}

func TestWorkersFileDoesNotMoveAKeptCatalog(t *testing.T) {
	t.Parallel()
	conf := t.TempDir()
	workertest.WriteFile(t, filepath.Join(conf, "spark-defaults.conf"), appconf.SQLWarehouseDirKey+" /site\n", 0o644)
	var cfg DriversConfig
	cfg.Env = config.Env{"SPARK_CONF_DIR": conf}
	for kept, want := range map[string]string{"sales": "", "": "/site"} {
		spec := DriverSpec{Catalog: "sales", Catalogs: []*clusterpb.TeamCatalog{{Name: "sales"}}}
		spec.Command.JavaOpts = []string{driverspec.Option(config.KeySparkDefaults, "true"),
			driverspec.Option(teamcatalog.KeptProperty, kept)}
		p := preparationOf(t, spec, cfg, t.TempDir())
		if err := addSiteDefaults(p); err != nil || p.command.Get(appconf.SQLWarehouseDirKey) != want {
			t.Errorf("kept catalog %q: options = %q, %v; want the warehouse %q", kept, p.command.JavaOpts, err, want)
		}
	}
}

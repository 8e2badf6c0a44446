package launch

import (
	"errors"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"syscall"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/traceback"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/spark/messages"
)

func TestCatalogPlugin(t *testing.T) {
	t.Parallel()
	const key, plugin = "spark.plugins.defaultList", "firesteel.TeamCatalog"
	for name, c := range map[string]struct {
		storage, property, want string
		service                 *ServerSpec
	}{
		"no storage":         {},
		"a catalog":          {property: storage.CatalogProperty + "=sales", want: plugin},
		"shared storage":     {storage: "/shared", want: plugin},
		"own plugins":        {storage: "/shared", property: key + "=a.B", want: "a.B," + plugin},
		"inherited settings": {storage: "/shared", property: key + "=" + plugin, want: plugin},
		"Connect server":     {storage: "/shared", service: &ServerSpec{Kind: "connect"}, want: plugin},
		"History Server":     {storage: "/shared", service: &ServerSpec{Kind: "history"}},
	} {
		command := messages.Command{MainClass: driverspec.DriverWrapper, Arguments: submitArguments("job.py"),
			Environment: map[string]string{storage.Variable: "/of/the/client"}}
		if c.property != "" {
			command.Arguments = submitArguments("--conf", c.property, "job.py")
		}
		p := preparationOf(t, DriverSpec{Server: c.service, Command: command},
			DriversConfig{Config: Config{StorageDir: c.storage}}, t.TempDir())
		if err := addCatalogPlugin(p); err != nil || p.command.Get(key) != c.want {
			t.Errorf("%s: got plugins %q, %v; want %q", name, p.command.Get(key), err, c.want)
		}
		if c.want != "" && (p.command.Environment[storage.Variable] != c.storage ||
			!slices.Equal(p.command.ClassPath, []string{filepath.Join(p.dir, ".firesteel-catalog.jar")})) {
			t.Errorf("%s: got %+v", name, p.command)
		}
	}
}

// driverWithFile returns a driver whose directory has a file.
func driverWithFile(t *testing.T, file string) *preparation {
	p := preparationOf(t, DriverSpec{}, DriversConfig{}, t.TempDir())
	path := filepath.Join(p.dir, file)
	if err := errors.Join(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, nil, 0o600)); err != nil {
		t.Fatal(err)
	}
	return p
}

func TestWarningOfStrayTables(t *testing.T) {
	t.Parallel()
	const trace = "Traceback (most recent call last):\n  File \"job.py\", line 1, in <module>\nKeyError: 'day'\n"
	for file, warned := range map[string]bool{
		"spark-warehouse/sales/part-0": true, "my_warehouse/shop.db/sales/_SUCCESS": true,
		"Warehouse/sales/_SUCCESS": true, "spark-warehouse": false, "metastore_db/seg0/c10.dat": false,
		"warehouse_tools/etl/__init__.py": false, "out/sales/_SUCCESS": false,
	} {
		p := driverWithFile(t, file)
		stderr := filepath.Join(p.dir, "stderr")
		if err := os.WriteFile(stderr, []byte(trace), 0o600); err != nil {
			t.Fatal(err)
		}
		p.warnOfStrayTables()
		log, _ := os.ReadFile(stderr)
		for _, text := range []string{p.dir, "clusterctl submit --connect", "spark.firesteel.catalog=NAME"} {
			if strings.Contains(string(log), text) != warned {
				t.Errorf("%s: want a warning with %q: %t; got %s", file, text, warned, log)
			}
		}
		if got, _ := traceback.Last(nil, log); got.Cause != "KeyError: 'day'" {
			t.Errorf("%s: the cause has become %q", file, got.Cause)
		}
	}
}

func TestWarningIsWrittenOnlyToARegularLog(t *testing.T) {
	t.Parallel()
	const table = "spark-warehouse/sales/part-0"
	piped, linked := driverWithFile(t, table), driverWithFile(t, table)
	target := filepath.Join(linked.dir, table)
	if err := errors.Join(syscall.Mkfifo(filepath.Join(piped.dir, "stderr"), 0o600),
		os.Symlink(target, filepath.Join(linked.dir, "stderr"))); err != nil {
		t.Fatal(err)
	}
	piped.warnOfStrayTables() // must not wait for a reader
	linked.warnOfStrayTables()
	if text, err := os.ReadFile(target); err != nil || len(text) > 0 {
		t.Errorf("the link's target has %q, %v", text, err)
	}
}

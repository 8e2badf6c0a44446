package launch

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"testing/fstest"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
	"github.com/firesteel/firesteel/worker/workertest"
)

const notebookDir = "users/ana/etl"

// notebookFiles are those of a user with tables in three warehouses.
var notebookFiles = []string{"metastore_db/service.properties", "metastore_db.lock", "spark-warehouse/t/part-0",
	"lake/u/part-0", "ice/v/part-0", "sales.csv", "last_id.txt", "state/db.sqlite", "inbox/a.csv"}

// storageWithNotebooks returns a storage directory with notebookFiles.
func storageWithNotebooks(t *testing.T) string {
	root := t.TempDir()
	dir := filepath.Join(root, notebookDir)
	files := fstest.MapFS{".firesteel-warehouse": {Data: []byte("file:" + dir + "/lake")}}
	for _, name := range notebookFiles {
		files[name] = &fstest.MapFile{Data: []byte("1")}
	}
	scope.Must(t, os.CopyFS(dir, files))
	return root
}

// clientIn returns a Connect client of this version without a project. dir is its --job-dir.
func clientIn(t *testing.T, dir, script string, args ...string) DriverSpec {
	spec := clientOf(t, script, "", map[string]string{"spark.sql.catalog.ice.warehouse": "ice"}, args...)
	if dir != "" {
		driverspec.CommandOf(&spec.Command).Set(appconf.JobDirKey, dir)
	}
	spec.UserDir = "users/ana"
	spec.ServerDir = notebookDir
	spec.HasJobDir = true
	spec.HasJobBase = true
	spec.HasOwnDir = true
	return spec
}

// runClient returns the last report of a driver, and what it has printed.
func runClient(t *testing.T, root string, spec DriverSpec, want fsm.DriverState) (DriverReport, string) {
	t.Helper()
	f := newDrivers(t, "exit 9", func(cfg *DriversConfig) { cfg.StorageDir = root })
	f.Start(spec)
	f.expect(fsm.DriverRunning)
	report := f.expect(want)
	stdout, _ := os.ReadFile(filepath.Join(f.work, spec.RunID, "stdout")) // a rejected driver has none
	return report, string(stdout)
}

func TestCleanUpOfAJobReachesNoTable(t *testing.T) {
	t.Parallel()
	const script = `import os, subprocess
subprocess.run("mv lake old; rm -rf spark-warehouse/ *; find . -name 'part-*' -delete", shell=True)
print(*sorted(name for name in os.listdir() if not name.startswith(".")))`
	for dir, want := range map[string]string{
		"":                        "\n",
		driverspec.NotebookJobDir: "ice lake metastore_db metastore_db.lock spark-warehouse\n",
	} {
		root := storageWithNotebooks(t)
		if dir != "" && hostview.CheckReadOnly() != nil {
			report, _ := runClient(t, root, clientIn(t, dir, script), fsm.DriverError)
			if !strings.Contains(report.Message, "cannot protect the tables") {
				t.Errorf("message = %q, want a rejection by the unprivileged worker", report.Message)
			}
		} else if _, got := runClient(t, root, clientIn(t, dir, script), fsm.DriverFinished); got != want {
			t.Errorf("directory %q: the job has left %q, want %q", dir, got, want)
		}
		for _, name := range notebookFiles[:5] {
			if got := workertest.ReadFile(t, filepath.Join(root, notebookDir, name)); got != "1" {
				t.Errorf("directory %q: %s = %q, want it unchanged", dir, name, got)
			}
		}
	}
}

func TestJobInTheNotebookDirectoryHasItsFilesThere(t *testing.T) {
	t.Parallel()
	if err := hostview.CheckReadOnly(); err != nil {
		t.Skip("requires root: ", err)
	}
	const script = `import multiprocessing, os, pathlib
if __name__ == "__main__":
    child = multiprocessing.get_context("spawn").Process(target=len, args=[""])
    child.start()
    child.join()
    pathlib.Path(__file__).with_name("out").write_text(open("sales.csv").read() + open("lake/u/part-0").read())
    print(child.exitcode, os.path.exists("etl.py"))`
	root := storageWithNotebooks(t)
	_, out := runClient(t, root, clientIn(t, driverspec.NotebookJobDir, script), fsm.DriverFinished)
	got := out + workertest.ReadFile(t, filepath.Join(root, notebookDir, "out"))
	if want := "0 False\n11"; got != want {
		t.Errorf("output and file = %q, want %q", got, want)
	}
}

func TestFreshJobIsRejectedForAFileOfTheNotebooks(t *testing.T) {
	t.Parallel()
	const imports = "import os, pathlib, shutil, sqlite3, sys; print('started')\n"
	for script, want := range map[string]struct{ path, printed string }{
		`open("sales.csv", "a")`:                                              {path: "sales.csv"},
		`open(sys.argv[1], mode="a")`:                                         {path: "sales.csv"},
		`frame.to_csv("./sales.csv", mode="a")`:                               {path: "sales.csv"},
		`p = pathlib.Path("last_id.txt"); p.exists(); p.write_text("")`:       {path: "last_id.txt"},
		`p = pathlib.Path("last_id.txt"); p.write_text(str(p.exists()))`:      {path: "last_id.txt"},
		`sqlite3.connect(os.path.join("state", "db.sqlite"))`:                 {path: "state/db.sqlite"},
		`os.makedirs("inbox"); spark.readStream.csv("inbox")`:                 {path: "inbox"},
		`spark.read.option("a", "b").csv("inbox/*.csv")`:                      {path: "inbox/*.csv"},
		`(pathlib.Path(__file__).resolve().parent / "last_id.txt").exists()`:  {path: "last_id.txt"},
		`parser.add_argument("--state", default="last_id.txt")`:               {path: "last_id.txt"},
		`base = "inbox"; load(f"{base}/a.csv")`:                               {path: "inbox/a.csv"},
		`pathlib.Path("inbox").glob("*.csv")`:                                 {path: "inbox"},
		`builder.appName("inbox"); os.path.exists("inbox")`:                   {path: "inbox"},
		`rows.write.text("inbox/day=3"); spark.read.text("inbox")`:            {path: "inbox"},
		"def save(): open('last_id.txt', 'w')\nos.path.exists('last_id.txt')": {path: "last_id.txt"},
		`import glob; glob.glob("inbox/*.csv")`:                               {path: "inbox/*.csv"},
		`name: str = "last_id.txt"; config.read(name)`:                        {path: "last_id.txt"},
		"try: open('last_id.txt')\nexcept OSError: open('last_id.txt', 'w')":  {path: "last_id.txt"},

		`open("%s.csv" % "sales")`: {path: "sales.csv", printed: "started\n"},

		`import glob; open("own.csv", "w"); glob.glob("*.csv")`:                                        {},
		`lambda: (plot.savefig("sales.csv"), print("last_id.txt"), os.path.join(os.sep, "sales.csv"))`: {},
		`os.path.exists("inbox") or os.makedirs("inbox")`:                                              {},
		"def show(): open('sales.csv')\nopen('sales.csv', 'w'); show()":                                {},
		`lambda rows: rows.write.mode("append").saveAsTable("inbox", mode="append")`:                   {},
		`open("sales.csv", "w"); open("sales.csv", "a")`:                                               {},
		`pathlib.Path("last_id.txt").write_text("2"); open("last_id.txt")`:                             {},
		`os.path.exists("inbox") and shutil.rmtree("inbox")`:                                           {},
		`os.path.exists("spark-warehouse"); open("own.csv", "a"); "inbox"[0]`:                          {},
	} {
		spec := clientIn(t, "", imports+script, "sales.csv")
		if want.path == "" {
			runClient(t, storageWithNotebooks(t), spec, fsm.DriverFinished)
			continue
		}
		spec.Supervise = true // a restart would end in the same way
		report, printed := runClient(t, storageWithNotebooks(t), spec, fsm.DriverFailed)
		hasRemedy := strings.Contains(report.Message, fmt.Sprintf("lacks %q", want.path)) &&
			strings.Contains(report.Message, "--job-dir @notebook")
		if !hasRemedy || !report.Rejected || printed != want.printed {
			t.Errorf("%s: report = %+v after the output %q, want a rejection of %+v", script, report, printed, want)
		}
	}
}

func TestJobFromBeforeTheUpgradeKeepsItsDirectory(t *testing.T) {
	t.Parallel()
	const ownDir, freshDir = "users/ana/@jobs/nightly", "users/ana/@runs/driver-1"
	for _, c := range []struct {
		isNew, isSingle, hasUpload, severalHosts bool
		earlier, want                            string
	}{
		{want: notebookDir},
		{isNew: true, want: ownDir},
		{hasUpload: true, want: "job rejected: a job in the notebook directory cannot have"},
		{isSingle: true, want: notebookDir},
		{isSingle: true, hasUpload: true, want: freshDir},
		{severalHosts: true, want: ownDir},
		{severalHosts: true, earlier: notebookDir, want: notebookDir},
		{earlier: ownDir, want: ownDir},
	} {
		local := t.TempDir()
		spec := clientIn(t, "", "")
		spec.ID = "driver-1"
		spec.Catalog = "team" // so that it needs no privileged worker
		spec.HasOwnDir = c.isNew
		spec.SeveralHosts = c.severalHosts
		if !c.isSingle {
			spec.Scheduled = true
			spec.DefaultJobDir = "nightly"
		}
		p := preparationOf(t, spec, newDrivers(t, "exit 9", nil).cfg, t.TempDir())
		p.cfg.LocalStorage = func() (string, error) { return local, nil }
		t.Cleanup(p.cleanUp)
		if c.hasUpload {
			workertest.WriteFile(t, filepath.Join(p.dir, "config.json"), "", 0o644)
		}
		if c.earlier != "" {
			here, err := p.outputIn(jobDir{Storage: local})
			scope.Must(t, err)
			p.driver.spec.EarlierOutput = fsm.JobOutput{Dir: c.earlier, LocalStorage: here.LocalStorage, Lasting: true}
		}
		err := p.prepare()
		if p.jobDir != filepath.Join(local, c.want) && !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: directory = %s (%v)", c, p.jobDir, err)
		}
	}
}

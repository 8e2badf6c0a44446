package project

import (
	"fmt"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/python"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

func pack(t *testing.T, dir string) (*Packed, error) {
	o := Options{Path: dir, To: t.TempDir(), Warn: t.Logf}
	if exists(dir, "etl.py") {
		o.Script = filepath.Join(dir, "etl.py")
	}
	return Pack(t.Context(), o)
}

// ownRequirements returns those of a project without the packages of Spark, or its error.
func ownRequirements(t *testing.T, dir string) string {
	packed, err := pack(t, dir)
	if err != nil {
		return err.Error()
	}
	lines := regexp.MustCompile(`(?m)^\S+`).FindAllString(packed.Properties[appconf.PythonRequirementsKey], -1)
	slices.Sort(lines)
	return strings.Join(slices.DeleteFunc(lines, func(line string) bool {
		name, _, _ := strings.Cut(line, "==")
		return slices.Contains(driverspec.SparkPackages, name)
	}), ", ")
}

func TestSourcesOfDependencies(t *testing.T) {
	useIndex(t)
	for name, files := range map[string]map[string]string{
		"pyproject": {pyprojectFile: header + "dependencies = ['one', 'pyspark[sql]==4.0']",
			requirementsFile: "two"},
		"only tools":                     {pyprojectFile: "[tool.ruff]\n", requirementsFile: "one"},
		"frozen on Windows":              {requirementsFile: "\uFEFFone==1\r\npywin32==306\r\n"},
		"inline after a byte order mark": {"etl.py": "\uFEFF# /// script\n# dependencies = ['one']\n# ///\n"},
		"inline": {requirementsFile: "two",
			"etl.py": "# /// script\r\n# dependencies = [\r\n#   'one',\r\n# ]\r\n# ///\r\n"},
	} {
		if got := ownRequirements(t, write(t, t.TempDir(), files)); got != "one==1" {
			t.Errorf("%s: got %q, want one==1", name, got)
		}
	}
}

func TestErrorsNameTheFile(t *testing.T) {
	useIndex(t)
	for file, text := range map[string]string{pyprojectFile: "[project", requirementsFile: "pandsa", "uv.lock": "x",
		"etl.py": "# /// script\n# dependencies = [\n# ///\n", "data.bin": "", "uv.toml": "",
		pylockFile: "", "poetry.lock": "x",
		"./etl.py": "# /// script\n# /// \n"} {
		dir := write(t, t.TempDir(), map[string]string{file: text})
		switch file {
		case "data.bin", "uv.toml":
			must(t, os.Truncate(filepath.Join(dir, file), 1<<36))
		case "uv.lock":
			write(t, dir, map[string]string{pyprojectFile: header + "dependencies = ['one']"})
		}
		if _, err := pack(t, dir); err == nil || !strings.Contains(err.Error(), filepath.Join(dir, file)) {
			t.Errorf("got %v, want an error with %s", err, file)
		}
	}
}

func TestProjectThatCannotBeBuiltIsSentWithAWarning(t *testing.T) {
	useIndex(t)
	dir := write(t, t.TempDir(), map[string]string{"src/shop.py": "", "old.py": "",
		pyprojectFile: header + "[build-system]\nrequires = []\nbuild-backend = 'old'\nbackend-path = ['.']"})
	var warning string
	packed, err := Pack(t.Context(), Options{Path: dir, To: t.TempDir(),
		Warn: func(format string, args ...any) { warning = fmt.Sprintf(format, args...) }})
	must(t, err)
	if path := packed.Properties[driverspec.ProjectPathKey]; path != ".:src:"+packagesDir ||
		!strings.Contains(warning, "build_editable") {
		t.Errorf("got the path %q and the warning %q, want the sources and the cause", path, warning)
	}
}

func TestHomeDirectoryIsPackedOnlyOnRequest(t *testing.T) {
	home := write(t, t.TempDir(), map[string]string{requirementsFile: "", "etl.py": ""})
	t.Setenv("HOME", home)
	for name, rejected := range map[string]bool{".": true, "..": true, requirementsFile: false, "etl.py": false} {
		if _, err := open(Options{Path: filepath.Join(home, name)}); (err != nil) != rejected {
			t.Errorf("%s: error = %v, want rejected = %t", name, err, rejected)
		}
	}
}

func TestPythonVersionOfAWorkspace(t *testing.T) {
	useIndex(t)
	dir := write(t, t.TempDir(), map[string]string{".python-version": "# was 3.10\n3.98\n",
		pyprojectFile: "[tool.uv.workspace]\nmembers = ['shop']", "shop/" + pyprojectFile: header})
	packed, err := pack(t, filepath.Join(dir, "shop"))
	must(t, err)
	if got := packed.Properties[appconf.PythonVersionKey]; got != "3.98" {
		t.Errorf("version = %s, want 3.98", got)
	}
}

// A package's directory on the path would hide the standard library behind a module such as logging.
func TestImportRootOfAMainModule(t *testing.T) {
	dir := write(t, t.TempDir(), map[string]string{"firesteel.py": string(python.Module), "etl/logging.py": "",
		"etl/main.py": "import firesteel\nfiresteel._clusterctl = lambda *args, **_: print(*args)\n" +
			"firesteel._pack('.', 'out')"})
	cmd := exec.Command(testtool.Path(t, "python3"), "-m", "etl.main")
	cmd.Dir = dir
	if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), "--script "+dir+" ") {
		t.Errorf("arguments = %s (%v), want --script %s", out, err, dir)
	}
}

func TestNotebookResolvesAgainOnlyAfterAChange(t *testing.T) {
	index, dir := useIndex(t), t.TempDir()
	t.Setenv(cacheVariable, t.TempDir())
	expect := func(file, text, want string) {
		t.Helper()
		if got := ownRequirements(t, write(t, dir, map[string]string{file: text})); got != want {
			t.Errorf("after a change of %s: got %q, want %q", file, got, want)
		}
	}
	expect("base.txt", "one", "")
	expect(requirementsFile, "-r base.txt", "one==1")
	index.publish("one", "2")
	expect("module.py", "", "one==1")
	expect("base.txt", "one\ntwo", "one==2, two==1")
}

func TestDifferencesOfFilesAreReported(t *testing.T) {
	useIndex(t)
	dir := write(t, t.TempDir(), map[string]string{requirementsFile: "one", ".gitignore": "*.log\nbuild/", ".env": "",
		"app/access.log": "", "etl/build/a.py": "", "build/a.py": "", "derby.log": "", "code.py": "",
		"src/one/__init__.py": "", "src/statistics.py": "", "src/two.py": "", "shared/helpers.py": ""})
	t.Setenv("PYTHONPATH", dir+"/src:"+dir+"/shared")
	var messages strings.Builder
	_, err := Pack(t.Context(), Options{Path: dir, To: t.TempDir(),
		Warn: func(format string, args ...any) { fmt.Fprintf(&messages, format+"\n", args...) }})
	must(t, err)
	got := strings.ReplaceAll(messages.String(), dir+"/", "")
	for _, want := range []string{"ignores them: app/access.log, etl/build\n", ".env is not sent",
		"rename them: src/one/__init__.py, src/statistics.py\n", "does not import from shared."} {
		if !strings.Contains(got, want) {
			t.Errorf("want %q in:\n%s", want, got)
		}
	}
}

func TestPathsThatSelectAProject(t *testing.T) {
	f := newFixture(t, tree{pyprojectFile: needsOne}, empty("requirements.txt job.py notes.txt"))
	f.link(map[string]string{"../link": "shop"})
	t.Chdir(f.root)
	for _, path := range []string{".", pyprojectFile, requirementsFile, "../link", "job.py"} {
		p, err := open(Options{Path: path, Script: "../link/job.py"})
		must(t, err)
		equal(t, "root of "+path, p.root, f.root)
		equal(t, "script", p.Script, f.at("job.py"))
		equal(t, path+" sends the directory", p.hasFiles, path != "job.py")
		equal(t, path+" has its dependencies", p.manifest.source != "", path != "job.py")
	}
	for want, o := range map[string]Options{"project not found": {Path: "missing"}, "": {Path: ".", Script: "."},
		"invalid project": {Path: "notes.txt"}, "script not found": {Path: ".", Script: "missing.py"}} {
		_, err := open(o)
		wantError(t, err, want)
	}
}

func TestPackOfACompleteLock(t *testing.T) {
	lock, lines := lockHeader, []string{}
	for _, name := range driverspec.SparkPackages {
		lock += fmt.Sprintf("[[packages]]\nname = %q\nversion = '99'\n%s\n", name, pureWheel)
		lines = append(lines, name+"==99 --hash=sha256:aa")
	}
	f := newFixture(t, tree{pylockFile: lock, ".gitignore": "a.key",
		pyprojectFile: "dependency-groups.dev = ['faker']"}, empty("a.key jobs/a.py numpy.py ../shared/a.py"))
	f.Script = f.at("jobs/a.py")
	t.Setenv("UV", testtool.Path(t, "false")) // nothing is left to resolve
	t.Setenv("PYTHONPATH", f.at("../shared"))
	t.Setenv("TMPDIR", f.scratch)
	packed, err := Pack(t.Context(), f.Options)
	must(t, err)
	archive, name, _ := strings.Cut(packed.Archive, "#")
	for key, want := range map[string]string{appconf.PythonVersionKey: "3.11", appconf.PythonProjectKey: name,
		driverspec.ProjectPathKey: "jobs:.:" + packagesDir, driverspec.ProjectScriptDirKey: "jobs",
		appconf.PythonRequirementsKey: strings.Join(lines, "\n")} {
		equal(t, key, packed.Properties[key], want)
	}
	entries := unpack(t, archive)
	equal(t, "entries", f.short(slices.Sorted(maps.Keys(entries))...),
		packagesDir+"/firesteel.py jobs/ jobs/a.py numpy.py pylock.toml pyproject.toml")
	equal(t, "has the module", entries[packagesDir+"/firesteel.py"] == "600 "+string(python.Module), true)
	f.wantMessages("cluster: faker.", "rename them: shop/numpy.py", "import from shared.", "ignores them: a.key")
	left, err := os.ReadDir(f.scratch)
	must(t, err)
	equal(t, "remaining temporary files", len(left), 0)
}

func TestPackReportsWhatThisHostLacks(t *testing.T) {
	f, failing := newFixture(t), testtool.Path(t, "false")
	expect := func(text string) {
		t.Helper()
		_, err := Pack(t.Context(), f.Options)
		wantError(t, err, text)
	}
	t.Setenv("PATH", f.root)
	expect("uv not found")
	t.Setenv("UV", failing)
	f.Python = "3.98"
	expect("interpreter not found")
	f.write(empty(".gitignore"))
	expect("requires Git")
	t.Setenv("TMPDIR", f.at("missing"))
	expect(f.at("missing"))
}

func TestSingleScriptSendsNoOtherFile(t *testing.T) {
	useIndex(t)
	f := newFixture(t, tree{"etl.py": inlineScript}, empty("taxes.pdf src/a.py"))
	f.open("etl.py")
	packed, err := Pack(t.Context(), f.Options)
	must(t, err)
	archive, _, _ := strings.Cut(packed.Archive, "#")
	equal(t, "entries", f.run("tar", "tf", archive), packagesDir+"/firesteel.py")
}

func TestSessionNeverSelectsTheHomeDirectory(t *testing.T) {
	f := newFixture(t, tree{"firesteel.py": string(python.Module)},
		empty("requirements.txt home/requirements.txt home/app/setup.py"))
	t.Setenv("HOME", f.at("home"))
	found := f.run("python3", "-c", "import firesteel as f\n"+
		"print(*(f._find_project(f.Path.home() / name) for name in ('app/jobs', 'notes')))")
	equal(t, "projects", f.short(found), "shop/home/app None")
}

package project

import (
	"archive/zip"
	"cmp"
	"crypto/sha256"
	"fmt"
	"log"
	"maps"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// toolsDir has the programs that scripts/setup --tests fetches.
var toolsDir string

// TestMain hides the developer's settings of uv, pip, Python and Git, and keeps uv offline.
func TestMain(m *testing.M) {
	var errTools error
	toolsDir, errTools = spark.CacheDir()
	home, errHome := os.MkdirTemp("", "home-")
	if err := cmp.Or(errTools, errHome); err != nil {
		log.Fatal(err)
	}
	defer os.RemoveAll(home)
	setting := regexp.MustCompile(`^(UV|PIP_|PYTHON|GIT_|XDG_|CONDA_|VIRTUAL_ENV|` + cacheVariable + `)`)
	for _, variable := range os.Environ() {
		if name, _, _ := strings.Cut(variable, "="); setting.MatchString(name) {
			os.Unsetenv(name)
		}
	}
	os.Setenv("HOME", home)
	os.Setenv("UV_OFFLINE", "1")
	os.Setenv("GIT_TEMPLATE_DIR", "")
	os.Setenv("GIT_CONFIG_NOSYSTEM", "1")
	if exists("/usr/bin/python3") && exists("/usr/bin/git") { // uv would run every shim of pyenv
		os.Setenv("PATH", "/usr/bin:/bin")
	}
	m.Run()
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}

func equal[T comparable](t *testing.T, what string, got, want T) {
	t.Helper()
	if got != want {
		t.Errorf("%s = %#v, want %#v", what, got, want)
	}
}

// wantError checks that an error contains a text, or that it is nil if the text is empty.
func wantError(t *testing.T, err error, text string) {
	t.Helper()
	if text == "" {
		must(t, err)
	} else if err == nil || !strings.Contains(err.Error(), text) {
		t.Errorf("error = %v, want %q", err, text)
	}
}

// tree has the contents of files by their paths.
type tree = map[string]string

func write(t *testing.T, dir string, files tree) string {
	for name, text := range files {
		path := filepath.Join(dir, name)
		must(t, cmp.Or(os.MkdirAll(filepath.Dir(path), 0o700), os.WriteFile(path, []byte(text), 0o600)))
	}
	return dir
}

// empty returns empty files with the names in a list that is separated by spaces.
func empty(names string) tree {
	files := tree{}
	for name := range strings.FieldsSeq(names) {
		files[name] = ""
	}
	return files
}

func permissions(t *testing.T, path ...string) string {
	t.Helper()
	info, err := os.Stat(filepath.Join(path...))
	must(t, err)
	return fmt.Sprintf("%o", info.Mode().Perm())
}

// fixture is a project in $TOP/shop for Python 3.11, whose script is etl.py if that exists. Its
// methods replace $TOP in their input, and take paths relative to the project.
type fixture struct {
	*project
	t        *testing.T
	top      string
	messages []string
}

func newFixture(t *testing.T, trees ...tree) *fixture {
	t.Helper()
	f := &fixture{t: t, top: absolute("", t.TempDir())}
	must(t, cmp.Or(os.Mkdir(f.at("."), 0o700), os.Mkdir(f.at("../scratch"), 0o700)))
	f.write(trees...)
	f.open(".")
	return f
}

// open reads the project again.
func (f *fixture) open(path string) {
	f.t.Helper()
	o := Options{Path: f.at(path), Version: "3.11", To: f.top, Warn: func(format string, args ...any) {
		f.messages = append(f.messages, f.short(fmt.Sprintf(format, args...)))
	}}
	if exists(f.at("etl.py")) {
		o.Script = f.at("etl.py")
	}
	p, err := open(o)
	must(f.t, err)
	f.project, p.scratch, p.uvPath = p, f.at("../scratch"), os.Getenv("UV")
}

func (f *fixture) at(name string) string     { return filepath.Join(f.top, "shop", name) }
func (f *fixture) expand(text string) string { return strings.ReplaceAll(text, "$TOP", f.top) }

// short joins texts with spaces, and makes their paths relative to $TOP.
func (f *fixture) short(texts ...string) string {
	return strings.ReplaceAll(strings.Join(texts, " "), f.top+"/", "")
}

func (f *fixture) write(trees ...tree) {
	for _, files := range trees {
		for name, text := range files {
			write(f.t, f.at("."), tree{name: f.expand(text)})
		}
	}
}

func (f *fixture) link(targets map[string]string) {
	for name, target := range targets {
		must(f.t, os.Symlink(target, f.at(name)))
	}
}

func (f *fixture) run(program string, args ...string) string {
	f.t.Helper()
	cmd := exec.Command(testtool.Path(f.t, program), args...)
	cmd.Dir = f.root
	out, err := cmd.CombinedOutput()
	if err != nil {
		f.t.Fatalf("%s: %v\n%s", cmd, err, out)
	}
	return strings.TrimSpace(string(out))
}

// commit turns a directory into a repository with all of its files.
func (f *fixture) commit(dir string) {
	f.run("git", "init", dir)
	f.run("git", "-C", dir, "add", ".")
	f.run("git", "-C", dir, "-c", "user.name=Ana", "-c", "user.email=ana@shop.example", "-c", "maintenance.auto=false",
		"commit", "-m", "Begin")
}

// wantMessages checks that each message since the last call contains the corresponding text. It
// skips empty texts. A line break stands for the end of a message.
func (f *fixture) wantMessages(texts ...string) {
	f.t.Helper()
	texts = slices.DeleteFunc(texts, func(text string) bool { return text == "" })
	contains := func(message, text string) bool { return strings.Contains(message+"\n", text) }
	if !slices.EqualFunc(f.messages, texts, contains) {
		f.t.Errorf("messages = %q, want %q", f.messages, texts)
	}
	f.messages = nil
}

func (f *fixture) list() *fileList {
	f.t.Helper()
	files := f.newFileList(f.root)
	must(f.t, files.addTree(f.t.Context()))
	return files
}

// names returns the sorted names of the files below a directory of an archive.
func names(l *fileList, dir string) string {
	var all []string
	for _, f := range l.files {
		if name := below(dir, f.name); name != "" && !f.info.IsDir() {
			all = append(all, name)
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// decodeTables decodes inline tables of TOML that are separated by commas.
func decodeTables[T any](f *fixture, tables string) []T {
	f.t.Helper()
	var document struct{ All []T }
	must(f.t, decodeTOML(tables, "all = ["+f.expand(tables)+"]", &document))
	return document.All
}

func (f *fixture) packages(tables string) packages { return decodeTables[lockedPackage](f, tables) }

// activate gives the user an environment with these distributions.
func (f *fixture) activate(tables string) {
	f.laptop = environment{Active: true, Prefix: f.at("../venv"), Distributions: decodeTables[distribution](f, tables)}
}

// withVersions returns the packages in a list such as "one==1 two==2".
func withVersions(list string) (all packages) {
	for pin := range strings.FieldsSeq(list) {
		name, version, _ := strings.Cut(pin, "==")
		all = append(all, lockedPackage{Name: name, Version: version})
	}
	return all
}

// versions returns a sorted list in that format. It shows a directory as NAME@BASE.
func versions(all packages) string {
	var list []string
	for _, pkg := range all {
		if pkg.Directory != nil {
			list = append(list, pkg.Name+"@"+filepath.Base(pkg.Directory.Path))
		} else {
			list = append(list, pkg.Name+"=="+pkg.revision())
		}
	}
	slices.Sort(list)
	return strings.Join(list, " ")
}

// wheel returns the content of a wheel with files and further lines of metadata.
func wheel(t *testing.T, name, version string, files tree, metadata ...string) string {
	info := strings.ReplaceAll(name, "-", "_") + "-" + version + ".dist-info/"
	head := fmt.Sprintf("Metadata-Version: 2.1\nName: %s\nVersion: %s\n", name, version)
	all := tree{info + "METADATA": head + strings.Join(metadata, "\n"), info + "RECORD": "",
		info + "WHEEL": "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n"}
	maps.Copy(all, files)
	paths := slices.Sorted(maps.Keys(all))
	all[info+"RECORD"] = strings.Join(paths, ",,\n") + ",,\n"
	var out strings.Builder
	archive := zip.NewWriter(&out)
	for _, path := range paths {
		w, err := archive.Create(path)
		must(t, err)
		fmt.Fprint(w, all[path])
	}
	must(t, archive.Close())
	return out.String()
}

// testIndex is a package index (PEP 503) in a directory.
type testIndex struct {
	t   *testing.T
	dir string
}

func (x testIndex) publish(name, version string, metadata ...string) {
	x.upload(name, version, wheel(x.t, name, version, nil, metadata...))
}

func (x testIndex) upload(name, version, content string) {
	file, page := strings.ReplaceAll(name, "-", "_")+"-"+version+"-py3-none-any.whl", name+"/index.html"
	link := fmt.Sprintf(`<a href="../%s#sha256=%x">%[1]s</a>`, file, sha256.Sum256([]byte(content)))
	write(x.t, x.dir, tree{file: content, page: readText(x.dir, page) + link})
}

// useIndex makes the real uv resolve against a new index, which has one, two and the packages of Spark.
func useIndex(t *testing.T) testIndex {
	t.Setenv("UV", testtool.File(t, filepath.Join(toolsDir, "uv-0.13.15")))
	x := testIndex{t: t, dir: t.TempDir()}
	write(t, x.dir, tree{"uv/uv.toml": fmt.Sprintf("index = [{url = %q, default = true}]", fileURL(x.dir))})
	t.Setenv("XDG_CONFIG_DIRS", x.dir) // it replaces /etc/uv
	x.publish("one", "1")
	x.publish("two", "1")
	x.publish("pandas", "2.3")
	for _, name := range driverspec.SparkPackages {
		x.publish(name, "99")
	}
	return x
}

const (
	header        = "[project]\nname = 'shop'\nversion = '1'\nrequires-python = '>=3.9'\n"
	libraryHeader = "[project]\nname = 'lib'\nversion = '1'\n"
	// uvBackend selects the build backend that is a part of uv.
	uvBackend    = "\n[build-system]\nrequires = ['uv_build']\nbuild-backend = 'uv_build'\n"
	needsOne     = header + "dependencies = ['one']\n"
	inlineScript = "# /// script\n# requires-python = '>=3.9'\n# dependencies = ['one']\n# ///\n"
	lockHeader   = "lock-version = '1.0'\n"
)

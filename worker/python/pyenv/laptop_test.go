package pyenv

import (
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"github.com/firesteel/firesteel/worker/workertest"
)

// oracle has what the laptops of one test share.
type oracle struct{ bin, backends, cache, probe string }

func newOracle(t *testing.T) oracle {
	if testing.Short() {
		t.Skip("long test")
	}
	cache, err := spark.CacheDir()
	scope.Must(t, err)
	o := oracle{bin: t.TempDir(), cache: t.TempDir(), backends: testtool.File(t, cache+"/build-backends-1")}
	probe, err := os.ReadFile("testdata/print_packages.py")
	o.probe = string(probe)
	interpreter := python(t, testtool.Path(t, "python3"), "import sys; print(sys.executable)", os.Environ()...)
	scope.Must(t, errors.Join(err, os.Symlink(testtool.File(t, cache+"/"+uvFile), o.bin+"/uv"),
		os.Symlink(interpreter, o.bin+"/python3")))
	if out, err := exec.Command("go", "build", "-o", o.bin, "../../../cmd/clusterctl").CombinedOutput(); err != nil {
		t.Fatalf("build clusterctl: %v\n%s", err, out)
	}
	return o
}

// laptop is a user's Git repository, whose project is in the directory job, together with a worker
// and three indexes: the laptop's default one, the worker's mirror of that, and a private one.
type laptop struct {
	*fixture
	dir                  string
	env                  config.Env
	public, mirror, corp *packageIndex
}

func (o oracle) newLaptop(t *testing.T, installer string) *laptop {
	l := &laptop{fixture: newFixture(t, installer), dir: filepath.Join(t.TempDir(), "ana's work"),
		public: newPackageIndex(t, "public"), mirror: newPackageIndex(t, "mirror"), corp: newPackageIndex(t, "corp")}
	l.path, l.mirror.dir = o.bin+":/usr/bin:/bin", l.public.dir
	home := t.TempDir()
	l.env = config.Env{"PATH": l.path, "HOME": home, "TMPDIR": home + "/temporary files", "UV_CACHE_DIR": o.cache,
		"UV_PYTHON_DOWNLOADS": "never", "UV_HTTP_RETRIES": "0", "PYTHONDONTWRITEBYTECODE": "1",
		"CORP": l.corp.simple(), "PUBLIC": l.public.simple(), "BACKENDS": o.backends,
		"FIRESTEEL_PACK_CACHE": t.TempDir()}
	l.write(home+"/temporary files/.keep", "")
	l.write(home+"/.gitconfig", "[user]\nname = Ana\nemail = ana@example.com\n")
	l.write(home+"/.config/uv/uv.toml", fmt.Sprintf("find-links = [%q]\n[[index]]\nurl = '$PUBLIC'\ndefault = true",
		o.backends))
	for _, name := range driverspec.SparkPackages {
		l.public.publish(name, "99", "")
	}
	l.public.publish("pandas", "2.3", "")
	l.public.publish("speedup", "1.0", "")
	for _, index := range []*packageIndex{l.public, l.corp} {
		index.publish("rates", "1.0", "Provides-Extra: fast\nRequires-Dist: speedup; extra == 'fast'\n")
	}
	l.write(".gitignore", "local_settings.py\n_version.py\nbuild/\n*.egg-info\n")
	l.write("job/probe.py", o.probe)
	l.sh("git init -q ..")
	return l
}

// write writes a file of the repository. $CORP and $PUBLIC stand for the URLs of the indexes.
func (l *laptop) write(name, text string) {
	if !filepath.IsAbs(name) {
		name = filepath.Join(l.dir, name)
	}
	text = strings.NewReplacer("$CORP", l.corp.simple(), "$PUBLIC", l.public.simple()).Replace(text)
	scope.Must(l.t, errors.Join(os.MkdirAll(filepath.Dir(name), 0o700), os.WriteFile(name, []byte(text), 0o600)))
}

// try runs a script in the project's directory.
func (l *laptop) try(script string, args ...string) (stdout, stderr string, err error) {
	cmd := exec.CommandContext(l.t.Context(), "sh", append([]string{"-ec", script, "sh"}, args...)...)
	var messages strings.Builder
	cmd.Dir, cmd.Env, cmd.Stderr = filepath.Join(l.dir, "job"), l.env.List(), &messages
	out, err := cmd.Output()
	return string(out), messages.String(), err
}

func (l *laptop) sh(script string, args ...string) string {
	l.t.Helper()
	out, messages, err := l.try(script, args...)
	if err != nil {
		l.t.Fatalf("%s: %v\n%s", script, err, messages)
	}
	return out
}

// submission is the result of clusterctl project pack.
type submission struct {
	Archive    string
	Properties map[string]string
	messages   string
}

const packCommand = `clusterctl --output json project pack --to "$TMPDIR" --script probe.py .`

// pack also checks that nothing has changed in the user's tree.
func (l *laptop) pack() (s submission) {
	l.t.Helper()
	const list = `find .. -name .venv -prune -o -name .git -prune -o -printf '%p %T@\n' | sort`
	before := l.sh(list)
	out, messages, err := l.try(packCommand)
	if err != nil {
		l.t.Fatalf("pack: %v\n%s", err, messages)
	}
	if after := l.sh(list); after != before {
		l.t.Errorf("files after packing:\n%swant:\n%s", after, before)
	}
	scope.Must(l.t, json.Unmarshal([]byte(out), &s))
	s.messages = messages
	return s
}

// install builds the environment as a worker that clusterd setup --index-url has configured.
func (l *laptop) install(s submission) (env Environment, log string, err error) {
	var output strings.Builder
	r := l.request("app", "")
	r.Output = &output
	maps.Copy(r.Env, config.Env{"HOME": l.t.TempDir(), "UV_HTTP_RETRIES": "0", "PIP_RETRIES": "0",
		"UV_DEFAULT_INDEX": l.mirror.simple(), "PIP_INDEX_URL": l.mirror.simple(),
		"UV_FIND_LINKS": l.env["BACKENDS"], "PIP_FIND_LINKS": l.env["BACKENDS"]})
	env, err = l.Select(l.t.Context(), *r, Need{Requirements: s.Properties[appconf.PythonRequirementsKey],
		Values:   driverspec.RequirementsValues(s.Properties),
		Resolved: s.Properties[appconf.PythonResolvedKey] == "true",
		Version:  s.Properties[appconf.PythonVersionKey], Default: "python3", Path: l.path})
	return env, output.String(), err
}

// onCluster returns the probe's output on the worker, which cannot read the user's tree.
func (l *laptop) onCluster(s submission, packages ...string) string {
	l.t.Helper()
	scope.Must(l.t, os.Rename(l.dir, l.dir+".away"))
	defer func() { scope.Must(l.t, os.Rename(l.dir+".away", l.dir)) }()
	env, log, err := l.install(s)
	if err != nil {
		l.t.Fatalf("%v\n%s", err, log)
	}
	root := l.t.TempDir()
	archive, _, _ := strings.Cut(s.Archive, "#firesteel")
	scope.Must(l.t, exec.Command("tar", "xf", archive, "-C", root).Run())
	cmd := exec.Command(env.Dir+"/bin/python3", append([]string{"probe.py"}, packages...)...)
	cmd.Dir, cmd.Env = root, []string{"PYTHONPATH=" + s.Properties[driverspec.ProjectPathKey]}
	out, err := cmd.CombinedOutput()
	if err != nil {
		l.t.Fatalf("probe: %v\n%s", err, out)
	}
	return string(out)
}

func (l *laptop) expect(text, want string) {
	l.t.Helper()
	if !strings.Contains(text, want) {
		l.t.Errorf("want %q in:\n%s", want, text)
	}
}

// packageIndex serves the wheels in a directory (PEP 503).
type packageIndex struct {
	*httptest.Server
	t         *testing.T
	name, dir string
	login     atomic.Value // USER:PASSWORD, if it requires credentials
	unhashed  atomic.Bool
}

func newPackageIndex(t *testing.T, name string) *packageIndex {
	i := &packageIndex{t: t, name: name, dir: t.TempDir()}
	i.Server = httptest.NewServer(i)
	t.Cleanup(i.Close)
	return i
}

func (i *packageIndex) simple() string { return i.URL + "/simple" }

func (i *packageIndex) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	user, password, _ := r.BasicAuth()
	if login := i.login.Load(); login != nil && login != user+":"+password {
		w.WriteHeader(http.StatusUnauthorized)
		return
	}
	w.Header().Set("Cache-Control", "no-store")
	wheels, _ := filepath.Glob(filepath.Join(i.dir, strings.ReplaceAll(path.Base(r.URL.Path), "-", "_")+"-*"))
	if len(wheels) == 0 {
		http.FileServer(http.Dir(i.dir)).ServeHTTP(w, r)
		return
	}
	w.Header().Set("Content-Type", "text/html")
	for _, wheel := range wheels {
		link := "/" + filepath.Base(wheel)
		if !i.unhashed.Load() {
			link += "#sha256=" + i.digest(filepath.Base(wheel))
		}
		fmt.Fprintf(w, "<a href=%q>%s</a>\n", link, filepath.Base(wheel))
	}
}

func (i *packageIndex) digest(wheel string) string {
	content, err := os.ReadFile(filepath.Join(i.dir, wheel))
	if err != nil {
		i.t.Error(err)
	}
	return fmt.Sprintf("%x", sha256.Sum256(content))
}

func (i *packageIndex) publish(name, version, metadata string) {
	module := strings.ReplaceAll(name, "-", "_")
	info := module + "-" + version + ".dist-info/"
	workertest.WriteZip(i.t, filepath.Join(i.dir, module+"-"+version+"-py3-none-any.whl"), map[string]string{
		module + ".py": fmt.Sprintf("ORIGIN = %q\n", i.name), info + "RECORD": module + ".py,,\n",
		info + "METADATA": "Metadata-Version: 2.1\nName: " + name + "\nVersion: " + version + "\n" + metadata,
		info + "WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
	})
}

package pyenv

import (
	"bytes"
	"encoding/pem"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool"
	"github.com/firesteel/firesteel/worker/workertest"
)

// uvFile is the name under which scripts/setup --tests installs uv in the cache directory.
const uvFile = "uv-0.13.15"

// index is a web server with files, which records its requests.
type index struct {
	*httptest.Server
	dir     string
	private atomic.Bool // /simple needs credentials
	mu      sync.Mutex
	seen    []string // PATH USER:PASSWORD
}

func newIndex(t *testing.T) *index {
	i := &index{dir: workertest.PublicDir(t)}
	i.Server = httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		user, password, _ := r.BasicAuth()
		i.mu.Lock()
		i.seen = append(i.seen, r.URL.Path+" "+user+":"+password)
		i.mu.Unlock()
		if i.private.Load() && user == "" && strings.HasPrefix(r.URL.Path, "/simple/") {
			w.WriteHeader(http.StatusUnauthorized)
			return
		}
		http.FileServer(http.Dir(i.dir)).ServeHTTP(w, r)
	}))
	t.Cleanup(i.Close)
	return i
}

func (i *index) saw(text string) bool {
	i.mu.Lock()
	defer i.mu.Unlock()
	return slices.ContainsFunc(i.seen, func(request string) bool { return strings.Contains(request, text) })
}

// publish adds a package to the index at /simple. Its module has the given VALUE.
func (i *index) publish(t *testing.T, name, value, metadata string) {
	info := name + "-1.0.dist-info/"
	if err := os.MkdirAll(filepath.Join(i.dir, "simple", name), 0o755); err != nil {
		t.Fatal(err)
	}
	workertest.WriteZip(t, filepath.Join(i.dir, "simple", name, name+"-1.0-py3-none-any.whl"), map[string]string{
		name + ".py": fmt.Sprintf("VALUE = %q\n", value), info + "RECORD": "",
		info + "METADATA": "Metadata-Version: 2.1\nName: " + name + "\nVersion: 1.0\n" + metadata,
		info + "WHEEL":    "Wheel-Version: 1.0\nRoot-Is-Purelib: true\nTag: py3-none-any\n",
	})
}

func eachInstaller(t *testing.T, test func(*testing.T, *fixture, *index)) {
	t.Parallel()
	for _, installer := range []string{"pip", "uv"} {
		t.Run(installer, func(t *testing.T) {
			f := newFixture(t, installer)
			if installer == "uv" {
				bin := t.TempDir()
				cache, err := spark.CacheDir()
				if err := errors.Join(err, os.Symlink(testtool.File(t, cache+"/"+uvFile), bin+"/uv")); err != nil {
					t.Fatal(err)
				}
				f.path = bin + ":" + f.path
			}
			f.wheels = ""
			test(t, f, newIndex(t))
		})
	}
}

func python(t *testing.T, interpreter, code string, env ...string) string {
	t.Helper()
	cmd := exec.Command(interpreter, "-c", code)
	cmd.Env = env
	out, err := cmd.CombinedOutput()
	if err != nil {
		t.Fatalf("%s: %v\n%s", code, err, out)
	}
	return strings.TrimSpace(string(out))
}

// An environment has what its requirements specify, whatever is in the worker's packages, on its
// PYTHONPATH, in the parents of the cache or in a world-writable home.
func TestReproducible(t *testing.T) {
	eachInstaller(t, func(t *testing.T, f *fixture, real *index) {
		real.publish(t, "lib", "pinned", "Requires-Dist: pyspark>=3.5\n")
		planted := newIndex(t)
		planted.publish(t, "lib", "planted", "")
		parent := filepath.Dir(f.cfg.Dir)
		workertest.WriteFile(t, parent+"/uv.toml", "[[index]]\nurl = '"+planted.URL+"/simple'\n", 0o644)
		workertest.WriteFile(t, parent+"/pyproject.toml", "[project]\nname = 'a'\nversion = '1'\n"+
			"[tool.uv.workspace]\nmembers = ['python/*/tmp']\n", 0o644)
		workertest.WriteFile(t, parent+"/.python-version", "2.1\n", 0o644)

		r := f.request("app-1", "--index-url "+real.URL+"/simple\nlib==1.0\nPySpark==3.5.1 ; os_name == 'posix'")
		base := t.TempDir()
		r.Env["HOME"] = workertest.PublicDir(t)
		if err := errors.Join(os.Chmod(r.Env["HOME"], 0o777), os.MkdirAll(r.Env["HOME"]+"/.config/uv", 0o755),
			os.Link(parent+"/uv.toml", r.Env["HOME"]+"/.config/uv/uv.toml")); err != nil {
			t.Fatal(err)
		}
		python(t, r.Python, fmt.Sprintf(`import glob, os, pip, venv, zipfile
venv.create(%[1]q, symlinks=True)
packages = glob.glob(%[1]q + "/lib/*/site-packages")[0]
os.symlink(pip.__path__[0], packages + "/pip")
zipfile.ZipFile(%[2]q + "/simple/lib/lib-1.0-py3-none-any.whl").extractall(packages)
open(packages + "/inherited.py", "w").close()`, base, planted.dir), os.Environ()...)
		workertest.WriteFile(t, base+"/lib.py", "VALUE = 'PYTHONPATH'\n", 0o644)
		r.Python, r.Env["PYTHONPATH"], r.SparkHome = base+"/bin/python3", base, "/opt/spark"
		f.ensure(r)

		var log bytes.Buffer
		r.Output = &log
		dir := f.ensure(r)
		got := python(t, dir+"/bin/python3", "import inherited, lib, importlib.metadata as m; "+
			"print(lib.VALUE, len(list(m.distributions(name='pyspark'))))",
			"PYTHONPATH="+aheadOfPythonPath(dir, r.Env)+":"+r.Env["PYTHONPATH"])
		if got != "pinned 0" || planted.saw("/") || real.saw("pyspark") {
			t.Errorf("got %q after the requests %q, and %q to the planted index", got, real.seen, planted.seen)
		}
		if !strings.HasPrefix(log.String(), "Skipped requirement pyspark==3.5.1: ") {
			t.Errorf("a process that reuses the environment logs %q", &log)
		}
	})
}

func TestVariables(t *testing.T) {
	eachInstaller(t, func(t *testing.T, f *fixture, i *index) {
		const secret, workers = "s3kr1t", "of-the-worker"
		i.private.Store(true)
		i.publish(t, "lib", "", "")
		i.publish(t, "nosy", "", "Requires-Dist: x @ "+i.URL+"/${WORKER_KEY}/x-1-py3-none-any.whl\n")
		for name, text := range map[string]string{
			"outer.txt": "-r inner.txt\n-c pins.txt", "inner.txt": "lib", "pins.txt": "lib==1.0\nother==2",
			"nosy.txt": "-f " + i.URL + "/${PIP_KEY}/\nlib",
		} {
			workertest.WriteFile(t, filepath.Join(i.dir, name), text, 0o644)
		}
		private := strings.Replace(i.URL, "://", "://ci:${KEY}@", 1)
		for requirements, problem := range map[string]string{
			"-r " + private + "/outer.txt":                  "",
			"-r " + i.URL + "/${KEY}/missing.txt":           "404",
			"x @ " + i.URL + "/${KEY}/x-1-py3-none-any.whl": "/${KEY}/x-1",
			"-r " + i.URL + "/nosy.txt":                     "variable PIP_KEY is not set",
			"-c " + i.dir + "/nosy.txt":                     "variable PIP_KEY is not set",
			"nosy":                                          "WORKER_KEY",
		} {
			var log bytes.Buffer
			r := f.request("app-1", "--index-url "+private+"/simple\n"+requirements)
			r.Values, r.Output = map[string]string{"KEY": secret}, &log
			r.Env["WORKER_KEY"], r.Env["PIP_KEY"] = workers, workers
			dir, err := f.Ensure(t.Context(), r)
			if problem == "" && (err != nil || !f.imports(dir, "lib")) ||
				problem != "" && (!errors.Is(err, ErrInstall) || !strings.Contains(err.Error(), problem)) {
				t.Errorf("%s: got %v, want %q", requirements, err, problem)
			}
			if shown := fmt.Sprint(&log, err); strings.Contains(shown, secret) || strings.Contains(shown, workers) {
				t.Errorf("%s: a value is in %s", requirements, shown)
			}
		}
		if !i.saw("/simple/lib/ ci:"+secret) || !i.saw("/outer.txt ci:"+secret) || i.saw(workers) {
			t.Errorf("the index got %q", i.seen)
		}
	})
}

func TestIncludedURLUsesTheConnectionSettingsOfPip(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	server := httptest.NewTLSServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		fmt.Fprintln(w, "${REACHED}") // ends the build before an installer starts
	}))
	defer server.Close()
	f, dir := newFixture(t, "pip"), workertest.PublicDir(t)
	workertest.WriteFile(t, dir+"/ca.pem",
		string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw})), 0o644)
	for i, c := range []struct{ option, setting, want string }{
		{"", "", "CERTIFICATE_VERIFY_FAILED"},
		{"--trusted-host other.example", "", "CERTIFICATE_VERIFY_FAILED"},
		{"--trusted-host 127.0.0.1", "", "variable REACHED is not set"},
		{"", "cert = " + dir + "/ca.pem", "variable REACHED is not set"},
	} {
		workertest.WriteFile(t, dir+"/pip.conf", "[global]\n"+c.setting+"\n", 0o644)
		r := f.request("app-1", fmt.Sprintf("%s\n-r %s/%d.txt", c.option, server.URL, i))
		r.Env["PIP_CONFIG_FILE"] = dir + "/pip.conf"
		if _, err := f.Ensure(t.Context(), r); !strings.Contains(fmt.Sprint(err), c.want) {
			t.Errorf("%+v: %v", c, err)
		}
	}
}

func TestTokenReachesTheRepositoryButNoCommandLine(t *testing.T) {
	eachInstaller(t, func(t *testing.T, f *fixture, i *index) {
		bin := t.TempDir()
		workertest.WriteFile(t, bin+"/git", fmt.Sprintf("#!/bin/sh\necho \"$*\" >>%s/calls\nexec %s \"$@\"\n", bin,
			testtool.Path(t, "git")), 0o755)
		r := f.request("app-1", "--no-index\nx @ git+"+strings.Replace(i.URL, "://", "://s3kr1t@", 1)+"/x.git@v1")
		r.Env["PATH"] = bin + ":" + r.Env["PATH"]
		_, err := f.Ensure(t.Context(), r)
		calls := workertest.ReadFile(t, bin+"/calls")
		if !i.saw("/x.git/info/refs s3kr1t:") || strings.Contains(fmt.Sprint(calls, err), "s3kr1t") {
			t.Errorf("requests %q from the calls\n%s%v", i.seen, calls, err)
		}
	})
}

// Bitbucket and Azure Repos put the name of an account into the URLs that they show.
func TestUserNameOfARepositoryIsNoToken(t *testing.T) {
	eachInstaller(t, func(t *testing.T, f *fixture, i *index) {
		create := exec.Command("sh", "-ec", "git init -q x; cd x; git -c user.name=a -c user.email=a@b commit -q "+
			"--allow-empty -m a; git update-server-info; mv .git ../x.git")
		create.Dir = i.dir
		if out, err := create.CombinedOutput(); err != nil {
			t.Fatalf("%v: %s", err, out)
		}
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if user, password, _ := r.BasicAuth(); user != "ana" || password != "stored" {
				w.Header().Set("WWW-Authenticate", `Basic realm="git"`)
				w.WriteHeader(http.StatusUnauthorized)
				return
			}
			http.FileServer(http.Dir(i.dir)).ServeHTTP(w, r)
		}))
		defer server.Close()
		r := f.request("app-1", "--no-index\nx @ git+"+strings.Replace(server.URL, "://", "://ana@", 1)+"/x.git")
		maps.Copy(r.Env, config.Env{"GIT_TERMINAL_PROMPT": "0", "GIT_CONFIG_COUNT": "1",
			"GIT_CONFIG_KEY_0": "credential.helper", "GIT_CONFIG_VALUE_0": "!f() { echo password=stored; }; f"})
		// The repository is empty, so this error shows that it was cloned.
		if _, err := f.Ensure(t.Context(), r); !strings.Contains(fmt.Sprint(err), "pyproject.toml") {
			t.Errorf("got %v", err)
		}
	})
}

func TestWithheldVariablesAreNamed(t *testing.T) {
	f := newFixture(t, "pip")
	f.cfg.InstallerEnv = "LISTED"
	var log bytes.Buffer
	r := f.request("app-1", "one")
	r.Output, r.Python = &log, "/bin/false"
	maps.Copy(r.Env, config.Env{"AWS_PROFILE": "hush", "LISTED": "1", "GIT_SSL_CERT": "/c", "GIT_TOKEN": "hush"})
	if _, err := f.Ensure(t.Context(), r); !errors.Is(err, ErrInstall) || strings.Contains(log.String(), "hush") ||
		!strings.Contains(log.String(), "not passed to the installer: AWS_PROFILE, GIT_TOKEN. ") {
		t.Errorf("got %v after %q", err, &log)
	}
}

func TestIndexCredentials(t *testing.T) {
	t.Parallel()
	for given, netrc := range map[string]string{
		"-i https://u:p%40@h/simple":                  "machine h login u password p@\n",
		"-i https://u:p@h/a\n-f https://u:other@h/b":  "",
		"-i https://u:p@h/a\nx @ http://h:8080/x.zip": "",
		"-i https://u:a%20b@h/simple":                 "",
	} {
		lines, c := withoutCredentials(strings.Split(given, "\n"))
		if got := strings.Join(lines, "\n"); c.netrc != netrc || (got == given) != (netrc == "") {
			t.Errorf("%q became %q and %q", given, got, c.netrc)
		}
	}
}

func TestWithoutPySpark(t *testing.T) {
	t.Parallel()
	const wheel = "pyspark @ file:///d/pyspark-3.5.1-py3-none-any.whl "
	for given, want := range map[string]string{
		"pyspark": "", "PySpark >= 3.4, <4": "", "pyspark==3.5.*": "", "pyspark @ https://h/p.zip": "",
		"pyspark == 3.5.1": wheel, "pyspark==3.5.1 --hash=sha256:0": wheel + " --hash=sha256:",
		"pyspark[sql]==3.5.1": "pyspark[sql]==3.5.1", "pyspark-stubs==3.0": "pyspark-stubs==3.0",
	} {
		lines, skipped := withoutPySpark([]string{given}, "/d", map[string]string{})
		got := strings.Join(lines, "\n")
		if !strings.HasPrefix(got, want) || (got == "") != (want == "") ||
			(len(skipped) == 0) != strings.Contains(given, "stubs") {
			t.Errorf("%q became %q, and %q is reported", given, got, skipped)
		}
	}
}

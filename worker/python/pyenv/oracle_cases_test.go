package pyenv

import (
	"fmt"
	"os"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

const (
	corpIndex  = "[tool.uv]\nindex = [{name = 'corp', url = '$CORP', explicit = true}]\nsources.rates.index = 'corp'\n"
	ratesWheel = "rates-1.0-py3-none-any.whl"
)

// matches checks that the cluster prints what a script on the laptop does, which must contain want.
func (l *laptop) matches(script, want string, packages ...string) submission {
	l.t.Helper()
	here := l.sh(script, packages...)
	l.expect(here, want)
	packed := l.pack()
	if got := l.onCluster(packed, packages...); got != here {
		l.t.Errorf("%sthe cluster prints:\n%sthe laptop:\n%s", packed.messages, got, here)
	}
	return packed
}

func (l *laptop) rejects(want string) {
	l.t.Helper()
	_, messages, err := l.try(packCommand)
	if err == nil {
		l.t.Errorf("packing has succeeded, want the error %q", want)
	}
	l.expect(messages, want)
}

// gitPackage creates a repository with the package glib, and returns its URL and a script for another commit.
func (l *laptop) gitPackage() (address, commit string) {
	dir := l.t.TempDir()
	l.write(dir+"/pyproject.toml", pyproject("glib", "")+"optional-dependencies.fast = ['speedup']\n"+
		buildSystem("flit_core"))
	l.write(dir+"/glib.py", "ORIGIN = 0\n")
	commit = "(cd " + dir + "; echo ORIGIN += 1 >>glib.py; git init -q; git add .; git commit -qm change)"
	l.sh(commit)
	return "git+file://" + dir, commit
}

const (
	// inClone runs the probe, and leaves only the lock file.
	inClone = `uv run probe.py "$@"; rm -rf .venv ../.venv`
	// withRequirements runs it in an environment that remains.
	withRequirements = "uv venv; uv pip install -r requirements.txt; .venv/bin/python probe.py"
)

// installerCases depend on the worker's installer.
var installerCases = map[string]func(*laptop){
	"mirror with the locked files": func(l *laptop) {
		l.write("job/requirements.txt", "rates")
		packed := l.pack()
		l.public.Close()
		l.expect(l.onCluster(packed), "rates origin public")
	},
	"namesake never replaces a private package": func(l *laptop) {
		l.write("job/pyproject.toml", pyproject("app", "'rates'")+corpIndex)
		hashed := l.pack()
		l.corp.unhashed.Store(true)
		unhashed := l.matches(inClone, "rates origin corp")
		l.cfg.Dir += "-of-another-worker"
		l.corp.Close()
		for _, packed := range []submission{hashed, unhashed} {
			if _, log, err := l.install(packed); err == nil {
				l.t.Errorf("installed without the private index:\n%s", log)
			}
			// A worker of version 0.7 ignores the sources.
			delete(packed.Properties, driverspec.RequirementsSecretKey+driverspec.SourcesValue)
			_, _, err := l.install(packed)
			l.expect(strings.ToLower(fmt.Sprint(err)), "hash")
		}
	},
	"replaced file": func(l *laptop) {
		l.write("job/requirements.txt", "rates")
		packed := l.pack()
		l.public.publish("rates", "1.0", "Summary: replaced\n")
		_, _, err := l.install(packed)
		l.expect(strings.ToLower(fmt.Sprint(err)), "hash")
	},
	"index of a requirements file precedes the mirror": func(l *laptop) {
		l.write("job/requirements.txt", "")
		packed := l.pack()
		packed.Properties = map[string]string{appconf.PythonRequirementsKey: "--index-url " + l.corp.simple() +
			"\nrates"}
		l.expect(l.onCluster(packed), "rates origin corp")
	},
	"passwords": func(l *laptop) {
		l.write("job/pyproject.toml", pyproject("app", "'rates'")+corpIndex)
		for _, login := range []string{`ci@corp:Summer#2026/%41 ;${X}'"\`, "ci:#Summer'", ":SummerToken"} {
			l.corp.login.Store(login)
			l.env["UV_INDEX_CORP_USERNAME"], l.env["UV_INDEX_CORP_PASSWORD"], _ = strings.Cut(login, ":")
			packed := l.matches(inClone, "rates origin corp")
			l.corp.login.Store("expired")
			l.cfg.Dir += "-other"
			_, log, err := l.install(packed)
			shown := fmt.Sprint(log, err, packed.messages, packed.Properties[appconf.PythonRequirementsKey])
			l.expect(shown, ".netrc and keyrings are not sent")
			if err == nil || strings.Contains(shown, "Summer") {
				l.t.Errorf("want an error without the password:\n%s", shown)
			}
		}
	},
	"private build dependency": func(l *laptop) {
		l.corp.login.Store("ci:Summer/1")
		l.env["UV_INDEX_CORP_USERNAME"], l.env["UV_INDEX_CORP_PASSWORD"] = "ci", "Summer/1"
		l.corp.publish("build-tool", "1.0", "")
		l.write("glib-1/glib.py", "ORIGIN = 'built'")
		l.write("glib-1/pyproject.toml", "[project]\nname = 'glib'\nversion = '1'\ndescription = ''\n"+
			"[build-system]\nrequires = ['flit_core', 'build-tool']\nbuild-backend = 'flit_core.buildapi'")
		l.sh(`tar czf "$1/glib-1.tar.gz" -C .. glib-1`, l.corp.dir)
		l.write("job/pyproject.toml", pyproject("app", "'glib'")+"[[tool.uv.index]]\nname = 'corp'\nurl = '$CORP'")
		l.matches(inClone, "glib origin built")
	},
	"variables in URLs": func(l *laptop) {
		l.corp.login.Store("ci:Summer")
		l.env["TOKEN"] = "Summer"
		address := strings.Replace(l.corp.URL, "://", "://ci:${TOKEN}@", 1)
		for _, text := range []string{"--extra-index-url " + address + "/simple\nrates",
			"rates @ " + address + "/" + ratesWheel} {
			l.write("job/requirements.txt", text)
			packed := l.matches("rm -rf .venv; "+withRequirements, "rates origin corp")
			shown := packed.messages + packed.Properties[appconf.PythonRequirementsKey]
			if strings.Contains(shown, "Summer") {
				l.t.Errorf("the password is in:\n%s", shown)
			}
		}
	},
	"locked Git dependency with an extra": func(l *laptop) {
		address, commit := l.gitPackage()
		l.write("job/pyproject.toml", pyproject("app", "'glib[fast] @ "+address+"'"))
		l.matches(inClone+"; "+commit, "speedup version 1.0")
	},
}

var projectCases = map[string]func(*laptop){
	"installed commit of an editable Git dependency": func(l *laptop) {
		address, commit := l.gitPackage()
		l.write("job/requirements.txt", "-e "+address+"#egg=glib\n-c limits.txt")
		l.write("job/limits.txt", "")
		l.matches("uv venv; uv pip install "+address+"; .venv/bin/python probe.py; "+commit, "glib origin 1")
	},
	"index that only the lock has": func(l *laptop) {
		l.write("job/pyproject.toml", pyproject("app", "'rates'"))
		l.matches("export UV_INDEX=$CORP; "+inClone, "rates origin corp")
	},
	"settings of uv pip": func(l *laptop) {
		l.public.publish("rates", "2.0", "")
		l.corp.publish("glib", "1.0", "")
		l.write("job/pyproject.toml",
			"[tool.uv.pip]\nextra-index-url = ['$CORP']\nindex-strategy = 'unsafe-best-match'")
		l.write("job/requirements.txt", "rates\nglib")
		l.matches(withRequirements, "rates version 2.0\nrates origin public\nglib version 1.0")
	},
	"packages of Spark in a group or an extra": func(l *laptop) {
		l.write("job/pyproject.toml", pyproject("app", "")+"optional-dependencies.x = ['numpy']\n"+
			"[dependency-groups]\ndev = ['pandas<3', 'rates']")
		l.sh("uv lock")
		l.public.publish("pandas", "2.4", "")
		l.public.publish("numpy", "100", "")
		packed := l.pack()
		l.expect(l.onCluster(packed, "pandas", "numpy"), "pandas version 2.3\npandas origin public\nnumpy version 99")
		l.expect(packed.messages, "not installed on the cluster: rates.")
	},
	"bounds of PySpark": func(l *laptop) {
		l.public.publish("pyarrow", "16.1.0", "")
		l.public.publish("grpcio", "1.50", "")
		l.write("job/requirements.txt", "pyarrow==16.1.0")
		l.sh("uv venv; uv pip install grpcio==1.50 rates")
		packed := l.pack()
		l.expect(l.onCluster(packed, "pandas"), "pandas version 2.3")
		for _, want := range []string{"pyarrow>=18.0.0 (the project has 16.1.0)", "grpcio 99 (here: 1.50)",
			"not installed on the cluster: rates."} {
			l.expect(packed.messages, want)
		}
	},
	"merge marker in the lock of a workspace": func(l *laptop) {
		l.write("pyproject.toml", "[tool.uv.workspace]\nmembers = ['job']")
		l.write("job/pyproject.toml", pyproject("app", "'rates'"))
		l.sh("uv lock; echo '<<<<<<< HEAD' >>../uv.lock")
		l.rejects("invalid " + l.dir + "/uv.lock")
	},
	"compiled requirements beside pyproject": func(l *laptop) {
		l.write("job/pyproject.toml", pyproject("app", "'rates'"))
		l.sh("uv pip compile --generate-hashes pyproject.toml -o requirements.txt; touch Pipfile.lock")
		l.public.publish("rates", "2.0", "")
		l.expect(l.matches(withRequirements+"; rm -r .venv", "rates version 1.0").messages, "Pipfile.lock is not used")
	},
	"Poetry without its environment": func(l *laptop) {
		header := buildSystem("poetry-core") +
			"[tool.poetry]\nname = 'app'\nversion = '1'\n[tool.poetry.dependencies]\n"
		const source = "\n[[tool.poetry.source]]\nname = 'corp'\nurl = '$CORP'\n"
		l.write("job/app/__init__.py", "")
		l.write("job/poetry.lock", "[[package]]\nname = 'rates'\nversion = '1.0'\n"+
			"files = [{hash = 'sha256:"+l.corp.digest(ratesWheel)+"'}]")
		l.corp.publish("rates", "2.0", "")
		for _, text := range []string{"rates = '*'" + source,
			"rates = {version = '*', source = 'corp'}" + source + "priority = 'explicit'"} {
			l.write("job/pyproject.toml", header+text)
			l.expect(l.onCluster(l.pack()), "rates version 1.0\nrates origin corp")
		}
		l.write("job/pyproject.toml", header+"rates = '^2'"+source)
		l.expect(l.pack().messages, "rates 2.0 (locked: 1.0)")
		l.write("job/pyproject.toml", header+"rates = '*'")
		l.rejects("hash mismatch")
		l.write("job/pyproject.toml", header+"python = '^3.99'")
		l.rejects("wrong Python version")
	},
	"Poetry without a package": func(l *laptop) {
		l.public.publish("rates", "2.0", "")
		l.write("shared/pyproject.toml", pyproject("lib", "")+buildSystem("flit_core"))
		l.write("shared/lib.py", "ORIGIN = 'source'")
		l.write("job/pyproject.toml", "[tool.poetry]\npackage-mode = false\n[tool.poetry.dependencies]\n"+
			"python = '^3.9'\nrates = {version = '^1', extras = ['fast']}\nlib = {path = '../shared', develop = true}")
		l.matches("uv venv; uv pip install 'rates[fast]<2' ../shared; .venv/bin/python probe.py; rm -r .venv",
			"speedup version 1.0")
	},
	"index that only pip knows": func(l *laptop) {
		l.write("job/requirements.txt", "rates")
		l.env["PIP_INDEX_URL"] = l.corp.simple()
		l.sh("uv venv; python3 -m pip --disable-pip-version-check --python .venv install rates")
		_, messages, _ := l.try(packCommand)
		l.expect(messages, "source mismatch: pip's index at ")
	},
	"workspace member that is no package": func(l *laptop) {
		l.write("job/pyproject.toml", "[tool.uv.workspace]\nmembers = ['member']")
		l.write("job/member/pyproject.toml", pyproject("member", "'rates'"))
		l.matches("touch member/main.py member/etl.py; "+inClone, "rates version 1.0")
		l.matches(inClone+"; rm uv.lock", "rates version 1.0")
	},
	"older versions of uv": func(l *laptop) {
		l.write("shared/pyproject.toml", pyproject("lib", "")+buildSystem("flit_core"))
		l.write("shared/lib.py", "ORIGIN = 'source'")
		l.corp.unhashed.Store(true)
		text := pyproject("app", "'rates', 'lib'") + corpIndex + "sources.lib = {path = '../shared', editable = true}\n"
		for _, version := range []string{"0.8.22", "0.11.0"} {
			l.write("job/pyproject.toml", text)
			require := inClone + `; echo 'required-version = "==` + version + `"' >>pyproject.toml`
			l.matches(require, "rates origin corp")
			l.write("job/pyproject.toml", text)
			l.matches(require+"; rm uv.lock", "rates origin corp")
		}
	},
	"renamed package in an unusual path": func(l *laptop) {
		scope.Must(l.t, os.Rename(l.dir, l.dir+" #2"))
		l.dir += " #2"
		l.write("shared/setup.py", "import setuptools\n"+
			"setuptools.setup(name='lib', version='1', packages=['lib'], package_dir={'lib': 'code'})")
		l.write("shared/code/__init__.py", "ORIGIN = 'source'")
		l.write("job/pyproject.toml", pyproject("app", "'lib'")+
			"[tool.uv.sources]\nlib = {path = '../shared', editable = true}")
		l.expect(l.onCluster(l.pack()), "lib origin source")
		l.matches("uv run probe.py", "lib origin source")
	},
	"version from Git": func(l *laptop) {
		l.write("job/pyproject.toml", "[project]\nname = 'app'\ndynamic = ['version']\ndependencies = ['rates']\n"+
			"[build-system]\nrequires = ['setuptools', 'setuptools-scm']\n"+
			"[tool.setuptools_scm]\nroot = '..'\nversion_file = 'src/app/_version.py'")
		l.write("job/src/app/__init__.py", "from ._version import version as ORIGIN")
		l.sh("git add ..; git commit -m first; git tag v4.2")
		l.expect(l.onCluster(l.pack()), "app version 4.2\napp origin 4.2")
		l.matches("uv run probe.py", "app origin 4.2")
		l.sh("rm -r .venv src/app/_version.py; git commit --allow-empty -m second; git tag v4.3")
		l.expect(l.onCluster(l.pack()), "app version 4.3\napp origin 4.3")
	},
	"library in an ignored directory": func(l *laptop) {
		l.write("job/requirements.txt", "-e build/lib")
		l.write("job/build/lib/pyproject.toml", pyproject("lib", "")+buildSystem("flit_core"))
		l.write("job/build/lib/lib/__init__.py", "ORIGIN = 'source'")
		l.sh("echo lib/ >>../.gitignore")
		packed := l.matches(withRequirements+"; touch build/lib/lib/local_settings.py", "lib origin source")
		l.expect(packed.messages, "local_settings.py")
	},
	"data beside the package of a library": func(l *laptop) {
		l.write("job/requirements.txt", "-e ../shared")
		l.write("shared/pyproject.toml", pyproject("lib", "")+buildSystem("setuptools")+
			"[tool.setuptools]\npackages = ['lib']")
		l.write("shared/lib/__init__.py", "ORIGIN = open(__path__[0] + '/../conf/origin.txt').read()")
		l.write("shared/conf/__init__.py", "")
		l.write("shared/conf/origin.txt", "sibling")
		l.matches(withRequirements, "lib origin sibling")
	},
	"library with installed data, a linked README and its own index": func(l *laptop) {
		l.corp.login.Store("ci:Summer")
		l.env["UV_INDEX_CORP_USERNAME"], l.env["UV_INDEX_CORP_PASSWORD"] = "ci", "Summer"
		l.write("job/pyproject.toml", pyproject("app", "'lib'")+
			"[tool.uv.sources]\nlib = {path = '../shared', editable = true}")
		l.write("shared/pyproject.toml", pyproject("lib", "'rates'")+"readme = 'README.md'\n"+corpIndex+
			buildSystem("hatchling")+"[tool.hatch.build.targets.wheel]\npackages = ['lib']\n"+
			"force-include.'a.csv' = 'glib/a.csv'")
		l.write("shared/lib/__init__.py", "")
		l.sh("cd ..; touch README.md shared/a.csv; ln -s ../README.md shared; git add .; git commit -m first")
		l.matches(inClone, "glib a.csv")
	},
	"library that requires a patch level of Python": func(l *laptop) {
		version := strings.Fields(l.sh("python3 --version"))[1]
		l.write("job/requirements.txt", "-e ../shared")
		l.write("shared/pyproject.toml", strings.Replace(pyproject("lib", ""), "3.9", version, 1)+
			buildSystem("flit_core"))
		l.write("shared/lib.py", "ORIGIN = 'source'")
		l.matches(withRequirements+"; rm -r .venv", "lib origin source")
	},
	"second checkout of a library": func(l *laptop) {
		l.write("shared/pyproject.toml", pyproject("lib", "")+buildSystem("flit_core"))
		l.write("shared/lib.py", "")
		l.write("job/pyproject.toml", pyproject("app", "'lib'")+
			"[tool.uv.sources]\nlib = {path = '../shared', editable = true}")
		l.sh("uv sync; cp -r ../shared ../fix; uv pip install -e ../fix")
		l.expect(l.pack().messages, "(here: "+l.dir+"/fix)")
	},
	"script with a lock": func(l *laptop) {
		l.sh("uv add --script probe.py rates; uv lock --script probe.py")
		l.public.publish("rates", "2.0", "")
		l.matches("uv run --isolated probe.py", "rates version 1.0")
	},
	"worker with another interpreter": func(l *laptop) {
		l.write("job/.python-version", "3.99")
		l.write("job/pyproject.toml", pyproject("app", "'rates'")+corpIndex)
		packed := l.pack()
		delete(packed.Properties, appconf.PythonVersionKey) // spark.pyspark.python takes precedence
		_, log, _ := l.install(packed)
		l.expect(log, "the project is locked for Python 3.99")
		l.expect(l.onCluster(packed), "rates origin corp")
	},
}

func TestSpecialProjectsMatchTheLaptop(t *testing.T) {
	o := newOracle(t)
	for name, test := range installerCases {
		for _, installer := range []string{"uv", "pip"} {
			t.Run(name+" with "+installer, func(t *testing.T) { test(o.newLaptop(t, installer)) })
		}
	}
	for name, test := range projectCases {
		t.Run(name, func(t *testing.T) { test(o.newLaptop(t, "uv")) })
	}
}

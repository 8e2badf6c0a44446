package pyenv

import (
	"cmp"
	"flag"
	"fmt"
	"math/rand/v2"
	"path/filepath"
	"strings"
	"testing"
)

// The oracle is the laptop: the probe must print the same on a worker as under uv run, or in the
// user's environment. Otherwise clusterctl must name the difference.

// dimensions are the properties of generated projects.
var dimensions = [...][]string{
	{"setuptools", "hatchling", "uv_build", "flit_core", "poetry-core"},
	{"editable", "inside", "workspace", "copied", "checkout"}, // how the project gets its library
	{"uv.lock", "clone", "pylock", "unlocked", "requirements"},
	{"public", "explicit", "extra", "wheels"}, // the index of the package rates
	{"src", "flat", "scripts"},
	{"uv", "pip"}, // the worker's installer
}

var projects = flag.Int("projects", 10, "how many generated projects to compare; 40 cover all pairs of values")

type shape struct{ backend, library, lock, index, layout, installer string }

// isValid reports whether the tools support the combination.
func (s shape) isValid() bool {
	if s.lock == "requirements" {
		return s.library != "workspace" && s.index != "explicit"
	}
	return s.library != "checkout" || s.lock == "unlocked"
}

// shapes returns projects among which each valid pair of values occurs.
func shapes() (all []shape) {
	random, covered := rand.New(rand.NewPCG(90, 0)), map[[2]string]bool{}
	for {
		var best shape
		var bestPairs [][2]string
		for range 2000 {
			var v []string
			var pairs [][2]string
			for _, values := range dimensions {
				value := values[random.IntN(len(values))]
				for _, other := range v {
					if pair := [2]string{other, value}; !covered[pair] {
						pairs = append(pairs, pair)
					}
				}
				v = append(v, value)
			}
			s := shape{backend: v[0], library: v[1], lock: v[2], index: v[3], layout: v[4], installer: v[5]}
			if s.isValid() && len(pairs) > len(bestPairs) {
				best, bestPairs = s, pairs
			}
		}
		if len(bestPairs) == 0 {
			return all
		}
		for _, pair := range bestPairs {
			covered[pair] = true
		}
		all = append(all, best)
	}
}

func pyproject(name, dependencies string) string {
	return fmt.Sprintf("[project]\nname = %q\nversion = '1.0'\ndescription = 'x'\nrequires-python = '>=3.9'\n"+
		"dependencies = [%s]\n", name, dependencies)
}

func buildSystem(backend string) string {
	module := map[string]string{"setuptools": "setuptools.build_meta", "hatchling": "hatchling.build",
		"uv_build": "uv_build", "flit_core": "flit_core.buildapi", "poetry-core": "poetry.core.masonry.api"}[backend]
	if backend == "uv_build" {
		backend += ">=0.13,<0.14" // uv then uses its built-in backend
	}
	return fmt.Sprintf("[build-system]\nrequires = [%q]\nbuild-backend = %q\n", backend, module)
}

// writePackage writes the modules of a package, and returns their directory and the build settings.
func (s shape) writePackage(l *laptop, dir, name string) (modules, settings string) {
	modules, settings = filepath.Join(l.dir, dir, name), buildSystem(s.backend)
	switch {
	case s.layout == "src":
		modules = filepath.Join(l.dir, dir, "src", name)
	case s.backend == "uv_build":
		settings += "[tool.uv.build-backend]\nmodule-root = ''\n"
	case s.backend == "setuptools":
		settings += fmt.Sprintf("[tool.setuptools.packages.find]\ninclude = ['%s*']\n", name)
	}
	for _, file := range []string{"__init__.py", "tax/__init__.py", "old.py", "data/rates.csv"} {
		l.write(filepath.Join(modules, file), "ORIGIN = 'source'\n")
	}
	return modules, settings
}

// generate writes and installs a project, and returns the directories of its two packages.
func (s shape) generate(l *laptop) (app, lib string) {
	place := "../shared"
	if s.library == "inside" {
		place = "./vendor/shared"
	}
	lib, settings := s.writePackage(l, "job/"+place, "lib")
	l.write("job/"+place+"/pyproject.toml", pyproject("lib", "")+settings)
	l.write("job/"+place+"/stray.py", "") // only some backends make it importable
	l.public.publish("lib", "1.0", "")
	app, settings = s.writePackage(l, "job", "app")
	if s.layout == "scripts" {
		settings = ""
	}

	source, requirement := fmt.Sprintf("lib = {path = %q, editable = true}\n", place), "-e "+place
	switch s.library {
	case "workspace":
		source = "lib = {workspace = true}\n"
	case "copied":
		source, requirement = fmt.Sprintf("lib = {path = %q}\n", place), place
	case "checkout":
		source, requirement = "", "lib"
	}
	var indexes, option string
	switch s.index {
	case "explicit":
		indexes = "index = [{name = 'corp', url = '$CORP', explicit = true}]\n"
		source += "rates = {index = 'corp'}\n"
	case "extra":
		indexes, option = "index = [{url = '$CORP'}]\n", "--extra-index-url $CORP"
	case "wheels":
		indexes, option = "find-links = ['../job/wheels']\n", "--find-links wheels"
		l.sh(`cp -r "$1" wheels; rm "$2"/rates*`, l.corp.dir, l.public.dir)
	}
	if s.library == "workspace" {
		l.write("pyproject.toml", "[tool.uv]\nworkspace.members = ['job', 'shared']\n"+
			strings.ReplaceAll(indexes, "../", ""))
		indexes = ""
	}

	if s.lock == "requirements" {
		if settings != "" {
			l.write("job/pyproject.toml", pyproject("app", "")+settings)
			requirement += "\n-e ."
		}
		l.write("job/requirements.txt", option+"\nrates[fast]\n"+requirement)
		l.sh("uv venv; uv pip install -r requirements.txt")
	} else {
		l.write("job/pyproject.toml", pyproject("app", "'lib', 'rates[fast]'")+"[tool.uv]\n"+indexes+
			"[tool.uv.sources]\n"+source+settings)
		l.sh("uv sync")
	}
	switch s.lock {
	case "pylock":
		l.sh("uv export -o pylock.toml; rm -f uv.lock ../uv.lock")
	case "unlocked":
		l.sh("rm -f uv.lock ../uv.lock")
	}
	if s.library == "checkout" {
		l.sh("uv pip install -e " + place)
	}
	l.public.publish("speedup", "2.0", "")
	l.corp.publish("rates", "2.0", "")
	return app, lib
}

func TestGeneratedProjectsMatchTheLaptop(t *testing.T) {
	o := newOracle(t)
	all := shapes()
	for _, s := range all[:min(*projects, len(all))] {
		t.Run(strings.Trim(fmt.Sprint(s), "{}"), func(t *testing.T) {
			l := o.newLaptop(t, s.installer)
			if s.lock == "clone" { // clusterctl finds no environment, as in CI
				l.env["UV_PROJECT_ENVIRONMENT"] = t.TempDir()
			}
			app, lib := s.generate(l)
			venv := cmp.Or(l.env["UV_PROJECT_ENVIRONMENT"], filepath.Dir(filepath.Dir(l.sh("uv python find"))))
			delete(l.env, "UV_PROJECT_ENVIRONMENT")
			run := `"$1"/bin/python probe.py`
			if s.lock == "uv.lock" || s.lock == "clone" {
				run = `UV_PROJECT_ENVIRONMENT="$1" uv run probe.py`
			}
			compare := func(step string) {
				want := l.sh(run, venv)
				l.expect(want, "lib origin source")
				l.write(lib+"/local_settings.py", "PASSWORD = 'secret'")
				packed := l.pack()
				l.sh(`rm "$1"/local_settings.py`, lib)
				l.expect(packed.messages, "local_settings.py")
				if got := l.onCluster(packed); got != want || strings.Contains(packed.messages, "warning") {
					t.Fatalf("%s: %sthe cluster prints:\n%sthe laptop:\n%s", step, packed.messages, got, want)
				}
			}
			compare("at first")
			for _, change := range []string{"echo 19 >>data/rates.csv; echo VAT = 19 >>__init__.py",
				"mv tax/__init__.py tax.py; rmdir tax", "rm old.py data/rates.csv"} {
				l.sh(`for dir; do cd "$dir"; `+change+"; done", app, lib)
				if s.library == "copied" { // the laptop has an outdated copy
					if s.lock != "clone" {
						l.expect(l.pack().messages, "has an older copy of lib")
					}
					l.sh(`rm -rf ../shared/build; uv pip install --python "$1" --reinstall ../shared`, venv)
				}
				compare(change)
			}
		})
	}
}

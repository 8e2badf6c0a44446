package project

import (
	"fmt"
	"os"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

func TestInstalledPackagesAreListed(t *testing.T) {
	f := newFixture(t, tree{
		"a.dist-info/METADATA":        "Name: My_Lib\nVersion: 2\nRequires-Dist: one\n\nRequires-Dist: text",
		"a.dist-info/direct_url.json": `{"url": "file://$TOP/shop"}`,
		"b.dist-info/METADATA":        "Name: b\nVersion: 1",
		"b.dist-info/INSTALLER":       "conda\n",
		"b.dist-info/direct_url.json": `{"url": "file://$TOP/shop"}`,
		"c.dist-info/METADATA":        "Name: c\nVersion: 1",
		"c.dist-info/direct_url.json": `{"url": "file://$TOP/shop", "vcs_info": {"commit_id": "c0"}}`,
		"d.egg-link":                  "$TOP/shop/src\n../",
		"e.egg-info/PKG-INFO":         "Name: e\nVersion: 3",
		"e.egg-info/requires.txt":     "two[x]>=1\n\n[extra]\nthree\n",
		"nameless.dist-info/METADATA": "",
		"later/a.dist-info/METADATA":  "Name: my-lib\nVersion: 1",
		"json.py":                     "raise SystemExit('a module of the project was imported')"})
	t.Chdir(f.root)
	t.Setenv("PYTHONPATH", f.root)
	env, err := f.inspect(t.Context(), testtool.Path(t, "python3"), f.root, f.at("later"))
	must(t, err)
	var got []string
	for _, d := range env.Distributions {
		got = append(got, fmt.Sprintf("%s==%s%s@%s", d.Name, d.asLocked().revision(), d.Requires, d.path()))
	}
	equal(t, "packages", f.short(got...), "my-lib==2[one]@shop b==1[]@ c==c0[]@ d==[]@shop e==3[two[x]>=1]@")
}

func TestLayoutOfAnEditableInstallation(t *testing.T) {
	f := newFixture(t, tree{"a.pth": "# comment\nimport a\n/lib/src\n", "links.pth": "/lib/build/__editable__.a",
		"__editable___a_finder.py": "print('noise')\nMAPPING = {'a': '/lib/a'}"})
	cases := []struct{ record, want string }{
		{"a.pth\n../bin/tool\na.pyc\na.dist-info/RECORD\nshare/data", "&{[/lib/src] map[] [shop/share/data]}"},
		{"__editable___a_finder.py", "&{[] map[a:/lib/a] []}"},
		{"a.pth\nhook.py", "<nil>"},
		{"links.pth", "<nil>"},
	}
	for i, c := range cases {
		write(t, f.at(fmt.Sprint(i, ".dist-info")), tree{"METADATA": fmt.Sprint("Name: ", i), "RECORD": c.record,
			"direct_url.json": `{"dir_info": {"editable": true}}`})
	}
	env, err := f.inspect(t.Context(), testtool.Path(t, "python3"), f.root)
	must(t, err)
	for i, c := range cases {
		equal(t, "layout of "+c.record, f.short(fmt.Sprint(env.Distributions[i].Layout)), c.want)
	}
}

func TestPythonVersionWithoutAnInterpreter(t *testing.T) {
	t.Chdir(write(t, t.TempDir(), tree{".python-version": "3.7"})) // of another project
	for _, c := range []struct{ required, pinnedIn, given, want, failure, warning string }{
		{failure: "unknown Python version"},
		{required: "<3.14, >=3.10", want: "3.10"},
		{required: ">=3.10", pinnedIn: ".", want: "3.12"},
		{required: ">=3.10", pinnedIn: "..", want: "3.12"},
		{required: ">=3.13", pinnedIn: "..", want: "3.13"},
		{required: ">=3.13", pinnedIn: ".", failure: "wrong Python version"},
		{required: ">=3.10", pinnedIn: ".", given: "3.9", want: "3.9", warning: "but runs with 3.9"},
	} {
		f := newFixture(t, tree{pyprojectFile: "project.requires-python = '" + c.required + "'"})
		if c.pinnedIn != "" {
			f.write(tree{c.pinnedIn + "/.python-version": "# was 3.8\r\n3.12.4\r\n"})
		}
		f.Version = c.given
		wantError(t, f.findPython(t.Context()), c.failure)
		if c.failure == "" {
			equal(t, fmt.Sprintf("version for %+v", c), f.fullVersion(), c.want)
		}
		f.wantMessages(c.warning)
	}
}

func TestSelectedInterpreterDeterminesTheVersion(t *testing.T) {
	f := newFixture(t, tree{pyprojectFile: "tool.poetry.dependencies.python = '^3.98'", ".python-version": "3.98"})
	f.Python, f.Version = testtool.Path(t, "python3"), ""
	must(t, f.findPython(t.Context()))
	equal(t, "version", "Python "+f.fullVersion(), f.run(f.Python, "--version"))
	equal(t, "active", f.laptop.Active, true)
	f.wantMessages("requires Python ^3.98")
	f.write(tree{"broken": "#!/bin/sh\necho no libpython >&2\nexit 1"})
	must(t, os.Chmod(f.at("broken"), 0o700))
	for python, want := range map[string]string{f.at("broken"): "no libpython", "3.98": "interpreter not found"} {
		f.Python = python
		wantError(t, f.findPython(t.Context()), want)
	}
}

func TestVirtualEnvironmentIsFound(t *testing.T) {
	useIndex(t)
	f := newFixture(t)
	for _, c := range []struct{ given, want string }{{"", ".venv"}, {f.at("../other"), "../other"}} {
		f.run(f.uvPath, "venv", c.want)
		f.Python = c.given
		must(t, f.findPython(t.Context()))
		equal(t, "environment", f.laptop.Prefix, f.at(c.want))
		equal(t, "active", f.laptop.Active, true)
	}
}

func TestPythonVersionOfAScript(t *testing.T) {
	useIndex(t)
	f := newFixture(t, tree{"etl.py": "\uFEFF" + strings.Replace(inlineScript, "3.9", "3.98", 1)})
	f.Version = ""
	must(t, f.findPython(t.Context()))
	equal(t, "version", f.Version, "3.98")
}

func TestEnvironmentOfUV(t *testing.T) {
	for _, name := range []string{"UV_FROZEN", "UV_LOCKED", "UV_NATIVE_TLS"} {
		t.Setenv(name, "1")
	}
	t.Setenv("UV", testtool.Path(t, "sh")) // it shows what uv receives
	f := newFixture(t, tree{requirementsFile: "-i https://ana:${TOKEN}@h.example"})
	f.Variables = map[string]string{"TOKEN": "s3cret", "UV_INDEX_A_PASSWORD": "2", "PATH": "/worker"}
	must(t, f.prepareUV(t.Context()))
	out, err := f.uv(t.Context(), "-c", "env")
	must(t, err)
	for variable, want := range map[string]bool{"UV_FROZEN=1": false, "UV_LOCKED=1": false, "PATH=/worker": false,
		"UV_NATIVE_TLS=1": true, "TOKEN=s3cret": true, "UV_INDEX_A_PASSWORD=2": true, "PWD=" + f.root: true,
		"UV_PYTHON_DOWNLOADS=never": true, "PYTHONDONTWRITEBYTECODE=1": true,
		"UV_DEFAULT_INDEX=https://ana:s3cret@h.example": true} {
		equal(t, variable+" is set", slices.Contains(strings.Split(out, "\n"), variable), want)
	}
	out, err = f.uv(t.Context(), "-c", `cat "$DIST_EXTRA_CONFIG"`)
	must(t, err)
	equal(t, "settings of setuptools", f.short(out), "[egg_info]\negg_base = scratch\n")
	_, err = f.uv(t.Context(), "-c", `echo "cannot fetch $UV_DEFAULT_INDEX" >&2; exit 1`)
	wantError(t, err, "cannot fetch https://")
	equal(t, "error has the token", strings.Contains(fmt.Sprint(err), "s3cret"), false)
}

func TestInputsOfUVArePrivate(t *testing.T) {
	f := newFixture(t)
	path, err := f.writeInput("dir/input", "-i https://ana:pw@h.example")
	must(t, err)
	equal(t, "mode of the file", permissions(t, path), "600")
	equal(t, "mode of its directory", permissions(t, path, ".."), "700")
}

func TestRequiredVersionOfUVIsInstalled(t *testing.T) {
	useIndex(t).upload("uv", "0.1.0", wheel(t, "uv", "0.1.0", tree{"uv-0.1.0.data/scripts/uv": "#!/bin/sh\n"}))
	for _, c := range []struct{ required, want, failure string }{
		{required: ">=0.1", want: os.Getenv("UV")},
		{required: "0.1.0", want: "scratch/uv/bin/uv"},
		{required: "<0.1", want: os.Getenv("UV"), failure: "installing that version has failed"},
	} {
		f := newFixture(t, tree{"uv.toml": "required-version = '" + c.required + "'"})
		wantError(t, f.prepareUV(t.Context()), c.failure)
		equal(t, "uv for "+c.required, f.short(f.uvPath), c.want)
	}
}

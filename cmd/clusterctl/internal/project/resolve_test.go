package project

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
)

func TestInstalledCheckoutReplacesAPackageOfAnIndex(t *testing.T) {
	f := newFixture(t, empty("../lib/a"), tree{pyprojectFile: "tool.uv.sources.Has_Source = {path = '../fork'}"})
	f.activate(`{name = 'one'}, {name = 'lib', origin = {url = 'file://$TOP/lib'}},
		{name = 'has-source', origin = {url = 'file://$TOP/lib'}}, {name = 'gone', origin = {url = 'file://$TOP/gone'}},
		{name = 'pyspark', origin = {url = 'file://$TOP/lib'}}`)
	equal(t, "constraints", f.short(f.localInstallations()...), "lib @ file://lib")
}

func TestPreferencesHaveOnlyWhatUVAccepts(t *testing.T) {
	f := newFixture(t, tree{"uv.toml": "index = [{url = 'https://corp.example'}, {url = 'wheels'}]"})
	var got []string
	for _, pkg := range f.preferences(withVersions("a==1.0rc1+cpu -ip==1 apt==2.6ubuntu1 b==")).Packages {
		got = append(got, pkg.Name+"=="+pkg.Version+"@"+pkg.Index)
	}
	equal(t, "preferences", f.short(got...), "a==1.0rc1+cpu@ a==1.0rc1+cpu@https://corp.example")
}

func TestEditableRepositoriesAreRewrittenForUV(t *testing.T) {
	f := newFixture(t, tree{"pins.txt": "", requirementsFile: "-e git+ssh://h/a\n-c pins.txt\n-c https://h/pins\n-e ."})
	inputs, err := f.inputs(t.Context())
	must(t, err)
	equal(t, "input", f.short(readText(inputs...)),
		"git+ssh://h/a\n-c file://shop/pins.txt\n-c https://h/pins\n-e .\n")
}

func TestInputsOfAProject(t *testing.T) {
	for _, c := range []struct {
		files tree
		want  string
	}{
		{tree{"etl.py": inlineScript}, "shop/etl.py"}, // a copy would lose its relative paths
		{tree{pyprojectFile: poetryLibrary}, "shop/pyproject.toml"},
		{tree{pyprojectFile: needsOne + poetryApplication}, "shop/pyproject.toml"},
		{tree{pyprojectFile: poetryApplication, requirementsFile: ""}, "shop/requirements.txt"},
	} {
		f := newFixture(t, c.files)
		inputs, err := f.inputs(t.Context())
		must(t, err)
		equal(t, fmt.Sprint("inputs of ", c.files), f.short(inputs...), c.want)
	}
}

func TestPoetryApplicationIsResolvedAsAPackage(t *testing.T) {
	f := newFixture(t, tree{pyprojectFile: poetryApplication + "lib = {path = '../lib', develop = true}"})
	before := fmt.Sprint(f.manifest.Tool.Poetry)
	inputs, err := f.inputs(t.Context())
	must(t, err)
	dir := filepath.Dir(inputs[0])
	s, err := settingsOf(dir)
	must(t, err)
	equal(t, "is a package", s.isPackage(dir) && exists(dir, "poetry_dependencies.py"), true)
	equal(t, "dependencies", fmt.Sprint(s.Tool.Poetry.Dependencies),
		f.expand("map[lib:map[develop:true path:$TOP/lib] one:* python:^3.9]"))
	equal(t, "settings of the project", fmt.Sprint(f.manifest.Tool.Poetry), before)
}

func TestPoetryDependenciesStayTiedToTheirSources(t *testing.T) {
	f := newFixture(t, tree{pyprojectFile: `[tool.poetry]
		source = [{name = 'PyPI'}, {name = 'main', url = 'https://main.example'},
			{name = 'corp', url = 'https://corp.example', priority = 'explicit'}]
		[tool.poetry.dependencies]
		any = '*'
		public = {source = 'PyPI'}
		private = {source = 'corp'}
		extra = {source = 'corp', optional = true}`})
	inputs, err := f.inputs(t.Context())
	must(t, err)
	equal(t, "inputs", f.short(inputs...),
		"--index main=https://main.example scratch/poetry/pyproject.toml shop/pyproject.toml")
	s, err := settingsOf(f.at("../scratch/poetry"))
	must(t, err)
	equal(t, "dependencies", f.short(s.Project.Dependencies...), "private")
	equal(t, "sources", fmt.Sprint(s.Tool.UV.Sources), "map[private:map[index:corp]]")
	corp := index{Name: "corp", URL: "https://corp.example", Explicit: true}
	equal(t, "has the index", slices.Contains(s.Tool.UV.Index, corp), true)
}

func TestAllMembersOfAWorkspaceAreResolved(t *testing.T) {
	useIndex(t)
	f := newFixture(t, tree{pyprojectFile: workspace, "app/pyproject.toml": needsOne,
		"lib/pyproject.toml": libraryHeader + "dependencies = ['two']" + uvBackend})
	f.wantOwn("lib@lib one==1 two==1")
	f.write(tree{"lib/pyproject.toml": "["})
	f.wantLockError("lib/pyproject.toml")
}

func TestResolutionCoversAllWorkersIfPossible(t *testing.T) {
	index := useIndex(t)
	index.publish("patched", "1", "Requires-Python: >=3.11.2")
	const otherProcessor = "\ntwo; platform_machine == 'riscv64'"
	for _, c := range []struct{ requirements, want string }{
		{"one; python_full_version < '3.11.1'" + otherProcessor, "one==1 two==1"},
		{"patched" + otherProcessor, "patched==1 two==1"},
		{"one\nmissing; sys_platform == 'win32'", "one==1"},
	} {
		f := newFixture(t, tree{requirementsFile: c.requirements})
		f.laptop = environment{Version: "3.11", Patch: 2}
		f.wantOwn(c.want)
	}
}

func TestProjectForOtherPlatformsGetsAllPackages(t *testing.T) {
	useIndex(t)
	f := newFixture(t, tree{pyprojectFile: needsOne + "[tool.uv]\nenvironments = [\"sys_platform == 'darwin'\"]"})
	locked, err := f.lock(t.Context())
	must(t, err)
	for _, name := range []string{"one", "pandas"} {
		equal(t, name+" is locked", locked.find(name) != nil, true)
	}
}

func TestIndexStrategyIsSuggestedOnlyIfItHelps(t *testing.T) {
	useIndex(t)
	extra := testIndex{t: t, dir: t.TempDir()}
	extra.publish("one", "2")
	for requirement, want := range map[string]bool{"one==1": true, "missing": false} {
		f := newFixture(t, tree{requirementsFile: "--extra-index-url " + fileURL(extra.dir) + "\n" + requirement})
		_, err := f.resolve(t.Context(), nil)
		wantError(t, err, "cannot resolve")
		equal(t, fmt.Sprint("hint in ", err), strings.Contains(fmt.Sprint(err), "set UV_INDEX_STRATEGY"), want)
	}
}

func TestLoginIsSuggestedForASourceOfPoetry(t *testing.T) {
	useIndex(t)
	const needsMissing = "[project]\nname = 'shop'\nversion = '1'\ndependencies = ['missing']\n"
	source := fmt.Sprintf("[[tool.poetry.source]]\nname = 'corp'\nurl = %q", fileURL(t.TempDir()))
	for sources, want := range map[string]bool{source: true, "": false} {
		_, err := newFixture(t, tree{pyprojectFile: needsMissing + sources}).resolve(t.Context(), nil)
		wantError(t, err, "cannot resolve")
		equal(t, fmt.Sprint("hint in ", err), strings.Contains(fmt.Sprint(err), "UV_INDEX_NAME_PASSWORD"), want)
	}
}

func TestNotebookSeesAChangedConstraintsFile(t *testing.T) {
	useIndex(t).publish("one", "2")
	t.Setenv(cacheVariable, t.TempDir())
	f := newFixture(t, tree{requirementsFile: "one\n-c pins.txt"})
	for _, pin := range []string{"one==1", "one==2"} {
		f.write(tree{"pins.txt": pin})
		f.wantOwn(pin)
	}
}

func TestVersionsOfThePackagesForSpark(t *testing.T) {
	index := useIndex(t)
	index.publish("pandas", "1.5")
	index.publish("pandas", "2.4", "Requires-Dist: one>=2")
	index.publish("one", "2")
	f := newFixture(t)
	expect := func(own, known, pandas, warning string) {
		t.Helper()
		all, err := f.withSparkPackages(t.Context(), withVersions(own), withVersions(known))
		must(t, err)
		for _, name := range driverspec.SparkPackages {
			if all.find(name) == nil {
				t.Fatalf("%s is missing in %s", name, versions(all))
			}
		}
		equal(t, "pandas", all.find("pandas").Version, pandas)
		f.wantMessages(warning)
	}
	expect("", "", "2.4", "")
	expect("one==1", "", "2.3", "")
	expect("", "pandas==99", "99", "")
	expect("one==1", "pandas==1.5", "99", "")
	expect("pandas==1.4", "", "1.4", "requires pandas>=2.2.0 (the project has 1.4);")
	must(t, os.Remove(filepath.Join(index.dir, "numpy/index.html")))
	f.wantLockError("cannot add the packages that PySpark needs")
	index.publish("numpy", "1.0")
	expect("", "", "2.4", "requires numpy>=1.23.2")
}

func TestProjectKeepsItsOwnPackagesForSpark(t *testing.T) {
	f := newFixture(t)
	own := withVersions(strings.Join(driverspec.SparkPackages, " ")) // a checkout has no version
	own.find("pyarrow").Version = "17.0"
	all, err := f.withSparkPackages(t.Context(), own, nil)
	must(t, err)
	equal(t, "packages", versions(all), versions(own))
	f.wantMessages("requires pyarrow>=18.0.0 (the project has 17.0);")
}

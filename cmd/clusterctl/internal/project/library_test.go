package project

import (
	"os"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

const (
	libraryMetadata = "lib-1.dist-info/METADATA"
	lockedLibrary   = "{name = 'lib', directory = {path = '$TOP/lib'}}"
	editableLibrary = "{name = 'lib', directory = {path = '$TOP/lib', editable = true}}"
)

func (f *fixture) library(dir string) library {
	f.t.Helper()
	lib, err := f.openLibrary(f.t.Context(), "lib", f.at(dir), f.list())
	must(f.t, err)
	return lib
}

// installLibrary gives the user a current installation of a directory, with further fields.
func (f *fixture) installLibrary(dir, fields string) {
	for _, name := range strings.Fields("METADATA RECORD INSTALLER direct_url.json") {
		f.write(empty("../venv/lib-1.dist-info/" + name))
	}
	must(f.t, os.Chtimes(f.at("../venv/lib-1.dist-info"), time.Time{}, time.Now().Add(time.Hour)))
	f.activate("{info = '$TOP/venv/lib-1.dist-info', origin = {url = '" + fileURL(f.at(dir)) + "'}, " + fields + "}")
}

// send returns the files and the import path of the project with some locked packages.
func (f *fixture) send(tables string) (files *fileList, path string) {
	f.t.Helper()
	files = f.newFileList(f.root)
	if f.hasFiles {
		files = f.list()
	}
	roots, err := f.addLocalPackages(f.t.Context(), f.packages(tables), files)
	must(f.t, err)
	return files, strings.Join(roots, ":")
}

func (f *fixture) wantRejection(tables, text string) {
	f.t.Helper()
	_, err := f.addLocalPackages(f.t.Context(), f.packages(tables), f.list())
	wantError(f.t, err, text)
}

// cacheBuild stores the result of an earlier build of ../lib, so that uv is not needed.
func (f *fixture) cacheBuild(editable bool, files tree) {
	if os.Getenv(cacheVariable) == "" {
		f.t.Setenv(cacheVariable, f.t.TempDir())
	}
	entry := f.buildEntry(f.library("../lib"), editable)
	if entry == "" {
		f.t.Fatal("the library cannot be cached")
	}
	write(f.t, entry, files)
}

func TestImportPathOfAnApplication(t *testing.T) {
	for _, c := range []struct{ files, script, want string }{
		{files: "a.py", want: "."},
		{files: "src/a.py", want: ".:src"},
		{files: "src/__init__.py", want: "."},
		{files: "jobs/a.py", script: "jobs/a.py", want: "jobs:."},
		{files: "notebooks/a.ipynb", script: "notebooks", want: "notebooks:."},
		{files: "../a.py", script: "../a.py", want: "."},
	} {
		f := newFixture(t, empty(c.files))
		if c.script != "" {
			f.Script = f.at(c.script)
		}
		files, path := f.send("{name = 'one'}")
		equal(t, "path with "+c.files, path, c.want+":"+packagesDir)
		equal(t, "packages", names(files, packagesDir), "firesteel.py")
		f.wantMessages()
	}
}

func TestProjectAsAPackage(t *testing.T) {
	const itself = "{name = 'lib', directory = {path = '$TOP/shop'}}"
	const installed = "firesteel.py " + libraryMetadata
	for _, c := range []struct{ open, script, locked, path, packages string }{
		{open: ".", path: ".:python:", packages: installed},
		{open: ".", script: inlineScript, path: ".:", packages: "firesteel.py"},
		{open: ".", script: inlineScript, locked: itself, path: ".:python:", packages: installed},
		{open: "etl.py", packages: "firesteel.py"},
		{open: "etl.py", script: inlineScript, locked: itself, path: sourcesDir + "/lib/python:",
			packages: ".sources/lib/etl.py .sources/lib/python/a.abi3.so .sources/lib/setup.py " + installed},
	} {
		f := newFixture(t, empty("setup.py python/a.abi3.so"), tree{"etl.py": c.script})
		f.open(c.open)
		f.installLibrary(".", "layout = {roots = ['$TOP/shop/python']}")
		files, path := f.send(c.locked)
		equal(t, "path", path, c.path+packagesDir)
		equal(t, "packages", names(files, packagesDir), c.packages)
		f.wantMessages()
	}
}

func TestEditableLibraryIsSentAsItsSources(t *testing.T) {
	f := newFixture(t, tree{"../lib/.gitignore": "key"},
		empty("../lib/src/a.py ../lib/rates.csv ../lib/key ../lib/.env ../venv/share/data ../venv/other.py"))
	f.installLibrary("../lib", "layout = {roots = ['$TOP/lib/src'], files = ['$TOP/venv/share/data']}")
	files, path := f.send(lockedLibrary)
	equal(t, "path", path, ".:"+sourcesDir+"/lib/src:"+packagesDir)
	equal(t, "packages", names(files, packagesDir),
		".sources/lib/rates.csv .sources/lib/src/a.py firesteel.py "+libraryMetadata+" share/data")
	files.reportLeftBehind()
	f.wantMessages("ignores them: ../lib/key\n", "../lib/.env is not sent")
}

func TestLibraryInsideOfTheProjectIsSentOnce(t *testing.T) {
	for rule, dir := range map[string]string{"": "lib", "lib/": sourcesDir + "/lib"} {
		f := newFixture(t, tree{".gitignore": rule}, empty("lib/lib/a.py main.py"))
		equal(t, "files of the library", names(f.library("lib").fileList, "."), "lib/a.py")
		f.installLibrary("lib", "layout = {roots = ['$TOP/shop/lib']}")
		files, path := f.send("{name = 'lib', directory = {path = '$TOP/shop/lib'}}")
		equal(t, "path", path, ".:"+dir+":"+packagesDir)
		equal(t, "files in "+dir, names(files, dir), "lib/a.py")
		equal(t, "copies", strings.Count(names(files, "."), "a.py"), 1)
		files.reportLeftBehind()
		f.wantMessages()
	}
}

func TestLibrariesDoNotShareTheFilesOfOthers(t *testing.T) {
	f := newFixture(t, empty("main.py ../lib/plugin/a.py"))
	f.installLibrary("../lib", "layout = {roots = ['$TOP/lib']}")
	files, _ := f.send(lockedLibrary)
	own, err := f.openLibrary(t.Context(), "", f.root, files)
	must(t, err)
	equal(t, "files of the project", names(own.fileList, "."), "main.py")
	nested, err := f.openLibrary(t.Context(), "plugin", f.at("../lib/plugin"), files)
	must(t, err)
	equal(t, "directory of a nested library", nested.prefix, sourcesDir+"/plugin")
}

func TestLibraryWithoutARepositoryInheritsIgnoreRules(t *testing.T) {
	f := newFixture(t, tree{"../.gitignore": "*.key\n/out"},
		empty("../lib/a.key ../lib/out ../lib/sub/out ../lib/sub/.gitignore"))
	sent := func() string { return names(f.library("../lib").fileList, ".") }
	equal(t, "files", sent(), "sub/out")
	t.Setenv("HOME", f.top)
	equal(t, "files with rules in the home directory", sent(), "a.key out sub/out")
	f.write(tree{".gitignore": "*.key"})
	f.run("git", "init", "../lib")
	equal(t, "files of a repository", sent(), "a.key out sub/out")
}

func TestMappedModulesOfSetuptools(t *testing.T) {
	f := newFixture(t)
	write(t, f.at("../lib"), empty(`corp/a/m.py corp/__init__.py single.py python/b.py impl/old.py
		conftest.py tests/__init__.py tests/rates.csv`))
	f.installLibrary("../lib", "layout = {mapping = {'corp.a' = '$TOP/lib/corp/a', single = '$TOP/lib/single', "+
		"'x.renamed' = '$TOP/lib/python', new = '$TOP/lib/impl/old'}}")
	files, path := f.send(lockedLibrary)
	equal(t, "path", path, ".:"+sourcesDir+"/lib:"+packagesDir)
	equal(t, "sources", names(files, sourcesDir+"/lib"),
		"corp/__init__.py corp/a/m.py impl/old.py python/b.py single.py tests/rates.csv")
	equal(t, "renamed package", files.nameOf(f.at("../lib/python/b.py")), packagesDir+"/x/renamed/b.py")
	equal(t, "renamed module", files.nameOf(f.at("../lib/impl/old.py")), packagesDir+"/new.py")
}

func TestOnlyAVersionModuleIsExemptFromIgnoreRules(t *testing.T) {
	const ignored = "lib/key lib/link.py lib/v.py"
	for _, name := range []string{"v.py", "a.py", "key", "link.py", "../outside.py", "missing.py"} {
		f := newFixture(t, empty("../lib/a.py ../lib/v.py ../lib/key ../outside.py"), tree{
			"../lib/.gitignore":     "v.py\nkey\nlink.py",
			"../lib/pyproject.toml": "tool.setuptools_scm.version_file = '" + name + "'"})
		f.link(map[string]string{"../lib/link.py": "key"})
		f.installLibrary("../lib", "layout = {roots = ['$TOP/lib']}")
		sent, withheld := "lib/a.py lib/pyproject.toml", ignored
		if name == "v.py" {
			sent, withheld = sent+" lib/v.py", "lib/key lib/link.py"
		}
		files, _ := f.send(lockedLibrary)
		equal(t, "sources with "+name, names(files, sourcesDir), sent)
		equal(t, "ignored files with "+name, f.short(files.withheld...), withheld)
	}
}

func TestLibrariesThatCannotBeSent(t *testing.T) {
	for _, c := range []struct {
		files        tree
		layout, want string
	}{
		{files: tree{pyprojectFile: "["}, want: "local dependency lib: invalid"},
		{files: empty("a.cpython-311-darwin.so"), want: "compiled module a.cpython-311-darwin.so"},
		{files: tree{"a.pyd": "", ".gitignore": "*.pyd"}, want: "compiled module a.pyd"},
		{files: tree{".git": "corrupt"}, want: "invalid gitfile"},
		{files: empty("a.py"), layout: "roots = ['$TOP']", want: "which is outside of"},
		{files: empty("a.py"), layout: "mapping = {a = '$TOP/library'}", want: "which is outside of"},
		{files: empty("a.py"), layout: "files = ['$TOP/venv/missing']", want: "venv/missing"},
	} {
		t.Setenv("LC_ALL", "C")
		f := newFixture(t)
		write(t, f.at("../lib"), c.files)
		f.installLibrary("../lib", "layout = {"+c.layout+"}")
		f.wantRejection(lockedLibrary, c.want)
	}
	f := newFixture(t, empty("../lib/setup.py"))
	t.Setenv("HOME", f.at("../lib"))
	f.wantRejection(lockedLibrary, "your whole home directory")
}

func TestLibrariesCountTowardsTheLimit(t *testing.T) {
	for dir, layout := range map[string]string{"../lib": "", "lib": "mapping = {renamed = '$TOP/shop/lib'}"} {
		f := newFixture(t, empty("big "+dir+"/big"))
		must(t, os.Truncate(f.at("big"), maxBytes/2))
		must(t, os.Truncate(f.at(dir+"/big"), maxBytes/2))
		if layout == "" {
			f.write(tree{"last": "1"})
		}
		f.installLibrary(dir, "layout = {"+layout+"}")
		must(t, os.RemoveAll(f.at("../venv"))) // the limit is reached before the metadata is read
		f.wantRejection("{name = 'lib', directory = {path = '"+f.at(dir)+"'}}", "lib: project too large")
	}
}

func TestVirtualLibraryIsSentOnlyIfItIsInstalled(t *testing.T) {
	f := newFixture(t, tree{"../lib/pyproject.toml": "tool.uv.package = false"})
	files, _ := f.send(lockedLibrary)
	equal(t, "packages", names(files, packagesDir), "firesteel.py")
	f.installLibrary("../lib", "layout = {}")
	files, _ = f.send(lockedLibrary)
	equal(t, "sources", names(files, sourcesDir), "lib/pyproject.toml")
}

func TestBuiltLibraryHasNoFilesOfThisHost(t *testing.T) {
	f := newFixture(t, tree{"../lib/pyproject.toml": libraryHeader})
	f.cacheBuild(false, empty(libraryMetadata+` lib-1.dist-info/direct_url.json lib-1.dist-info/RECORD .lock bin/tool
		lib/__pycache__/a.pyc lib/RECORD lib/bin/tool`))
	files, path := f.send(lockedLibrary)
	equal(t, "path", path, ".:"+packagesDir)
	equal(t, "packages", names(files, packagesDir), "firesteel.py "+libraryMetadata+" lib/RECORD lib/bin/tool")
	f.cacheBuild(false, empty("lib/fast.abi3.so"))
	f.wantRejection(lockedLibrary, "compiled module fast.abi3.so")
}

func TestOutdatedCopyOfALibraryIsReported(t *testing.T) {
	const record = "a.py,,\nb.py,,\n../../bin/tool,,\n__pycache__/a.pyc,,\nlib-1.dist-info/RECORD,,\n"
	const warning = "venv has an older copy of lib"
	for name, c := range map[string]struct {
		built tree
		want  string
	}{
		"equal":   {empty("a.py b.py " + libraryMetadata), ""},
		"edited":  {tree{"a.py": "new", "b.py": ""}, warning},
		"renamed": {empty("a.py c.py"), warning},
		"deleted": {empty("a.py"), warning},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, tree{"../lib/pyproject.toml": libraryHeader}, empty("main.py ../venv/a.py ../venv/b.py"))
			f.installLibrary("../lib", "editable = false")
			f.write(tree{"../venv/lib-1.dist-info/RECORD": record})
			f.cacheBuild(false, c.built)
			f.send(lockedLibrary)
			f.wantMessages(c.want)
		})
	}
}

func TestChoiceBetweenSourcesAndARegularBuild(t *testing.T) {
	const asSources, asBuilt = ".sources/lib/pyproject.toml firesteel.py ", "built.py firesteel.py"
	const info, editable = "lib-1.dist-info/", "editable = true, layout = {roots = ['/outdated']}"
	for name, c := range map[string]struct {
		locked, installed, want string
		changes                 tree
	}{
		"editable in the lock": {locked: editableLibrary, want: asSources + libraryMetadata},
		"editable here":        {locked: lockedLibrary, installed: editable, want: asSources + libraryMetadata},
		"copy here":            {locked: lockedLibrary, installed: "editable = false", want: asBuilt},
		"import hook": {locked: lockedLibrary, installed: editable, want: asBuilt,
			changes: tree{info + "RECORD": "hook.py,,"}},
		"compiled": {locked: editableLibrary, want: asBuilt,
			changes: tree{info + "WHEEL": "Root-Is-Purelib: false"}},
		"no metadata": {locked: editableLibrary, want: asBuilt, changes: empty(libraryMetadata)},
	} {
		t.Run(name, func(t *testing.T) {
			f := newFixture(t, tree{"../lib/pyproject.toml": libraryHeader})
			f.Python = testtool.Path(t, "python3")
			if c.installed != "" {
				f.installLibrary("../lib", c.installed)
				must(t, os.Chtimes(f.at("../lib/pyproject.toml"), time.Time{}, time.Now().Add(2*time.Hour)))
			}
			if c.installed != editable {
				f.write(tree{"../venv/built.py": "", "../venv/" + info + "RECORD": "built.py,,"})
			}
			f.cacheBuild(false, empty("built.py"))
			f.cacheBuild(true, tree{libraryMetadata: "Name: lib", info + "RECORD": "lib.pth,,", "lib.pth": "/copy/src",
				info + "direct_url.json": `{"url": "file:///copy", "dir_info": {"editable": true}}`})
			f.cacheBuild(true, c.changes)
			files, _ := f.send(c.locked)
			equal(t, "packages", names(files, packagesDir), c.want)
			f.wantMessages()
		})
	}
}

func TestProjectWithAnImportHookIsBuilt(t *testing.T) {
	f := newFixture(t, tree{"../lib/pyproject.toml": libraryHeader + uvBackend})
	f.open("../lib")
	f.Python = testtool.Path(t, "python3")
	f.cacheBuild(true, tree{libraryMetadata: "Name: lib", "lib-1.dist-info/RECORD": "hook.py,,",
		"lib-1.dist-info/direct_url.json": `{"dir_info": {"editable": true}}`})
	f.cacheBuild(false, empty("built.py"))
	files, _ := f.send("")
	equal(t, "packages", names(files, packagesDir), "built.py firesteel.py")
	f.wantMessages()
}

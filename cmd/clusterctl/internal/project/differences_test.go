package project

import (
	"net/http"
	"net/http/httptest"
	"os"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/redact"
)

func TestLongListsAreAbridged(t *testing.T) {
	const twelve = "a, b, c, d, e, f, g, h, i, j, k, l"
	equal(t, "12 items", abridged(strings.Split(twelve, ", ")), twelve)
	equal(t, "13 items", abridged(strings.Split(twelve+", m", ", ")), twelve+" and 1 more")
}

func TestDifferencesFromTheActiveEnvironment(t *testing.T) {
	const download = "version = '1', origin = {url = 'https://ana:pw@h.example/a.zip'}"
	f := newFixture(t, empty("../lib/a ../fork/a"))
	for _, c := range []struct{ installed, locked, want string }{
		{"version = '1.0'", "version = '1'", ""},
		{"version = '1'", "version = '10'", "than venv has: a 10 (here: 1)\n"},
		{"version = ''", "version = '2'", ""},
		{"version = '1'", "directory = {path = '$TOP/shop'}", ""},
		{"version = '1'", "directory = {path = '$TOP/lib'}", "a from lib (here: 1)"},
		{"origin = {url = 'file://$TOP', subdirectory = 'lib'}", "directory = {path = '$TOP/lib'}", ""},
		{"origin = {url = 'file://$TOP/fork'}", "directory = {path = '$TOP/lib'}", "a from lib (here: fork)"},
		{"version = '1', origin = {vcs = {commit = 'c1'}}", "vcs = {commit-id = 'c2'}", "a c2 (here: c1)"},
		{download, "version = '1'", "a from an index (here: " + redact.URL("https://ana:pw@h.example/a.zip")},
		{download, "version = '1', archive = {url = 'https://h.example/a.zip'}", ""},
	} {
		f.activate("{name = 'a', " + c.installed + "}")
		locked := f.packages("{name = 'a', " + c.locked + "}")
		f.reportDifferences(locked)
		f.wantMessages(c.want)
		f.laptop.Active = false
		f.reportDifferences(locked)
		f.wantMessages()
	}
}

func TestUndeclaredPackagesAreReportedNewestFirst(t *testing.T) {
	f := newFixture(t, empty("old new"),
		tree{pyprojectFile: needsOne + "[dependency-groups]\ndev = ['Faker>1', 'old', {include-group = 'lint'}]"})
	must(t, os.Chtimes(f.at("old"), time.Time{}, time.Now().Add(-time.Hour)))
	f.activate(`{name = 'old', info = '$TOP/shop/old', requires = ['In_Direct>=1', 'optional; extra == "x"']},
		{name = 'optional'}, {name = 'new', info = '$TOP/shop/new'}, {name = 'in-direct'}, {name = 'one'},
		{name = 'pyspark'}, {name = 'pytest-cov'}, {name = 'shop', origin = {url = 'file://$TOP/shop'}}`)
	f.reportDifferences(withVersions("one==1"))
	f.wantMessages("cluster: new, old, optional, faker. If")
	f.laptop.Active = false
	f.reportDifferences(withVersions("one==1"))
	f.wantMessages("cluster: old, faker. If your code imports one of these, add it to the dependencies in pyproject")
}

func TestFirstDependencyBelongsIntoAnExistingPyproject(t *testing.T) {
	for want, files := range map[string]tree{pyprojectFile: {pyprojectFile: header}, requirementsFile: {"a.py": ""}} {
		f := newFixture(t, files)
		f.activate(`{name = 'one'}`)
		f.reportDifferences(nil)
		f.wantMessages("dependencies in " + want)
	}
}

// forgetSiteIndexes removes the warnings that the host's /etc/pip.conf causes.
func (f *fixture) forgetSiteIndexes() {
	f.messages = slices.DeleteFunc(f.messages, func(message string) bool {
		return strings.Contains(message, "pip's configuration") && !strings.Contains(message, ".example,")
	})
}

func TestUnusedIndexesOfPipAreReported(t *testing.T) {
	t.Setenv("PIP_INDEX_URL", "https://ana:pw@first.example/simple")
	f := newFixture(t, tree{"../venv/pip.conf": "[global]\nproxy = https://proxy.example\nextra-index-url =\n" +
		"  https://first.example\n  https://h.example\n  https://second.example\n"})
	resolved := f.packages("{name = 'a', " + sdist + "}")
	f.activate("{name = 'a', installer = 'uv'}, {name = 'b', installer = 'pip'}")
	must(t, f.checkPipIndexes(t.Context(), resolved))
	f.wantMessages()
	f.activate("{name = 'a', installer = 'pip'}")
	must(t, f.checkPipIndexes(t.Context(), resolved))
	f.forgetSiteIndexes()
	f.wantMessages("index at first.example,", "index at second.example,")
}

func TestPublicPackageNeverReplacesOneFromAnIndexOfPip(t *testing.T) {
	serve := func(dir string) string {
		server := httptest.NewServer(http.FileServer(http.Dir(dir)))
		t.Cleanup(server.Close)
		return server.URL
	}
	mirror := serve(useIndex(t).dir)
	private := testIndex{t: t, dir: t.TempDir()}
	private.publish("one", "1", "Summary: private")
	const unreachable = "127.0.0.1:1"
	t.Setenv("UV_HTTP_RETRIES", "0")
	t.Setenv("UV_OFFLINE", "0")
	t.Setenv("PIP_CONFIG_FILE", os.DevNull)
	check := func(installer string, indexes ...string) (*fixture, error) {
		t.Setenv("PIP_EXTRA_INDEX_URL", strings.Join(indexes, " "))
		f := newFixture(t, tree{requirementsFile: "one"})
		f.activate("{name = 'one', version = '1', installer = '" + installer + "'}")
		_, _, err := f.ownPackages(t.Context())
		return f, err
	}

	_, err := check("pip", mirror, serve(private.dir))
	wantError(t, err, "has another one than the cluster would get")
	_, err = check("uv", serve(private.dir))
	must(t, err)
	f, err := check("pip", mirror, "http://ana:pw@"+unreachable+"/simple")
	must(t, err)
	f.wantMessages("index at " + unreachable + ",")
}

func TestModulesThatHideOthersAreReported(t *testing.T) {
	f := newFixture(t, empty("etl.py code.py src/code src/code.py src/a/code.py src/my_dep/__init__.py src/lib.py"))
	f.laptop.StandardModules = []string{"code"}
	locked := f.packages("{name = 'my-dep'}, {name = 'lib', directory = {path = '$TOP/shop'}}")
	must(t, f.checkHiddenModules([]string{".", "src"}, locked, f.list()))
	f.wantMessages("rename them: shop/src/code.py, shop/src/my_dep/__init__.py\n")
	f.write(tree{"src/lib.py": "import os, my_dep"})
	must(t, f.checkHiddenModules([]string{"."}, locked, f.list()))
	f.wantMessages()
	wantError(t, f.checkHiddenModules([]string{".", "src"}, locked, f.list()), "import my_dep would get")
}

func TestImportRootsThatTheClusterLacksAreReported(t *testing.T) {
	f := newFixture(t, empty("src/a shared/a a.zip spark/pyspark/a client/firesteel/a ../lib/src/a ../copied/a"))
	t.Chdir(f.root)
	t.Setenv("PYTHONPATH", "src::shared:missing:a.zip:spark:client")
	f.activate("{editable = true, origin = {url = 'file://$TOP/lib'}}, {origin = {url = 'file://$TOP/copied'}}")
	f.laptop.AddedPath = []string{f.at("../lib/src"), f.at("../copied")}
	f.reportOtherRoots([]string{"src"})
	f.wantMessages("does not import from shop/shared, copied. If")
	f.laptop.Active = false
	f.reportOtherRoots([]string{"src", "shared"})
	f.wantMessages()
}

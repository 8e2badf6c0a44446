package project

import (
	"crypto/sha256"
	"fmt"
	"net/url"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
)

// received returns what a worker reads from the properties for some locked packages.
func (f *fixture) received(tables string) (text string, sources driverspec.Sources, secrets map[string]string) {
	f.t.Helper()
	properties, err := f.requirements(f.packages(tables))
	must(f.t, err)
	equal(f.t, appconf.PythonResolvedKey, properties[appconf.PythonResolvedKey], "true")
	secrets = driverspec.RequirementsValues(properties)
	sources, err = driverspec.DecodeSources(secrets[driverspec.SourcesValue])
	must(f.t, err)
	equal(f.t, "Python of the sources", sources.Python, f.Version)
	delete(secrets, driverspec.SourcesValue)
	return properties[appconf.PythonRequirementsKey], sources, secrets
}

func hashOf(text string) string { return fmt.Sprintf("sha256:%x", sha256.Sum256([]byte(text))) }

const (
	pureWheel   = "wheels = [{url = 'https://h.example/a-1-py3-none-any.whl#x', hashes = {sha256 = 'aa'}}]"
	nativeWheel = "wheels = [{url = 'https://h.example/a-1-cp39-abi3-linux_x86_64.whl', hashes = {sha512 = 'bb'}}]"
	sdist       = "sdist = {url = 'https://h.example/a-1.tar.gz', hashes = {md5 = '00', sha256 = 'cc'}}"
)

func TestRequirementOfEachKindOfPackage(t *testing.T) {
	f := newFixture(t, tree{"../shared.zip": "content", "wheels/a.zip": "", requirementsFile: "-f wheels"})
	for _, c := range []struct{ fields, want string }{
		{pureWheel + "," + sdist, "a==1 --hash=sha256:aa"},
		{nativeWheel + "," + sdist, "a==1 --hash=sha512:bb --hash=sha256:cc"},
		{sdist + `, marker = "os_name == 'x'"`, "a==1 ; os_name == 'x' --hash=sha256:cc"},
		{"sdist = {path = '$TOP/shared.zip'}", "a==1 --hash=" + hashOf("content")},
		{"sdist = {path = '$TOP', url = 'unreadable'}", "a==1 --hash=" + hashOf("unreadable")},
		{"vcs = {type = 'git', url = 'https://h.example/a', requested-revision = 'main', commit-id = 'c0'}",
			"a @ git+https://h.example/a@c0"},
		{"vcs = {type = 'git', url = 'file:///a', commit-id = 'c0', subdirectory = 'py'}",
			"a @ git+file://localhost/a@c0#subdirectory=py"},
		{"archive = {url = 'https://h.example/a.zip#egg=a', subdirectory = 'py', hashes = {sha384 = 'dd'}}",
			"a @ https://h.example/a.zip#subdirectory=py --hash=sha384:dd"},
		{`archive = {url = 'https://ana:pw@h.example/a.zip'}, marker = "os_name == 'x'"`,
			"a @ https://h.example/a.zip ; os_name == 'x'"},
		{"archive = {path = '$TOP/shared.zip'}", ""},
		{"sdist = {path = '$TOP/shop/wheels/a.zip'}", ""},
		{"directory = {path = '$TOP/lib'}", ""},
	} {
		text, _, _ := f.received("{name = 'a', version = '1', " + c.fields + "}")
		equal(t, "requirement for "+c.fields, text, c.want)
	}
}

func TestInstallerOptionsReachTheWorkers(t *testing.T) {
	const options = "-i https://h.example\n-f https://h.example/links\n--trusted-host h.example\n--no-binary a\n"
	f := newFixture(t, tree{requirementsFile: options + "-f /mnt/wheels\n-c pins.txt\na>0"})
	text, _, _ := f.received("{name = 'a', version = '1', " + pureWheel + "," + sdist + "}")
	equal(t, "requirements", text, options+"a==1 --hash=sha256:aa --hash=sha256:cc")
}

func TestLocationsOfFiles(t *testing.T) {
	_, sources, _ := newFixture(t).received(`{name = 'a', version = '1', wheels = [
		{url = 'https://files.pythonhosted.org/public.whl', hashes = {sha256 = 'aa'}},
		{url = 'https://files.pythonhosted.org/unhashed.whl'},
		{url = 'https://ana:pw@h.example/private.whl', hashes = {sha256 = 'bb'}}]}`)
	equal(t, "files", fmt.Sprint(sources.Files), fmt.Sprint(map[string]driverspec.LockedFile{
		hashOf(pypiFiles + "unhashed.whl"): {URL: pypiFiles + "unhashed.whl", Unhashed: true},
		"sha256:bb":                        {URL: "https://h.example/private.whl"}}))
}

func TestCredentialsInURLsTravelAsSecrets(t *testing.T) {
	t.Setenv("TOKEN", "s3cret")
	for _, token := range []string{"s3cret", "${TOKEN}"} {
		f := newFixture(t, tree{requirementsFile: "a @ git+https://ana:" + token + "@h.example/a@main\n" +
			"b @ https://bob:" + token + "@h.example/b.zip"})
		text, _, secrets := f.received(`
			{name = 'a', vcs = {type = 'git', url = 'https://ana:****@h.example/a', commit-id = 'c0'}},
			{name = 'b', archive = {url = 'https://h.example/b.zip'}},
			{name = 'c', archive = {url = 'https://other.example/c.zip'}}`)
		equal(t, "token is in "+text, strings.Contains(text, "s3cret"), false)
		expanded := driverspec.ExpandReferences(text, func(name string) string { return secrets[name] })
		equal(t, "expanded requirements", expanded, "a @ git+https://ana:s3cret@h.example/a@c0\n"+
			"b @ https://bob:s3cret@h.example/b.zip\nc @ https://other.example/c.zip")
	}
}

func TestURLFromAVariableTravelsAsASecret(t *testing.T) {
	t.Setenv("SIGNED", "https://h.example/s3cret/a.zip")
	f := newFixture(t, tree{requirementsFile: "a @ ${SIGNED}"})
	text, _, secrets := f.received("{name = 'a', archive = {url = 'https://h.example/s3cret/a.zip'}}")
	equal(t, "requirements", text, "a @ https://${LOCKED_URL_1}")
	equal(t, "value", secrets["LOCKED_URL_1"], "h.example/s3cret/a.zip")
}

func TestOnlyTheLoginsOfTheProjectAreSent(t *testing.T) {
	want := map[string]string{"UV_INDEX_MY_CORP_USERNAME": "ana", "UV_INDEX_MY_CORP_PASSWORD": "1",
		"UV_INDEX_POETRY_PASSWORD": "2", "UV_INDEX_LIB_USERNAME": "3", "TOKEN": "4"}
	for _, name := range []string{"UV_INDEX_OTHER_PASSWORD", "OLD", "OF_TOX", "TOKEN"} {
		t.Setenv(name, "stays here")
	}
	f := newFixture(t, tree{pyprojectFile: `
		tool.tox.key = '${OF_TOX}'
		tool.poetry.source = [{name = 'poetry', url = 'https://poetry.example'}]
		# tool.uv.index-url = 'https://ana:${OLD}@old.example'
		tool.uv.index-url = 'https://bob:${TOKEN}@url.example'
		tool.uv.index = [{name = 'my-corp', url = 'https://corp.example'}, {name = 'a', url = 'https://open.example'}]`,
		"../lib/pyproject.toml": "tool.uv.index = [{name = 'lib', url = 'https://lib.example'}]"})
	f.Variables = want
	_, sources, secrets := f.received("{directory = {path = '$TOP/lib'}}, {directory = {path = '$TOP/shop'}}")
	equal(t, "secrets", fmt.Sprint(secrets), fmt.Sprint(want))
	equal(t, "logins", len(sources.Logins), 4)
	for host, user := range map[string]string{"corp": "ana:1", "poetry": ":2", "lib": "3:", "url": "bob:4",
		"open": ""} {
		file := &url.URL{Scheme: "https", Host: host + ".example"}
		equal(t, "login for "+host, sources.UserFor(file, secrets).String(), user)
	}
}

func TestIndexesForBuildDependencies(t *testing.T) {
	for _, c := range []struct{ settings, want string }{
		{"index-url = 'https://ana:pw@a'", "[{--index-url https://a}]"},
		{"index-url = 'https://pypi.org/simple'", "[]"},
		{"extra-index-url = ['https://a']", "[{--extra-index-url https://a}]"},
		{"find-links = ['/mnt', 'https://a']", "[{--find-links https://a}]"},
		{"index = [{url = 'https://a', explicit = true}]", "[]"},
		{"index = [{url = 'https://a', format = 'flat'}]", "[{--find-links https://a}]"},
		{"index = [{url = 'https://a', default = true}, {url = 'https://b'}]",
			"[{--extra-index-url https://b} {--index-url https://a}]"},
	} {
		_, sources, _ := newFixture(t, tree{"uv.toml": c.settings}).received("")
		equal(t, "indexes for "+c.settings, fmt.Sprint(sources.BuildIndexes), c.want)
	}
}

func TestRequirementsThatCannotBeSent(t *testing.T) {
	f := newFixture(t, tree{requirementsFile: "-i https://ana:${UNSET_TOKEN}@h.example"})
	_, err := f.requirements(nil)
	wantError(t, err, "variable UNSET_TOKEN is not set")
	var long strings.Builder
	for i := range 3000 {
		long.WriteString(hashOf(fmt.Sprint(i)))
	}
	_, err = f.requirements(packages{{Name: "a", Version: "1", Sdist: &lockedFile{URL: long.String()}}})
	wantError(t, err, "locked files exceed")
}

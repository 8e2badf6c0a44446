package project

import (
	"crypto/sha256"
	"fmt"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// sources has lib 1 in a directory, a repository, a wheel and at a URL. The default index has another lib 1.
type sources struct {
	*fixture
	public testIndex
	// replacer expands $URL, $OLD and $NEW. The last two are the commits of ../repo.
	replacer *strings.Replacer
}

const (
	needsLib  = header + "dependencies = ['lib']\n"
	lockedLib = "[[package]]\nname = 'lib'\nversion = '1'\n"
	libWheel  = "lib-1-py3-none-any.whl"
)

func newSources(t *testing.T) sources {
	s := sources{public: useIndex(t), fixture: newFixture(t, tree{"../" + libWheel: wheel(t, "lib", "1", empty("a"))})}
	s.public.publish("lib", "1")
	for _, dir := range []string{"../lib", "../fork", "../repo", "../repo/sub"} {
		s.write(tree{dir + "/" + pyprojectFile: libraryHeader + uvBackend, dir + "/src/lib/__init__.py": ""})
	}
	s.commit("../repo")
	s.run("git", "-C", "../repo", "branch", "-M", "main")
	old := s.run("git", "-C", "../repo", "rev-parse", "HEAD")
	s.write(empty("../repo/later"))
	s.commit("../repo")
	server := httptest.NewServer(http.FileServer(http.Dir(s.top)))
	t.Cleanup(server.Close)
	t.Setenv("UV_OFFLINE", "0")
	s.replacer = strings.NewReplacer("$URL", server.URL, "$OLD", old,
		"$NEW", s.run("git", "-C", "../repo", "rev-parse", "HEAD"))
	return s
}

// use replaces the project's files.
func (s sources) use(files tree) {
	must(s.t, os.RemoveAll(s.root))
	for name, text := range files {
		s.write(tree{name: s.replacer.Replace(text)})
	}
	s.open(".")
}

// wantSource checks from where the cluster gets lib.
func (s sources) wantSource(want string, messages ...string) {
	s.t.Helper()
	own, _, err := s.ownPackages(s.t.Context())
	must(s.t, err)
	pkg := own.find("lib")
	got := pkg.origin()
	switch {
	case pkg.isFromIndex():
		got = filepath.Dir(pkg.Wheels[0].Path)
	case pkg.VCS != nil:
		got += " " + pkg.VCS.Commit
	case pkg.Directory != nil && pkg.Directory.Editable:
		got += " editable"
	}
	equal(s.t, "source", got, strings.TrimPrefix(s.expand(s.replacer.Replace(want)), "http://"))
	s.forgetSiteIndexes()
	s.wantMessages(messages...)
}

func TestDependencyComesFromItsLockedSource(t *testing.T) {
	const poetry, pdm, table = "poetry.lock", "pdm.lock", "[tool.poetry.dependencies]\nlib = "
	const onMain = header + "dependencies = ['lib @ git+file://$TOP/repo@main']"
	all := newSources(t)
	for _, c := range []struct{ file, text, pyproject, want string }{
		{file: poetry, text: "develop = true\nsource = {type = 'directory', url = '../lib'}",
			want: "$TOP/lib editable"},
		{file: poetry, text: "source = {type = 'file', url = '../" + libWheel + "'}", want: "$TOP/" + libWheel},
		{file: poetry, text: "source = {type = 'url', url = '$URL/" + libWheel + "'}", want: "$URL/" + libWheel},
		{file: poetry, want: "$TOP/repo#sub $OLD", text: "source = {type = 'git', url = 'file://$TOP/repo', " +
			"reference = 'HEAD', resolved_reference = '$OLD', subdirectory = 'sub'}"},
		{file: poetry, want: "$TOP/lib", text: "markers = \"sys_platform == 'darwin'\"\n" + lockedLib +
			"markers = {main = \"sys_platform == 'linux'\"}\nsource = {type = 'directory', url = '../lib'}"},
		{file: "README", pyproject: needsLib + table + "{path = '../lib'}", want: "$TOP/lib"},
		{file: pdm, text: "path = '../lib'", want: "$TOP/lib"},
		{file: pdm, text: "git = 'file://$TOP/repo'\nref = 'main'\nrevision = '$OLD'", pyproject: onMain,
			want: "$TOP/repo $OLD"},
		{file: pylockFile, want: "$TOP/lib", text: "packages = [{name = 'lib', directory = {path = '../lib'}}]"},
		{file: requirementsFile, text: "-e .\n-e ../lib", want: "$TOP/lib editable"},
		{file: requirementsFile, text: "Lib[x] @ $URL/" + libWheel + " ; os_name == 'posix'\nunused @ file:///missing",
			want: "$URL/" + libWheel},
		{file: requirementsFile, text: "-e git+file://$TOP/repo@$OLD#egg=lib", want: "$TOP/repo $OLD"},
		{file: requirementsFile, text: "lib @ git+file://$TOP/repo@$OLD", pyproject: onMain, want: "$TOP/repo $OLD"},
	} {
		t.Run(c.file, func(t *testing.T) {
			all.t = t
			prefix := map[string]string{poetry: lockedLib, pdm: lockedLib, pylockFile: lockHeader}[c.file]
			files := tree{pyprojectFile: needsLib, c.file: prefix + c.text}
			if c.pyproject != "" {
				files[pyprojectFile] = c.pyproject
			}
			all.use(files)
			all.wantSource(c.want)
		})
	}
}

func TestOtherSourceThanTheLockedOneIsRejected(t *testing.T) {
	const inLib = lockedLib + "source = {type = 'directory', url = '../lib'}"
	const atOld = lockedLib + "source = {type = 'git', url = 'file://$TOP/repo', reference = '$OLD', " +
		"resolved_reference = '$OLD'}"
	s := newSources(t)
	for _, c := range []struct{ requirement, lock, want string }{
		{"lib @ file://$TOP/fork", inLib, "takes lib from $TOP/lib, but the cluster would get it from $TOP/fork"},
		{"lib @ file://$TOP/fork", lockedLib, "takes lib from an index, but"},
		{"lib @ git+file://$TOP/repo@main", atOld, "source mismatch"},
		{"lib", strings.Replace(inLib, "../lib", "../missing", 1), "$TOP/missing"},
	} {
		s.use(tree{pyprojectFile: header + "dependencies = ['" + c.requirement + "']", "poetry.lock": c.lock})
		s.wantLockError(s.expand(c.want))
	}
}

func TestOnlyAnActiveEnvironmentOverridesALockedSource(t *testing.T) {
	s := newSources(t)
	files := tree{pyprojectFile: needsLib, "pdm.lock": lockedLib + "git = 'file://$TOP/repo'\nrevision = '$OLD'"}
	s.use(files)
	s.activate("{name = 'lib', version = '1', origin = {url = 'file://$TOP/fork'}}")
	s.wantSource("$TOP/fork", "gets lib from fork, as your environment has it")
	s.laptop.Active = false
	s.wantSource("$TOP/repo $OLD")
	s.activate("{name = 'lib', version = '1'}")
	s.wantSource("$TOP/repo $OLD")
}

func TestReleaseNeverReplacesACheckoutInUVLock(t *testing.T) {
	s := newSources(t)
	s.use(tree{pyprojectFile: needsLib + "[tool.uv.sources]\nlib = {path = '../lib'}"})
	s.run(s.uvPath, "lock")
	s.write(tree{pyprojectFile: needsLib})
	s.wantLockError("lib, but this host would take it from an index")
	s.write(tree{pyprojectFile: needsLib + "[tool.uv.sources]\nlib = {path = '../fork'}"})
	s.wantSource("$TOP/fork", "also gets lib from fork")
}

func TestDependencyComesFromItsLockedIndex(t *testing.T) {
	s := newSources(t)
	corp, content := testIndex{t: t, dir: s.at("../corp")}, wheel(t, "lib", "1", empty("private"))
	corp.upload("lib", "1", content)
	corp.publish("lib", "2")
	s.public.publish("app", "1", "Requires-Dist: lib")
	const fromCorp = "source = {type = 'legacy', url = 'file://$TOP/corp', reference = 'corp'}\n"
	lock := "[[package]]\nname = 'app'\nversion = '1'\ndependencies = {lib = '*', windows = {markers = " +
		"\"sys_platform == 'win32'\"}}\n" +
		lockedLib + fromCorp + fmt.Sprintf("files = [{hash = 'sha256:%x'}]\n", sha256.Sum256([]byte(content))) +
		"[[package]]\nname = 'windows'\nversion = '1'\n" + fromCorp +
		"[[package]]\nname = 'linter'\nversion = '1'\n" + fromCorp
	const supplemental = "[[tool.poetry.source]]\nname = 'corp'\nurl = 'file://$TOP/corp/'\npriority = 'supplemental'"
	for _, source := range []string{supplemental, ""} {
		s.use(tree{pyprojectFile: header + "dependencies = ['app']\n" + source, "poetry.lock": lock})
		s.wantSource("$TOP/corp")
		s.wantOwn("app==1 lib==1")
	}
	for _, option := range []string{"--index-url", "--extra-index-url"} {
		s.use(tree{pyprojectFile: needsLib, requirementsFile: option + " file://$TOP/corp\nlib==1"})
		s.wantSource("$TOP/corp")
	}
	s.use(tree{pyprojectFile: needsLib + "[[tool.pdm.source]]\nname = 'corp'\nurl = 'file://$TOP/corp'",
		"pdm.lock": "package = [{name = 'lib', version = '2'}]"})
	s.wantLockError("has lib 2, but uv finds 1, possibly in another index; lock the project again; tool.pdm.source")
}

func TestPrimarySourceNeverReplacesAReleaseFromPyPI(t *testing.T) {
	s := newSources(t)
	testIndex{t: t, dir: s.at("../corp")}.publish("lib", "2")
	const primary = "\n[[tool.poetry.source]]\nname = 'corp'\nurl = 'file://$TOP/corp'"
	s.use(tree{pyprojectFile: needsLib + primary, "poetry.lock": lockedLib})
	s.wantLockError("has lib 1, but uv finds 2, possibly in another index")
	s.use(tree{pyprojectFile: header + "dependencies = ['lib (>=2)']" + primary, "poetry.lock": lockedLib})
	s.wantSource("$TOP/corp", "lib 2 (locked: 1)")
}

func TestDirectRequirements(t *testing.T) {
	for requirement, want := range map[string]string{
		"a==1 ; os_name == 'posix'":                       "",
		"git+ssh://git@h/a":                               "",
		"a@git+ssh://git@h/a.git":                         "git+ssh://git@h/a.git",
		"a @ git+https://u:p@h/a@fix/b#subdirectory=c":    "git+https://u:p@h/a@fix/b#subdirectory=c",
		"a[x, y] @ https://h/a.zip --hash=sha256:aa":      "https://h/a.zip",
		"a @ https://h/a.zip ; os_name == 'nt' --hash=aa": "https://h/a.zip",
		"a @ file:///${PROJECT_ROOT}/../my%20lib":         "file:///my%20lib",
		"a @ ../my lib; os_name == 'nt'":                  "file:///my%20lib",
	} {
		pkg, _ := parseDirect("/shop", requirement)
		equal(t, "URL of "+requirement, pkg.directURL(), want)
	}
}

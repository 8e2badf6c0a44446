package project

import (
	"fmt"
	"os"
	"strings"
	"testing"
)

func (f *fixture) wantOwn(want string, messages ...string) {
	f.t.Helper()
	own, _, err := f.ownPackages(f.t.Context())
	must(f.t, err)
	equal(f.t, "packages", versions(own), want)
	f.forgetSiteIndexes()
	f.wantMessages(messages...)
}

func (f *fixture) wantLockError(text string) {
	f.t.Helper()
	_, err := f.lock(f.t.Context())
	wantError(f.t, err, text)
}

// lockOfOne has one 1 from another index than that of useIndex.
const lockOfOne = lockHeader + "packages = [{name = 'one', version = '1', " + pureWheel + "}]\n"

func TestUVLockThatApplies(t *testing.T) {
	for name, c := range map[string]struct {
		files tree
		want  string
	}{
		"project": {tree{pyprojectFile: needsOne, uvLockFile: "", "etl.py": "", "etl.py.lock": ""},
			"shop/uv.lock"},
		"member":          {tree{pyprojectFile: needsOne, "../uv.lock": ""}, "uv.lock"},
		"workspace":       {tree{pyprojectFile: workspace, uvLockFile: ""}, "shop/uv.lock"},
		"script":          {tree{"etl.py": inlineScript, "etl.py.lock": "", uvLockFile: ""}, "shop/etl.py.lock"},
		"unlocked script": {tree{"etl.py": inlineScript, pyprojectFile: needsOne, uvLockFile: ""}, ""},
		"unlocked":        {tree{pyprojectFile: needsOne}, ""},
		"Poetry":          {tree{pyprojectFile: poetryLibrary, uvLockFile: ""}, ""},
		"requirements":    {tree{pyprojectFile: header, requirementsFile: "", uvLockFile: ""}, ""},
	} {
		f := newFixture(t, c.files)
		equal(t, name+": lock", f.short(f.uvLock()), c.want)
	}
}

func TestScriptIgnoresTheLocksBesideIt(t *testing.T) {
	for path, script := range map[string]string{".": inlineScript, "etl.py": ""} {
		f := newFixture(t, tree{"etl.py": script, pylockFile: lockOfOne, requirementsFile: "one==1"})
		f.open(path)
		own, _, err := f.readOwnLock(t.Context())
		must(t, err)
		other, _, err := f.readOtherLock()
		must(t, err)
		equal(t, "locks of "+path, own+other, "")
	}
}

func TestStandardLockIsUsedAsItIs(t *testing.T) {
	f := newFixture(t, tree{pylockFile: lockOfOne})
	f.activate("{name = 'one', version = '2'}, {name = 'two', version = '2'}")
	own, known, err := f.ownPackages(t.Context())
	must(t, err)
	equal(t, "packages", versions(own), "one==1")
	equal(t, "known versions", versions(known), "one==1 two==2")
	f.wantMessages()
}

func TestUnusableLocks(t *testing.T) {
	for _, c := range []struct{ text, want string }{
		{"[", "invalid /"},
		{"lock-version = '2.0'", `lock-version is "2.0"`},
		{lockOfOne + "requires-python = '>=3.12'", "wrong Python version"},
		{strings.Replace(lockOfOne, "-any", "-win32", 1), "pylock.toml: one 1 has no source distribution"},
	} {
		newFixture(t, tree{pylockFile: c.text}).wantLockError(c.want)
	}
}

func TestLockFileKeepsItsVersionsAndIsNotChanged(t *testing.T) {
	for tool, warning := range map[string]string{"": "the cluster also gets two 1;",
		"[tool.uv]\nenvironments = [\"sys_platform == 'darwin'\"]": "does not cover Linux"} {
		index := useIndex(t)
		f := newFixture(t, tree{pyprojectFile: needsOne + tool})
		f.run(f.uvPath, "lock")
		before := readText(f.at(uvLockFile))
		index.publish("one", "2")
		f.write(tree{pyprojectFile: header + "dependencies = ['one', 'two']\n" + tool})
		f.wantOwn("one==1 two==1", warning)
		equal(t, "lock file", readText(f.at(uvLockFile)), before)
	}
}

func TestCurrentLockIsSentWithoutDevelopmentPackages(t *testing.T) {
	index := useIndex(t)
	t.Setenv(cacheVariable, t.TempDir())
	f := newFixture(t, tree{pyprojectFile: needsOne + "[dependency-groups]\ndev = ['two']"})
	f.run(f.uvPath, "lock")
	index.publish("one", "2")
	f.wantOwn("one==1")
	f.run(f.uvPath, "lock", "--upgrade")
	f.wantOwn("one==2")
}

func TestLockOfAScript(t *testing.T) {
	index := useIndex(t)
	f := newFixture(t, tree{"etl.py": inlineScript})
	f.run(f.uvPath, "lock", "--script", "etl.py")
	index.publish("one", "2")
	f.wantOwn("one==1")
}

func TestLockOfAnEnclosingProjectIsIgnored(t *testing.T) {
	useIndex(t)
	newFixture(t, tree{pyprojectFile: needsOne, "../uv.lock": "x"}).wantOwn("one==1")
}

func TestPublicPackageNeverReplacesALockedOne(t *testing.T) {
	useIndex(t).publish("one", "2")
	for requirements, refusal := range map[string]string{"one\ntwo": "take one from another index",
		"one>1": "take one from another index", "missing": "may be outdated"} {
		newFixture(t, tree{pylockFile: lockOfOne, requirementsFile: requirements}).wantLockError(refusal)
	}
	forMacOS := lockOfOne + `environments = ["sys_platform == 'darwin'"]`
	newFixture(t, tree{pylockFile: forMacOS, requirementsFile: "one"}).wantLockError("hash mismatch")
}

func TestOutdatedLockGetsOnlyTheNecessaryChanges(t *testing.T) {
	index := useIndex(t)
	index.publish("one", "2")
	lock := lockHeader + fmt.Sprintf("packages = [{name = 'one', version = '1', sdist = {path = %q}}]", index.dir)
	newFixture(t, tree{pylockFile: lock, requirementsFile: "one\n-e .", pyprojectFile: header}).wantOwn("one==1")
	newFixture(t, tree{pylockFile: lock, requirementsFile: "one>1"}).wantOwn("one==2", "also gets one 2;")
}

func TestComparisonOfLockedPackages(t *testing.T) {
	from := func(host, version, hash string) lockedPackage {
		return lockedPackage{Name: "a", Version: version,
			Sdist: &lockedFile{URL: "https://" + host, Hashes: map[string]string{"sha256": hash}}}
	}
	in := func(dir string) lockedPackage { return lockedPackage{Directory: &lockedDirectory{Path: dir}} }
	private := from("corp", "1", "aa")
	for name, c := range map[string]struct {
		a, b             lockedPackage
		same, otherIndex bool
	}{
		"mirror":            {a: private, b: from("mirror", "1", "aa"), same: true},
		"no hash":           {a: private, b: from("corp", "1", ""), same: true},
		"other file":        {a: private, b: from("corp", "1", "bb"), otherIndex: true},
		"upgrade":           {a: private, b: from("corp", "2", "")},
		"upgrade elsewhere": {a: private, b: from("public", "2", "bb"), otherIndex: true},
		"other name":        {a: private, b: lockedPackage{Name: "b", Version: "1"}},
		"checkout":          {a: private, b: in("/a")},
		"same directory":    {a: in("/a"), b: in("/a"), same: true},
		"other directory":   {a: in("/a"), b: in("/b")},
	} {
		for _, pair := range [][2]lockedPackage{{c.a, c.b}, {c.b, c.a}} {
			equal(t, name+": same", pair[0].isSame(pair[1]), c.same)
			equal(t, name+": from another index", isFromOtherIndex(pair[0], pair[1]), c.otherIndex)
		}
	}
}

func TestMergeKeepsAllVersionsOfTheFirstList(t *testing.T) {
	equal(t, "packages", versions(preferring(withVersions("a==1 a==2"), withVersions("a==3 b==1"))), "a==1 a==2 b==1")
}

func TestResolutionIsComparedWithTheLocksOfOtherTools(t *testing.T) {
	const lock = "package = [{name = 'My_Lib', version = '1.0', files = [{hash = 'sha256:aa'}]}, " +
		"{name = 'b', version = '2'}]"
	for file, text := range map[string]string{"poetry.lock": lock, "pdm.lock": lock,
		requirementsFile: "My_Lib[x] == 1.0 \\\n --hash=sha256:00 --hash=sha256:aa\nb==2\nc==1.*"} {
		f := newFixture(t, tree{requirementsFile: "c==1"}, tree{file: text, "Pipfile.lock": ""})
		path, pins, err := f.readOtherLock()
		must(t, err)
		equal(t, "pins of "+file, versions(pins), "b==2 my-lib==1.0")
		f.wantMessages("shop/Pipfile.lock is not used")
		otherSource := "source mismatch"
		if file == requirementsFile { // NAME==VERSION specifies no source
			otherSource = ""
		}
		for _, c := range []struct{ fields, failure, warning string }{
			{fields: "version = '1', " + pureWheel},
			{fields: "version = '1', " + sdist, failure: "hash mismatch"},
			{fields: "version = '2', " + sdist, warning: file + " has: my-lib 2 (locked: 1.0)\n"},
			{fields: "directory = {path = '/lib'}", failure: otherSource},
		} {
			resolved := f.packages("{name = 'c'}, {name = 'my-lib', " + c.fields + "}")
			wantError(t, f.compareWithLock(path, pins, resolved), c.failure)
			f.wantMessages(c.warning)
		}
	}
}

func TestCommitsInALockOfPoetry(t *testing.T) {
	for _, c := range []struct {
		source string
		want   *lockedCommit
	}{
		{"type = 'git', url = 'ssh://h/a', reference = 'v1'",
			&lockedCommit{Type: "git", URL: "ssh://h/a", Revision: "v1", Commit: "c0"}},
		{"type = 'git', url = 'ssh://h/a', reference = 'HEAD'",
			&lockedCommit{Type: "git", URL: "ssh://h/a", Commit: "c0"}},
		{"type = 'git', url = 'git@h:a'", &lockedCommit{Type: "git", URL: "ssh://git@h/a", Commit: "c0"}},
		{"type = 'legacy', url = 'https://h/simple'", nil},
	} {
		var lock toolLock
		must(t, decodeTOML("lock", "[[package]]\nsource = {resolved_reference = 'c0', "+c.source+"}", &lock))
		equal(t, "commit of "+c.source, fmt.Sprint(lock.packages()[0].VCS), fmt.Sprint(c.want))
	}
}

func TestOnlyAnActiveEnvironmentOverridesTheLockOfAnotherTool(t *testing.T) {
	index := useIndex(t)
	index.publish("one", "2")
	index.publish("one", "3")
	t.Setenv("PIP_EXTRA_INDEX_URL", "https://corp.example")
	f := newFixture(t, tree{pyprojectFile: needsOne, "pdm.lock": "package = [{name = 'one', version = '1'}]"})
	f.activate("{name = 'one', version = '2', installer = 'pip'}")
	f.wantOwn("one==2", "index at corp.example", "one 2 (locked: 1)")
	f.laptop.Active = false
	must(t, os.Unsetenv("PIP_EXTRA_INDEX_URL"))
	f.wantOwn("one==1")
}

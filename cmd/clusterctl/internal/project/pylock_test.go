package project

import (
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

func TestMarkers(t *testing.T) {
	for marker, want := range map[string]bool{
		"":                        true,
		`sys_platform == "win32"`: false,
		"platform_machine == 'aarch64' and os_name != 'nt'": true,
		"os_name != 'posix'":                                             false,
		"platform_release != ''":                                         true,
		"os_name >= 'posix'":                                             true,
		"python_version in '3.10 3.11'":                                  true,
		"python_full_version == '3.11.*'":                                true,
		"python_full_version != '3.11.*'":                                false,
		"python_full_version < '3.11.3'":                                 true,
		"python_full_version >= '3.12' or python_version < '3.9'":        false,
		"(os_name == 'nt' or python_version > '3.9') and 'a' in os_name": true,
		"os_name == 'nt' and (os_name == 'a or b' or os_name != 'c')":    false,
	} {
		if got := mayApply(marker, "3.11"); got != want {
			t.Errorf("mayApply(%q) = %t, want %t", marker, got, want)
		}
	}
}

func TestMarkersThatWorkersEvaluate(t *testing.T) {
	for marker, want := range map[string]bool{"python_full_version < '3.12' and os_name != 'nt'": false,
		`sys_platform == "linux"`: false, "os_name in 'nt'": true,
		"python_full_version < '3.11.3'": true, "os_name == 'nt' or platform_machine == 'aarch64'": true} {
		if got := dependsOnWorker(marker); got != want {
			t.Errorf("dependsOnWorker(%q) = %t, want %t", marker, got, want)
		}
	}
}

func TestRequiredPython(t *testing.T) {
	for required, want := range map[string]bool{"": true, "*": true, ">=3.11.4, <3.12": true, "^3.9": true,
		"^3.13": false, "~3.10": false, "~=3.10": true, "~=3.10.2": false, "3.11": true, "~2.7 || ^3.8": true} {
		if got := allowsPython(required, "3.11"); got != want {
			t.Errorf("allowsPython(%q) = %t, want %t", required, got, want)
		}
	}
}

func TestVersionSpecifiers(t *testing.T) {
	for want, specifiers := range map[bool]string{
		true:  "==2.3.4.0 ==2.* !=2.3 <2.10 <=2.3.4 >2.3 >=2.3.4 ~=2.3.4 ~=2.1 ~2.3.4 ~2 ^2.3.4 ^2.1 2.3 ===2.3.4",
		false: "==2.3 !=2.* <2.3.4 <=2.3 >2.3.4 >=2.10 ~=2.3.5 ~=2.2.0 ~2.3.5 ~2.2 ^2.4 ^1.0 2.4 >2,<2.3",
	} {
		for specifier := range strings.FieldsSeq(specifiers) {
			equal(t, "2.3.4 satisfies "+specifier, satisfies("2.3.4", specifier), want)
		}
	}
}

func FuzzMarkers(f *testing.F) {
	f.Add("(python_version ~= '3' and os_name == 'nt')")
	f.Fuzz(func(t *testing.T, marker string) {
		if !mayApply("os_name == 'posix' or "+marker, "3.11") {
			t.Errorf("%q makes a true alternative false", marker)
		}
	})
}

func TestWheelsForWorkers(t *testing.T) {
	for tags, want := range map[string]bool{"py2.py3-none-any": true, "py2-none-any": false,
		"cp313-cp313-manylinux_2_28_aarch64": true, "cp39-abi3-musllinux_1_2_x86_64": true,
		"cp314-abi3-linux_x86_64": false, "cp313-cp313t-linux_x86_64": false, "cp312-cp312-linux_x86_64": false,
		"cp313-cp313-macosx_11_0_x86_64": false} {
		if got := (&lockedFile{URL: "https://a.example/a-1-" + tags + ".whl?key=a/b"}).suits("3.13"); got != want {
			t.Errorf("%s suits = %t, want %t", tags, got, want)
		}
	}
}

func TestDefaultGroupsOfALock(t *testing.T) {
	dir := write(t, t.TempDir(), map[string]string{pylockFile: `lock-version = "1.0"
default-groups = ["default"]
packages = [{name = "A_b", marker = "'default' in dependency_groups and 'x' not in extras", sdist.path = "a.zip"},
  {name = "c", marker = "'dev' in dependency_groups or 'default' in extras"}]`})
	lock, err := readLock(filepath.Join(dir, pylockFile))
	must(t, err)
	if got, err := lock.Packages.forWorkers("3.11"); len(got) != 1 || got[0].Name != "a-b" {
		t.Errorf("packages = %v, %v; want only a-b", got, err)
	}
}

func TestPathsInALock(t *testing.T) {
	f := newFixture(t, empty("../out/a.zip ../out/lock/b.zip ../lib/py/a b.zip"),
		tree{"../out/lock/pylock.toml": lockHeader + `packages = [
			{directory = {path = '../../link', subdirectory = 'py'}}, {wheels = [{path = '../a.zip'},
			{path = 'b.zip'}, {url = 'file://$TOP/c.zip'}, {url = 'https://h.example/d.zip'}]}]`})
	f.link(map[string]string{"../link": "lib"})
	lock, err := readLock(f.at("../out/lock/pylock.toml"))
	must(t, err)
	equal(t, "directory", lock.Packages[0].Directory.Path, f.at("../lib/py"))
	for i, want := range []string{"file://out/a.zip out/a.zip", "file://out/lock/b.zip out/lock/b.zip",
		"file://c.zip c.zip", "https://h.example/d.zip "} {
		file := lock.Packages[1].Wheels[i]
		equal(t, "URL and path", f.short(file.URL, file.Path), want)
	}
}

func TestPackagesForWorkers(t *testing.T) {
	f := newFixture(t)
	needed, err := f.packages(`{name = 'pyspark'}, {name = 'windows', marker = "os_name == 'nt'"},
		{name = 'mac', marker = "platform_machine == 'arm64'"}, {name = 'lib', directory = {path = '/lib'}},
		{name = 'a', version = '1', marker = "os_name == 'posix'", wheels = [{url = 'https://h.example/download'}]},
		{name = 'b', version = '1', marker = "platform_machine == 'aarch64'", ` + sdist + "}").forWorkers("3.11")
	must(t, err)
	equal(t, "packages", versions(needed), "a==1 b==1 lib@lib")
	equal(t, "pins", f.short(needed.pins()...), "a==1 b==1 ; platform_machine == 'aarch64'")
	_, err = packages{{Name: "a", Marker: "platform_machine == 'x86_64'"}}.forWorkers("3.11")
	wantError(t, err, "no source distribution")
}

func TestBoundsAreThoseOfPySpark(t *testing.T) {
	python := testtool.File(t, toolsDir+"/pyspark-client-"+boundsVersion+".0/bin/python")
	declared, err := exec.Command(python, "-c",
		"import importlib.metadata as m; print(*m.requires('pyspark-client'))").Output()
	must(t, err)
	for name, bound := range sparkBounds {
		if !slices.Contains(strings.Fields(string(declared)), name+bound) {
			t.Errorf("%s%s is not among %s", name, bound, declared)
		}
	}
}

package pyenv

import (
	"testing"

	"github.com/firesteel/firesteel/internal/job/driverspec"
)

func TestRankOfFiles(t *testing.T) {
	host := platform{python: "3.11", machine: "aarch64", glibc: 28}
	for file, want := range map[string]int{
		"a-1.tar.gz":           sourceDistribution,
		"a-1-py3-none-any.whl": pureWheel,
		"a-1-cp39-abi3-manylinux2014_aarch64.whl":                nativeWheel + 17,
		"a-1-cp39-abi3-linux_aarch64.manylinux_2_28_aarch64.whl": nativeWheel + 28,
		"a-1-cp39-abi3-manylinux_2_34_aarch64.whl":               unsuitable,
		"a-1-cp39-abi3-manylinux_2_17_x86_64.whl":                unsuitable,
		"a-1-cp39-abi3-musllinux_1_2_aarch64.whl":                unsuitable,
		"a-1-cp312-cp312-manylinux2014_aarch64.whl":              unsuitable,
	} {
		if got := host.rank(file); got != want {
			t.Errorf("rank of %s = %d, want %d", file, got, want)
		}
	}
}

func TestOnlyPackagesFromPyPILoseTheirHashesWithAnotherPython(t *testing.T) {
	const public, private = "a==1 --hash=sha256:a", "b==1 --hash=sha256:b"
	sources := driverspec.Sources{Python: "3.12", Files: map[string]driverspec.LockedFile{
		"sha256:b": {URL: "https://corp.example/b-1-cp312-cp312-linux_x86_64.whl"}}}
	for _, c := range []struct{ python, line, want string }{
		{"3.12", public, public}, {"3.11", public, "a==1"}, {"3.11", private, private},
	} {
		from, got := (&runner{}).locate(c.line, sources, platform{python: c.python, machine: "x86_64"})
		if got != c.want || from.hashed != (got == c.line) {
			t.Errorf("%q with Python %s is installed as %q from %+v, want %q", c.line, c.python, got, from, c.want)
		}
	}
}

package project

import (
	"regexp"
	"strings"
	"testing"
)

// TestManualsWheelsServeEveryPlatform follows "Installing the wheel" for a uv project.
func TestManualsWheelsServeEveryPlatform(t *testing.T) {
	useIndex(t)
	_, sources, _ := strings.Cut(readText("../../../../docs/user-guide/dependencies.md"), "```ini\n")
	sources, _, _ = strings.Cut(sources, "```")
	files := tree{pyprojectFile: needsOne + sources}
	wheels := regexp.MustCompile(`\.wheels/firesteel-(.*?)-.*whl`).FindAllStringSubmatch(sources, -1)
	equal(t, "wheels in the manual", len(wheels), 2)
	for _, match := range wheels {
		files[match[0]] = wheel(t, "firesteel", match[1], nil)
	}
	f := newFixture(t, files)
	f.run(f.uvPath, "add", "--dev", "--no-sync", "two")
	lock := readText(f.at(uvLockFile))
	if strings.Contains(lock, f.top) {
		t.Errorf("the lock has the local path %s:\n%s", f.top, lock)
	}
	for _, match := range wheels {
		equal(t, "the lock has "+match[0], strings.Contains(lock, match[0]), true)
	}
	f.open(".")
	f.wantOwn("one==1")
	for _, file := range f.list().files {
		equal(t, file.name+" is a wheel that is sent", strings.HasSuffix(file.name, ".whl"), false)
	}
}

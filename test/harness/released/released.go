// Package released gives tests the source and the programs of earlier releases. commits.txt lists
// the released commits, oldest first.
//
// Sources are extracted from the git history, and programs are built, once per machine, into
// released/ in the Firesteel cache directory. Concurrent tests and processes may share it.
package released

import (
	"crypto/sha256"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

//go:embed commits.txt
var commits string

// NoHistory is the reason with which a test is skipped if the checkout lacks the commit it needs.
const NoHistory = "the checkout has no git history of the released commits"

// Commits returns the full hashes of the released commits, oldest first.
func Commits() []string { return strings.Fields(commits) }

// Latest returns the full hash of the newest released commit.
func Latest() string {
	all := Commits()
	return all[len(all)-1]
}

// Short returns the first seven digits of a commit hash. Programs built by this package report it
// as their version.
func Short(commit string) string { return commit[:min(len(commit), 7)] }

// Source returns a directory with the source tree of a commit, which may be abbreviated. The
// directory is shared and must not be modified. If the checkout lacks the commit, the test is
// skipped with [NoHistory].
func Source(t scope.T, commit string) string {
	t.Helper()
	hash, err := run(exec.Command("git", "rev-parse", "--verify", commit+"^{commit}"))
	if err != nil {
		t.Log(err)
		t.Skip(NoHistory)
	}
	cache, err := spark.CacheDir()
	if err != nil {
		t.Fatal(err)
	}
	dir := filepath.Join(cache, "released", hash, "src")
	if err := createOnce(dir, func(tmp string) error { return extract(hash, tmp) }); err != nil {
		t.Fatalf("extract commit %s: %v", commit, err)
	}
	return dir
}

// Program returns the path of the executable built from a commit's main package, such as
// "./cmd/clusterd". It skips like [Source].
func Program(t scope.T, commit, pkg string) string {
	t.Helper()
	return build(t, commit, pkg, path.Base(pkg), nil)
}

// UserProgram returns the path of the executable built from one Go file of package main, which may
// import the packages of a commit and their dependencies. It skips like [Source].
func UserProgram(t scope.T, commit, file string) string {
	t.Helper()
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	return build(t, commit, "./userprogram", "program", text)
}

// build builds pkg. If mainFile is not nil, it is the content of that package.
func build(t scope.T, commit, pkg, name string, mainFile []byte) string {
	t.Helper()
	src := Source(t, commit)
	home := filepath.Dir(src)
	key := sha256.Sum256(fmt.Append(nil, runtime.Version(), runtime.GOOS, runtime.GOARCH, pkg, mainFile))
	dir := filepath.Join(home, fmt.Sprintf("%s-%x", name, key[:8]))
	err := createOnce(dir, func(tmp string) error {
		version := "github.com/firesteel/firesteel/internal/version.release=" + Short(filepath.Base(home))
		args := []string{"build", "-trimpath", "-buildvcs=false", "-ldflags=-w -X " + version,
			"-o", filepath.Join(tmp, name)}
		if mainFile != nil {
			overlay, err := writeOverlay(tmp, filepath.Join(src, pkg, "main.go"), mainFile)
			if err != nil {
				return err
			}
			args = append(args, "-overlay", overlay)
		}
		cmd := exec.Command("go", append(args, pkg)...)
		cmd.Dir = src
		cmd.Env = append(cmd.Environ(), "GOWORK=off", "GOGC=400") // less CPU time for more memory
		_, err := run(cmd)
		return err
	})
	if err != nil {
		t.Fatalf("build %s of commit %s: %v", name, commit, err)
	}
	return filepath.Join(dir, name)
}

// writeOverlay writes into dir a file for go build -overlay that gives target the content text.
func writeOverlay(dir, target string, text []byte) (string, error) {
	file, overlay := filepath.Join(dir, "main.go"), filepath.Join(dir, "overlay.json")
	b, err := json.Marshal(map[string]any{"Replace": map[string]string{target: file}})
	return overlay, errors.Join(err, os.WriteFile(file, text, 0o644), os.WriteFile(overlay, b, 0o644))
}

func extract(hash, dir string) error {
	root, err := run(exec.Command("git", "rev-parse", "--show-toplevel"))
	if err != nil {
		return err
	}
	archive := dir + ".tar"
	defer os.Remove(archive)
	if _, err := run(exec.Command("git", "-C", root, "archive", "--output", archive, hash)); err != nil {
		return err
	}
	_, err = run(exec.Command("tar", "-xf", archive, "-C", dir))
	return err
}

// createOnce creates dir unless it exists. fill writes the content into an empty directory, which
// is renamed when it is complete. Other callers wait meanwhile.
func createOnce(dir string, fill func(tmp string) error) error {
	if err := os.MkdirAll(filepath.Dir(dir), 0o755); err != nil {
		return err
	}
	lock, err := os.OpenFile(dir+".lock", os.O_CREATE|os.O_RDWR, 0o644)
	if err != nil {
		return err
	}
	defer lock.Close()
	if err := syscall.Flock(int(lock.Fd()), syscall.LOCK_EX); err != nil {
		return fmt.Errorf("lock %s: %w", lock.Name(), err)
	}
	if _, err := os.Stat(dir); err == nil {
		return nil
	}
	tmp := dir + ".partial"
	defer os.RemoveAll(tmp)
	if err := errors.Join(os.RemoveAll(tmp), os.Mkdir(tmp, 0o755)); err != nil {
		return err
	}
	if err := fill(tmp); err != nil {
		return err
	}
	return os.Rename(tmp, dir)
}

// run returns the command's output without surrounding space. An error includes its standard error.
func run(cmd *exec.Cmd) (string, error) {
	var stderr strings.Builder
	cmd.Stderr = &stderr
	out, err := cmd.Output()
	if err != nil {
		return "", fmt.Errorf("%s: %w\n%s", cmd, err, &stderr)
	}
	return strings.TrimSpace(string(out)), nil
}

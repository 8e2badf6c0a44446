package cluster

import (
	"context"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
)

// BinaryVariable names a clusterd to use instead of one built from the source at hand.
const BinaryVariable = "FIRESTEEL_CLUSTERD"

// binDirVariable names a directory with the programs of ./cmd, which scripts/test builds once for all packages.
const binDirVariable = "FIRESTEEL_BIN_DIR"

// Build builds clusterd into dir and returns its path. The working directory must be inside the
// source tree.
func Build(ctx context.Context, dir string) (string, error) {
	if path := os.Getenv(BinaryVariable); path != "" {
		return filepath.Abs(path)
	}
	return build(ctx, dir, "clusterd")
}

// BuildControl is Build for clusterctl.
func BuildControl(ctx context.Context, dir string) (string, error) {
	return build(ctx, dir, "clusterctl")
}

// BuildNext builds a clusterd that also knows the next version of the state's format.
func BuildNext(ctx context.Context, dir string) (string, error) {
	return build(ctx, dir, "clusterd", "-tags", "nextformat")
}

// BuildPanicking builds a clusterd and a clusterctl whose state machine panics on a driver of class
// org.example.Panic.
func BuildPanicking(ctx context.Context, dir string) (server, control string, err error) {
	if server, err = build(ctx, dir, "clusterd", "-tags", "applypanic"); err == nil {
		control, err = build(ctx, dir, "clusterctl", "-tags", "applypanic")
	}
	return server, control, err
}

func build(ctx context.Context, dir, name string, flags ...string) (string, error) {
	return BuildProgram(ctx, dir, "./cmd/"+name, flags...)
}

// BuildProgram is Build for any main package of the source tree, such as ./cmd/clusterd.
func BuildProgram(ctx context.Context, dir, source string, flags ...string) (string, error) {
	name := filepath.Base(source)
	path := filepath.Join(dir, name)
	if built := os.Getenv(binDirVariable); built != "" && len(flags) == 0 && source == "./cmd/"+name {
		// If this process wrote the copy, a concurrent fork could make it "text file busy".
		out, err := exec.CommandContext(ctx, "install", "-D", filepath.Join(built, name), path).CombinedOutput()
		if err != nil {
			return "", fmt.Errorf("copy %s from %s: %w\n%s", name, binDirVariable, err, out)
		}
		return path, nil
	}
	mod, err := exec.CommandContext(ctx, "go", "env", "GOMOD").Output()
	root := filepath.Dir(strings.TrimSpace(string(mod)))
	if err != nil || root == "." || root == "/dev" {
		return "", fmt.Errorf("build %s: the working directory is outside the source tree (GOMOD is %q): %w", name,
			mod, err)
	}
	args := append([]string{"build", "-ldflags=-w", "-o", path}, flags...) // without DWARF it links faster
	build := exec.CommandContext(ctx, "go", append(args, source)...)
	build.Dir = root
	build.Env = append(build.Environ(), "GOGC=400") // less CPU time for more memory
	if out, err := build.CombinedOutput(); err != nil {
		return "", fmt.Errorf("build %s: %w\n%s", name, err, out)
	}
	return path, nil
}

package project

import (
	"context"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"unicode"

	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/lib/redact"
	"github.com/firesteel/firesteel/lib/subprocess"
)

// setuptoolsConfig is the file in the scratch directory that redirects the output of setuptools.
const setuptoolsConfig = "setuptools.cfg"

// prepareUV finds uv. If a project has dynamic metadata, uv requests that from its build backend,
// and setuptools would then write an egg-info directory into the project.
func (p *project) prepareUV(ctx context.Context) (err error) {
	if p.uvPath, err = findUV(); err != nil {
		return err
	}
	_, err = p.writeInput(setuptoolsConfig, "[egg_info]", "egg_base = "+strings.ReplaceAll(p.scratch, "%", "%%"))
	if err != nil {
		return err
	}
	return p.matchUV(ctx)
}

// writeInput writes a file into the scratch directory, and returns its path.
func (p *project) writeInput(name string, lines ...string) (string, error) {
	path := filepath.Join(p.scratch, name)
	if err := os.MkdirAll(filepath.Dir(path), 0o700); err != nil {
		return "", err
	}
	return path, os.WriteFile(path, []byte(strings.Join(lines, "\n")+"\n"), 0o600)
}

// findUV returns the uv of uv run, else the one that was installed with the wheel, else that on the PATH.
func findUV() (string, error) {
	self, _ := os.Executable() // without it, the PATH remains
	for _, name := range []string{os.Getenv("UV"), filepath.Join(filepath.Dir(self), "uv"), "uv"} {
		if path, err := exec.LookPath(name); err == nil {
			return filepath.Abs(path)
		}
	}
	return "", errors.New("uv not found: it resolves the project's dependencies; install it with pip install uv")
}

// matchUV replaces a uv that rejects the project's required-version by a temporary copy of that version.
func (p *project) matchUV(ctx context.Context) error {
	version := p.manifest.requiresUV
	if version == "" {
		return nil
	}
	_, rejection := p.uv(ctx, "cache", "dir")
	if rejection == nil {
		return nil
	}
	if unicode.IsDigit(rune(version[0])) {
		version = "==" + version
	}
	_, err := p.uv(ctx, "--directory", p.scratch, "pip", "install", "--quiet", "--target", "uv", "uv"+version)
	if err == nil {
		p.uvPath, err = exec.LookPath(filepath.Join(p.scratch, "uv", "bin", "uv"))
	}
	if err != nil {
		return fmt.Errorf("%w; installing that version has failed: %w", rejection, err)
	}
	return nil
}

// uv runs uv in the project's directory, and returns its standard output.
func (p *project) uv(ctx context.Context, args ...string) (string, error) {
	cmd, stderr := subprocess.Command(ctx, p.uvPath, args...), &subprocess.Output{Limit: 4 << 10}
	cmd.Dir, cmd.Stderr = p.root, stderr
	cmd.Env = slices.DeleteFunc(environWithoutRepository(), func(variable string) bool {
		// These conflict with our options.
		return strings.HasPrefix(variable, "UV_FROZEN=") || strings.HasPrefix(variable, "UV_LOCKED=")
	})
	cmd.Env = append(cmd.Env, "UV_PYTHON_DOWNLOADS=never", "UV_NO_WRAP=1", "NO_COLOR=1", "PYTHONDONTWRITEBYTECODE=1")
	if !slices.Contains(args, "install") { // which builds only copies
		cmd.Env = append(cmd.Env, "DIST_EXTRA_CONFIG="+filepath.Join(p.scratch, setuptoolsConfig))
	}
	if index := driverspec.IndexURL(p.manifest.requirements); index != "" {
		cmd.Env = append(cmd.Env, "UV_DEFAULT_INDEX="+driverspec.ExpandReferences(index, p.getenv))
	}
	for name, value := range p.Variables {
		// Other variables, such as PATH, describe the workers.
		if strings.HasPrefix(name, "UV_INDEX_") || slices.Contains(p.manifest.references(), name) {
			cmd.Env = append(cmd.Env, name+"="+value)
		}
	}
	out, err := subprocess.Stdout(cmd, 16<<20)
	if err != nil {
		return "", fmt.Errorf("uv: %w: %s", err, redact.URLs(strings.TrimSpace(stderr.String())))
	}
	return strings.ReplaceAll(out, "\r\n", "\n"), nil
}

// withPython adds the local interpreter to a command of uv.
func (p *project) withPython(args ...string) []string {
	if p.Python == "" {
		return args
	}
	return append(args, "--python", p.Python)
}

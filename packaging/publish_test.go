package packaging

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// publishable makes a tagged repository with the release 1.2.3-rc.1. Its gh prints the request
// instead of sending it to GitHub.
const publishable = `mkdir -p bin scripts internal/version dist/release-1.2.3-rc.1
cp "$1/scripts/publish" "$1/scripts/version" scripts/
echo 1.2.3-rc.1 >internal/version/VERSION
printf '%s\n' '# Changelog' '## 1.2.3-rc.1 (state format 6)' '### Added' \
  '- [a](docs/a.md#b), [c](https://example.com/c)' '## 1.2.2' 'old' >CHANGELOG.md
printf '%s\n' '#!/bin/sh' 'if [ $1 = repo ]; then echo https://example.com/r; else echo gh "$@"; cat; fi' >bin/gh
chmod +x bin/gh
(cd dist/release-* && echo a >a.deb && sha256sum a.deb >SHA256SUMS)
export PATH=$PWD/bin:$PATH GIT_CONFIG_GLOBAL=/dev/null
commit() { git -c user.name=test -c user.email=test@example.com commit -q --allow-empty -m test; }
git init -q && commit && git tag v1.2.3-rc.1
`

func TestPublish(t *testing.T) {
	testtool.Path(t, "git")
	t.Parallel()
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	run := func(script string) (string, error) {
		cmd := exec.CommandContext(t.Context(), "bash", "-ec", publishable+script, "bash", source)
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		return string(out), err
	}
	const publish, check = "\nscripts/publish v1.2.3-rc.1", "\nscripts/publish --check v1.2.3-rc.1"
	const want = "gh release create v1.2.3-rc.1 --verify-tag --title Firesteel 1.2.3-rc.1 --notes-file - " +
		"--prerelease dist/release-1.2.3-rc.1/a.deb dist/release-1.2.3-rc.1/SHA256SUMS\n### Added\n" +
		"- [a](https://example.com/r/blob/v1.2.3-rc.1/docs/a.md#b), [c](https://example.com/c)\n"
	if out, err := run(check + publish); err != nil || out != want {
		t.Errorf("%v; got:\n%s\nwant:\n%s", err, out, want)
	}
	for _, c := range []struct{ script, want string }{
		{"scripts/publish --check v1.2.3", "version mismatch"},
		{"commit" + check, "not found at this commit"},
		{"sed -i 's/format 6/&, not yet released/' CHANGELOG.md" + check, "changelog not ready"},
		{"sed -i 's/rc.1/rc.10/' CHANGELOG.md" + check, "changelog not ready"},
		{"rm -r dist" + publish, "SHA256SUMS not found"},
		{"echo b >dist/release-1.2.3-rc.1/a.deb" + publish, "checksum mismatch"},
	} {
		out, err := run(c.script)
		if err == nil || !strings.Contains(out, c.want) || strings.Contains(out, "gh release") {
			t.Errorf("%s: want the error %q, got %v:\n%s", c.script, c.want, err, out)
		}
	}
}

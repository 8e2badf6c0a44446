package packaging

import (
	"archive/zip"
	"bytes"
	"os"
	"os/exec"
	"path/filepath"
	"runtime"
	"strings"
	"testing"
)

// oldGoHost makes a checkout that needs a Go which no host has, on a host whose go command reports
// the version $HOST_GO and never switches toolchains. Only that command has a module proxy, in $2.
const oldGoHost = `mkdir bin scripts
cp "$1"/scripts/{setup,go-path.sh,package} scripts/
printf '%s\n' 'module example.com/m' 'go 1.999.0' 'toolchain go1.999.2' >go.mod
cat >bin/go <<END
#!/bin/sh
case "\$*" in
"env GOVERSION GOROOT") echo "go\$HOST_GO" && echo "$PWD" ;;
"env GOTOOLCHAIN") ;;
*) GOPROXY="file://$2\${MORE_PROXIES:-}" exec "$(command -v go)" "\$@" ;;
esac
END
chmod +x bin/go
unset GOTOOLCHAIN
export PATH=$PWD/bin:$PATH FIRESTEEL_CACHE=$PWD/cache GOPROXY=off GOSUMDB=off HOST_GO=1.19.8
source scripts/go-path.sh
`

// addToolchain adds a toolchain module to the directory of a module proxy. Its go prints its version
// and its root.
func addToolchain(t *testing.T, proxy, goVersion string) {
	t.Helper()
	check := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	version := "v0.0.1-go" + goVersion + "." + runtime.GOOS + "-" + runtime.GOARCH
	var archive bytes.Buffer
	w := zip.NewWriter(&archive)
	for name, text := range map[string]string{"pkg/tool/compile": "", "src/_go.mod": "module std\n",
		"bin/go": "#!/bin/sh\necho go" + goVersion + "\necho \"${0%/bin/go}\"\n"} {
		f, err := w.Create("golang.org/toolchain@" + version + "/" + name)
		check(err)
		_, err = f.Write([]byte(text))
		check(err)
	}
	check(w.Close())
	dir := filepath.Join(proxy, "golang.org", "toolchain", "@v")
	check(os.MkdirAll(dir, 0o755))
	for suffix, text := range map[string]string{".zip": archive.String(), ".mod": "module golang.org/toolchain\n",
		".info": `{"Version":"` + version + `"}`} {
		check(os.WriteFile(filepath.Join(dir, version+suffix), []byte(text), 0o644))
	}
}

func TestScriptsFindGo(t *testing.T) {
	t.Parallel()
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	proxy := t.TempDir()
	addToolchain(t, proxy, "1.999.2")
	addToolchain(t, proxy, "1.999.10")
	const report = "\nneed_go; echo using $(go env GOVERSION GOROOT | sed -n 1p)."
	for name, c := range map[string]struct {
		script, want string
		fails        bool
	}{
		"fetched": {want: "using go1.999.2.",
			script: "need_go; test -x cache/go-1.999.2/pkg/tool/compile; test -f cache/go-1.999.2/src/go.mod" + report},
		"fetched once": {script: "(need_go); rm scripts/setup" + report, want: "using go1.999.2."},
		"recent host":  {script: "HOST_GO=1.999.1; rm scripts/setup" + report, want: "using go1.999.1."},
		"named":        {script: "export GOTOOLCHAIN=go1.999.10" + report, want: "using go1.999.10."},
		"high minimum": {script: "export GOTOOLCHAIN=go1.999.10+auto" + report, want: "using go1.999.10."},
		"low minimum":  {script: "export GOTOOLCHAIN=go1.999.1+auto" + report, want: "using go1.999.2."},
		"too old":      {script: "export GOTOOLCHAIN=go1.998.0; need_go", want: "selects an older one", fails: true},
		"forbidden":    {script: "export GOTOOLCHAIN=local; need_go", want: "forbids fetching", fails: true},
		"invalid":      {script: "export GOTOOLCHAIN=newest; need_go", want: "newest is invalid", fails: true},
		"not served":   {script: "export GOTOOLCHAIN=go1.999.3; need_go", want: "cannot fetch Go 1.999.3", fails: true},
		"unverified":   {script: "export MORE_PROXIES=,off; need_go", want: "cannot verify Go 1.999.2", fails: true},
		"package":      {script: "HOST_GO=1.999.1 scripts/package", want: "outdated Go 1.999.1", fails: true},
	} {
		cmd := exec.CommandContext(t.Context(), "bash", "-euc", oldGoHost+c.script, "bash", source, proxy)
		cmd.Dir = t.TempDir()
		out, err := cmd.CombinedOutput()
		if (err != nil) != c.fails || !strings.Contains(string(out), c.want) {
			t.Errorf("%s: want %q, got %v:\n%s", name, c.want, err, out)
		}
	}
}

func TestScriptsOverrideGoSettingsOfOtherProjects(t *testing.T) {
	t.Parallel()
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	const script = `mkdir -p checkout/scripts
go work init
cp "$1"/go.{mod,sum,work,work.sum} checkout/
cp "$1"/scripts/go-path.sh checkout/scripts/
cd checkout
export GOFLAGS=-mod=vendor GO111MODULE=off GOWORK=off
source scripts/go-path.sh
find_go
go list -f '{{.Module.Replace.Version}}' github.com/hashicorp/memberlist`
	cmd := exec.CommandContext(t.Context(), "env", "-u", "GOWORK", "bash", "-euc", script, "bash", source)
	cmd.Dir = t.TempDir()
	if out, err := cmd.CombinedOutput(); err != nil || string(out) != "v0.7.0\n" {
		t.Errorf("%v:\n%s", err, out)
	}
}

//go:build goinstall

package packaging

import (
	"bufio"
	"errors"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// installScript installs the checkout's last commit as another host would, and builds a module that imports it. Git
// reads the module from a local URL. Its module cache is temporary, and is filled from the usual one.
const installScript = `module=github.com/firesteel/firesteel
commit=$(git -C "$1" rev-parse HEAD)
git init --quiet --bare --initial-branch=main origin
git -C origin fetch --quiet --update-shallow "$1" HEAD:main
export GIT_CONFIG_COUNT=1 GIT_CONFIG_KEY_0="url.file://$PWD/origin.insteadOf" GIT_CONFIG_VALUE_0="https://$module"
export GIT_ALLOW_PROTOCOL=file GOPRIVATE=github.com/firesteel GOBIN=$PWD GOFLAGS="-modcacherw -trimpath"
export GOPROXY="file://$(go env GOMODCACHE)/cache/download,$(go env GOPROXY)" GOMODCACHE=$PWD/modules
go install "$module/cmd/clusterd@$commit" "$module/cmd/clusterctl@$commit"
./clusterctl --version

mkdir importer
cd importer
go mod init example.com/importer
printf 'package importer\nimport (_ "%s/raftnode"; _ "%s/membership")\n' $module $module >importer.go
go get "$module@$commit"
go mod tidy
go build .`

func TestGoInstall(t *testing.T) {
	source, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	install := exec.CommandContext(t.Context(), "bash", "-euc", installScript, "bash", source)
	install.Dir = t.TempDir()
	if out, err := install.CombinedOutput(); err != nil {
		t.Fatalf("%v:\n%s", err, out)
	}

	master := exec.CommandContext(t.Context(), filepath.Join(install.Dir, "clusterd"), strings.Fields("master --id m1 "+
		"--data-dir data --host 127.0.0.1 --bootstrap-expect 1 --port 0 --rest-port 0 --webui-port 0 --rpc-port 0 "+
		"--gossip-port 0")...)
	master.Dir, master.Env = install.Dir, []string{"HOME=" + install.Dir}
	stderr, err := master.StderrPipe()
	if err = errors.Join(err, master.Start()); err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = master.Wait() }) // the end of the context has killed it
	log := ""
	for lines := bufio.NewScanner(stderr); !strings.Contains(log, "master ready") && lines.Scan(); {
		log += lines.Text() + "\n"
	}
	if !strings.Contains(log, "master ready") || !strings.Contains(log, "without the security fixes") {
		t.Errorf("want a ready master that reports its old memberlist:\n%s", log)
	}
}

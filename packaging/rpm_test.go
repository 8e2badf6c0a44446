//go:build realspark

package packaging

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// rpmRoot fills the directory $1 with the programs that the package requires for its scripts, since
// rpm runs them in a chroot. Its systemctl only records the arguments.
const rpmRoot = `cd "$1"
mkdir -p usr/bin etc run/systemd/system var/tmp
ln -s usr/bin bin
for name in sh awk systemd-sysusers cat chmod chown install; do
  program=$(command -v $name)
  cp "$program" usr/bin/
  ldd "$program" | grep -o '/[^ ]*' | xargs cp --parents -t .
done
printf '%s\n' '#!/bin/sh' 'echo "$*" >>/systemctl.log' >usr/bin/systemctl
chmod +x usr/bin/systemctl`

// build runs scripts/package, and returns the files, which last as long as the test.
func (r root) build(args ...string) (files []string) {
	r.Helper()
	if testing.Short() {
		args = append([]string{"--quick"}, args...)
	}
	for line := range strings.Lines(r.command("../scripts/package", args...)) {
		if strings.HasPrefix(line, "dist/") {
			file := filepath.Join("..", strings.TrimSpace(line))
			r.Cleanup(func() { os.Remove(file) })
			files = append(files, file)
		}
	}
	return files
}

// rpm runs a transaction in the root, and checks the calls of systemctl by its scripts.
func (r root) rpm(wantSystemctl string, args ...string) string {
	r.Helper()
	r.write("systemctl.log", "")
	// The root has no other packages, so dependencies cannot be resolved.
	out := r.command("unshare", append([]string{"--mount", "rpm", "--root", r.dir, "--dbpath", "/var/lib/rpm",
		"--nodeps", "--noplugins"}, args...)...)
	if strings.Contains(out, "scriptlet failed") { // only a warning after the files have changed
		r.Fatalf("rpm %s:\n%s", args, out)
	}
	if got := r.read("systemctl.log"); got != wantSystemctl {
		r.Errorf("rpm %s: systemctl got %q, want %q", args, got, wantSystemctl)
	}
	return out
}

// TestRPMAndArchive installs the RPM package of a source build, upgrades it to a release candidate,
// rolls that back, and removes it. It also unpacks the candidate's archive.
func TestRPMAndArchive(t *testing.T) {
	for _, tool := range []string{"rpm", "mandoc", "zsh", "systemd-sysusers", "unshare"} {
		testtool.Path(t, tool)
	}
	if os.Getuid() != 0 {
		t.Skip("rpm needs root")
	}
	r := root{t, t.TempDir()}
	r.command("sh", "-ec", rpmRoot, "sh", r.dir)
	candidate := treeCore(r) + "-rc.1"
	old, next := r.build("--format", "rpm"), r.build("--format", "rpm,archive", candidate)

	r.rpm("daemon-reload\n", "--install", old[0])
	r.checkVersion("usr/bin", strings.TrimSpace(r.command("../scripts/version", "--source")))
	r.checkDataDirectory()
	const conf, connect = "etc/firesteel/master.conf", "etc/firesteel/connect.conf"
	const initial = "etc/firesteel/initial-defaults.conf"
	r.checkInitialDefaults(initial)
	r.checkManPages("usr/share/man/man1/clusterctl.1.gz", "usr/share/man/man8/clusterd.8.gz")
	r.checkCompletions("usr/bin", "usr/share/bash-completion/completions/clusterctl", "usr/share/zsh/site-functions")
	if info, err := os.Stat(r.path(conf)); err != nil || info.Mode() != 0o600 {
		t.Errorf("%s holds a token, and is not private: %v, %v", conf, info, err)
	}

	r.write(conf, "edited")
	if err := os.Remove(r.path(connect)); err != nil {
		t.Fatal(err)
	}
	const upgrade = "daemon-reload\nis-active --quiet firesteel-master firesteel-worker\n"
	out := r.rpm(upgrade, "--upgrade", next[0])
	r.checkVersion("usr/bin", candidate)
	if r.read(conf) != "edited" || r.exists(connect) || !r.exists(initial) {
		t.Error("an upgrade has changed the configuration")
	}
	if !strings.Contains(out, "systemctl restart firesteel-master") {
		t.Errorf("an upgrade does not print the next steps:\n%s", out)
	}

	r.rpm(upgrade, "--upgrade", "--oldpackage", old[0])

	r.rpm("disable --now firesteel-worker firesteel-master\ndaemon-reload\n", "--erase", "firesteel")
	for name, want := range map[string]bool{"usr/bin/clusterd": false, "usr/lib/firesteel": false,
		"usr/share/doc/firesteel": false, "usr/share/licenses/firesteel": false, conf + ".rpmsave": true, initial: true,
		"var/lib/firesteel/master": true} {
		if r.exists(name) != want {
			t.Errorf("after the removal, %s exists: %t", name, !want)
		}
	}

	r.command("tar", "-x", "-f", next[1], "-C", r.dir)
	dir := strings.TrimSuffix(filepath.Base(next[1]), ".tar.gz")
	r.checkVersion(dir, candidate)
	r.checkManPages(dir+"/man/clusterctl.1", dir+"/man/clusterd.8")
	r.checkCompletions(dir, dir+"/completions/clusterctl.bash", dir+"/completions")
	for _, file := range []string{"LICENSE", "THIRD_PARTY_NOTICES", "completions/clusterctl.ps1"} {
		if !r.exists(dir + "/" + file) {
			t.Errorf("the archive lacks %s", file)
		}
	}
}

// treeCore returns the tree's version without a pre-release part.
func treeCore(r root) string {
	core, _, _ := strings.Cut(strings.TrimSpace(r.command("../scripts/version")), "-")
	return core
}

func (r root) checkVersion(bin, want string) {
	r.Helper()
	for _, program := range []string{"clusterd", "clusterctl"} {
		if got := r.command(r.path(bin+"/"+program), "--version"); got != program+" version "+want+"\n" {
			r.Errorf("got %q, want the version %s", got, want)
		}
	}
}

func (r root) checkManPages(clusterctl, clusterd string) {
	r.Helper()
	for page, flag := range map[string]string{clusterctl: "--upload-local", clusterd: "--data-dir"} {
		if text := r.command("mandoc", "-T", "html", "-W", "warning", r.path(page)); !strings.Contains(text, flag) {
			r.Errorf("%s lacks %s", page, flag)
		}
	}
}

// checkCompletions completes a command with the installed files, as each shell loads them.
func (r root) checkCompletions(bin, bashFile, zshDir string) {
	r.Helper()
	help := r.command(r.path(bin+"/clusterctl"), "completion", "--help")
	if !strings.Contains(help, " bash|zsh|powershell\n") {
		r.Errorf("scripts/package must include each supported shell:\n%s", help)
	}
	for shell, script := range map[string]string{
		"bash": `. "$2"; COMP_LINE='clusterctl doc' COMP_POINT=14; _clusterctl; echo "${COMPREPLY[@]}"`,
		// Without a terminal, _describe is replaced by a function that prints the candidates.
		"zsh": `fpath=($3 $fpath); autoload compinit; compinit -u -D; _describe() { print -l ${(P)2} }
			words=(clusterctl doc) CURRENT=2; $_comps[clusterctl]`,
	} {
		out := r.command(shell, "-c", `PATH=$1:$PATH; `+script, shell, r.path(bin), r.path(bashFile), r.path(zshDir))
		if !strings.Contains(out, "doctor") {
			r.Errorf("%s does not complete the command doctor: %s", shell, out)
		}
	}
}

// TestPackageVersionOrder checks that dpkg and rpm treat each version as an upgrade of the one before.
func TestPackageVersionOrder(t *testing.T) {
	t.Parallel()
	testtool.Path(t, "dpkg")
	testtool.Path(t, "rpm")
	r := root{T: t}
	core := treeCore(r)
	previous := "0~20261228.eb437bdf"
	for _, args := range [][]string{{core + "-dev.20200101000000+ffffffffffff"}, nil, {core + "-rc.1"},
		{core + "-rc.2"}, {core + "-rc.10"}, {core}, {core + "+site-1"}} {
		next := strings.TrimSpace(r.command("../scripts/version", append([]string{"--package"}, args...)...))
		r.command("dpkg", "--compare-versions", previous, "lt", next)
		order := r.command("rpm", "--eval", "%{lua:print(rpm.vercmp('"+previous+"', '"+next+"'))}")
		if order != "-1\n" {
			t.Errorf("rpm does not sort %s before %s: %s", previous, next, order)
		}
		previous = next
	}
}

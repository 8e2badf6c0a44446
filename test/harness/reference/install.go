package reference

import (
	"os"
	"path/filepath"
	"strings"

	"go.yaml.in/yaml/v3"
)

const confDir = "/etc/firesteel"

// install does on a host what dpkg does at the first installation of the package.
func (d *Deployment) install(h *Host) {
	var manifest struct {
		Scripts  struct{ Postinstall string }
		Contents []struct {
			Src, Dst string
			FileInfo struct{ Mode os.FileMode } `yaml:"file_info"`
		}
	}
	d.must(yaml.Unmarshal([]byte(d.readSource("packaging/nfpm.yaml")), &manifest))
	for _, file := range manifest.Contents {
		switch {
		case filepath.Dir(file.Dst) == "/usr/bin":
			name := filepath.Base(file.Dst)
			d.must(os.Symlink(d.program(name), h.Outside(binDir+"/"+name)))
		case strings.HasPrefix(file.Dst, "/usr/share/doc/firesteel/monitoring/"): // no host reads these
		case strings.HasPrefix(file.Src, "packaging/"):
			h.Write(file.Dst, h.relocate(d.readSource(file.Src)), file.FileInfo.Mode)
		}
	}
	postinst := d.readSource(manifest.Scripts.Postinstall)
	if !d.Isolated() { // no accounts can be created
		postinst = "systemd-sysusers() { :; }\n" + postinst
		h.makeDir(h.Path(MasterDataDir), "", "700")
	}
	d.output("env", "DPKG_ROOT="+h.root, "bash", "-c", postinst, "postinst", "configure")
	const initial = confDir + "/initial-defaults.conf"
	h.Write(initial, h.relocate(d.read(h.Outside(initial))), 0o644)
}

// AddInstalledHost boots a host on which the package is installed, and no service runs.
func (d *Deployment) AddInstalledHost(name string) *Host {
	h := d.AddHost(name)
	d.install(h)
	return h
}

// relocate adapts the paths in a file of the package to the host.
func (h *Host) relocate(text string) string {
	return strings.NewReplacer("/usr/bin/", h.Path(binDir)+"/", confDir, h.Path(confDir),
		"/var/lib/firesteel", h.Path("/var/lib/firesteel")).Replace(text)
}

// InstallProgram replaces the program of the same name on all hosts. Like a package upgrade, it
// restarts nothing.
func (d *Deployment) InstallProgram(path string) {
	d.t.Helper()
	d.Install(filepath.Base(path), path)
}

// Install is InstallProgram for a file of any name.
func (d *Deployment) Install(name, path string) {
	staged := d.program(name) + ".new" // users may start the program at any moment
	d.output("install", "-D", path, staged)
	d.must(os.Rename(staged, d.program(name)))
}

// Install replaces a program on this host alone. restore returns to the program of the other hosts.
func (h *Host) Install(name, path string) (restore func()) {
	n, own := h.network, h.Outside(binDir+"/"+name)
	n.output("install", path, own)
	return func() { n.output("ln", "-sf", n.program(name), own) }
}

func (n *Network) program(name string) string { return filepath.Join(n.run.Dir, "bin", name) }

func (d *Deployment) readSource(path string) string { return d.read(filepath.Join(d.source, path)) }

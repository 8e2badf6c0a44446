package reference

import (
	"fmt"
	"os"
	"path/filepath"
	"runtime"
	"strings"

	"github.com/firesteel/firesteel/internal/version"
	"github.com/firesteel/firesteel/test/harness/pythons"
)

// UseMirrors configures all hosts as docs/reference/python.md does for a site without internet access. It gives ana and
// bob a laptop's environment in ~/venv, with another Python version, pyspark-client and the wheel.
func (d *Deployment) UseMirrors(set pythons.Set) {
	d.t.Helper()
	if !d.Isolated() {
		d.t.Fatalf("hosts with their own /etc require root")
	}
	for _, h := range d.hosts {
		h.Write("/etc/uv/uv.toml", fmt.Sprintf(
			"python-downloads = 'never'\nno-index = true\nfind-links = [%q]\n", set.Wheels()), 0o644)
		h.Write("/etc/conda/.condarc", "channel_alias: "+set.Channels()+"\n", 0o644)
		for _, tool := range []string{"uv", "micromamba"} {
			d.must(os.Symlink(set.Tool(tool), h.Outside(binDir+"/"+tool)))
		}
	}
	wheelVersion := version.String()
	if d.config.Source != "" {
		wheelVersion = strings.TrimSpace(d.readSource("internal/version/VERSION"))
	}
	wheel := d.output("go", "-C", d.source, "run", "./packaging/internal/wheel", filepath.Dir(d.program("clusterctl")),
		wheelVersion, "linux/"+runtime.GOARCH, d.program("clusterctl"))
	for _, user := range []*User{d.Ana, d.Bob} {
		user.Output(Quote("uv", "venv", "--quiet", "--python", set.Python(pythons.Laptop), "venv") + "; " +
			Quote("uv", "pip", "install", "--quiet", "--python", "venv", wheel, "pyspark-client", "inflection"))
	}
}

// RemovePythonPackages leaves the workers' Python without any package.
func (d *Deployment) RemovePythonPackages() {
	for _, w := range d.Workers {
		const bare = "/opt/bare-python"
		d.output(d.python, "-m", "venv", "--without-pip", d.Host(w.ID).Outside(bare))
		d.Host(w.ID).setPython(bare + "/bin/python3")
	}
}

package reference

import (
	_ "embed"
	"fmt"
	"path/filepath"

	"github.com/firesteel/firesteel/test/harness/proc"
)

//go:embed pool.sh
var poolScript string

// PoolLabel selects the workers of [Deployment.AddPool].
const PoolLabel = "pool=burst"

// poolFile has spare slots: a stopped instance keeps its slot until one leader has lasted for 20 s.
const poolFile = `pools:
  - name: burst
    provider: local
    max: 4
    idleAfter: 5s
    worker: {cores: 1, memory: 1g}
    options: {dir: %q}
`

// AddPool installs a custom provider on the masters, and applies a pool for commands. Its instances are
// processes on a host of their own. The returned process starts and stops them, and has their logs.
func (d *Deployment) AddPool() *proc.Process {
	const provider = confDir + "/providers/local"
	h, requests := d.AddHost("pool"), filepath.Join(d.Shared(), "pool")
	d.install(h)
	h.makeDir(requests, MasterAccount, "777")
	h.makeDir(h.Path("/var/lib/pool"), workerAccount, "755")
	h.Write(provider, poolScript, 0o755)
	for _, m := range d.Masters {
		d.Host(m.ID).Write(provider, poolScript, 0o755)
	}
	line := h.Sudo(workerAccount, h.Path(provider), "serve", requests, h.Path("/var/lib/pool")).Args
	server, err := d.run.Start(proc.Config{Name: "pool", Path: line[0], Args: line[1:]})
	d.must(err)
	d.Admin.Write("pools.yaml", fmt.Sprintf(poolFile, requests))
	d.Admin.Output("clusterctl pools apply pools.yaml")
	return server
}

package cluster

import (
	"cmp"
	"fmt"
	"path/filepath"

	"github.com/firesteel/firesteel/test/harness/proc"
)

// MoveWorker moves a worker that does not run to another address of loopback and another port, and
// gives it the addresses of all present masters.
func (c *Cluster) MoveWorker(w *Worker, address string) error {
	if w.Running() {
		return fmt.Errorf("move worker %s: it runs", w.ID)
	}
	ports, err := proc.Ports(1)
	if err != nil {
		return err
	}
	w.web, w.name, w.bind = ports[0], address, address
	w.Member = c.newWorker(w)
	return nil
}

// WorkDir returns the directory under which a worker's executors and drivers run.
func (c *Cluster) WorkDir(w *Worker) string {
	return cmp.Or(w.workDir, filepath.Join(c.Run.Dir, "work", w.ID))
}

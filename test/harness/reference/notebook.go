package reference

import (
	"context"
	_ "embed"
	"encoding/json"
	"os"
	"path/filepath"
	"regexp"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/test/harness/proc"
)

//go:embed kernel.py
var notebookKernel string

// Notebook is a Python process on a user's laptop that runs cells.
type Notebook struct {
	*proc.Process
	cluster *ThreeHosts
	cells   *os.File
	mark    int // the first line of the last cell
}

// OpenNotebook starts a notebook of Ana's, and runs the README's Python code in it.
func (c *ThreeHosts) OpenNotebook(name string) *Notebook {
	c.t.Helper()
	return c.OpenNotebookOf(c.Ana, name)
}

// OpenNotebookOf is OpenNotebook for any user.
func (c *ThreeHosts) OpenNotebookOf(user *Account, name string) *Notebook {
	c.t.Helper()
	n := &Notebook{cluster: c}
	pipe := filepath.Join(user.Home(), name+".cells")
	user.Write(name+".py", notebookKernel)
	c.must(syscall.Mkfifo(pipe, 0o644))
	var err error
	n.cells, err = os.OpenFile(pipe, os.O_RDWR, 0)
	c.must(err)
	c.t.Cleanup(n.Close)
	n.Process = c.startAs(user, name, "exec python -u "+Quote(name+".py", name+".cells"))
	_, code, _ := strings.Cut(c.deployment.readSource("README.md"), "```python\n")
	code, _, _ = strings.Cut(code, "```")
	n.Run(code)
	n.Await(`row 2`)
	return n
}

// StartClient starts a script on Ana's laptop. name is that of its log.
func (c *ThreeHosts) StartClient(name, script string) *proc.Process {
	return c.startAs(c.Ana, name, script)
}

func (c *ThreeHosts) startAs(user *Account, name, script string) *proc.Process {
	line := user.command(InVenv + script)
	p, err := c.run.Start(proc.Config{Name: name, Path: line[0], Args: line[1:]})
	c.must(err)
	return p
}

// Close lets the process exit after its current cell.
func (n *Notebook) Close() { n.cells.Close() }

// Begin starts a cell.
func (n *Notebook) Begin(code string) {
	n.mark = n.Mark()
	n.cluster.must(json.NewEncoder(n.cells).Encode(code))
}

// Await returns the first line of the last cell that matches a regular expression.
func (n *Notebook) Await(pattern string) proc.Line {
	t := n.cluster.t
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), startTimeout)
	defer cancel()
	line, err := n.WaitNext(ctx, n.mark, regexp.MustCompile(pattern+"|^CELL .*"))
	if err != nil || !regexp.MustCompile(pattern).MatchString(line.Text) {
		t.Fatalf("the notebook has not printed %q: %v\n%s", pattern, err, n.Tail(20))
	}
	return line
}

// Finish waits for the last cell, which must succeed.
func (n *Notebook) Finish() {
	n.cluster.t.Helper()
	n.Await(`^CELL ok$`)
}

// Run runs a cell that must succeed.
func (n *Notebook) Run(code string) {
	n.cluster.t.Helper()
	n.Begin(code)
	n.Finish()
}

// Master returns the host through which the notebook is connected. The cluster must have no DNS name.
func (n *Notebook) Master() *Host {
	n.Run(`import os; spark.version; print(os.environ["SPARK_REMOTE"])`)
	ip := n.Await(`^sc://(.*):15002`).Match[1]
	for _, h := range n.cluster.hosts {
		if h.IP == ip {
			return h
		}
	}
	n.cluster.t.Fatalf("the notebook is connected to the unknown host %s", ip)
	return nil
}

package demo

import (
	"bufio"
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/spark"
)

// interactive reports whether a user can respond to a prompt.
func (d *demo) interactive() bool { return d.terminal && isTerminal(d.cfg.In) }

// binDir returns the directory of the cluster's clusterd and clusterctl.
func (d *demo) binDir() string { return filepath.Join(d.run.Dir, "bin") }

// offerToKeep reports whether the user chooses to keep the cluster running.
func (d *demo) offerToKeep(ctx context.Context) bool {
	if !d.interactive() {
		return false
	}
	fmt.Fprint(d.out, "\nLeave the cluster running? [y/N] ")
	response := make(chan string, 1)
	go func() {
		line, _ := bufio.NewReader(d.cfg.In).ReadString('\n') // the end of the input means no
		response <- strings.ToLower(strings.TrimSpace(line))
	}()
	select {
	case text := <-response:
		return text == "y" || text == "yes"
	case <-ctx.Done():
		return false
	}
}

// keep prints how to use and stop the cluster.
func (d *demo) keep(ctx context.Context) error {
	if _, err := cluster.BuildControl(ctx, d.binDir()); err != nil {
		return err
	}
	script, err := d.writeEnvironment()
	if err != nil {
		return err
	}
	master := d.cluster.Masters[0]
	gateway, err := master.Connect(ctx)
	if err != nil {
		return err
	}
	var pids []string
	for _, p := range d.cluster.Processes() {
		pids = append(pids, strconv.Itoa(p.PID()))
	}
	fmt.Fprintf(d.out, `
Web UI         %s
Spark URL      %s
Spark Connect  sc://%s
Use it         . %s
               clusterctl status; pyspark
Stop it        kill %s
Delete it      rm -r %s
`, master.Web(), d.cluster.URL(), gateway, shell.Quote(script), strings.Join(pids, " "), shell.Quote(d.run.Dir))
	return nil
}

// writeEnvironment writes a shell script that points clusterctl and Spark at the cluster, and
// returns its path.
func (d *demo) writeEnvironment() (string, error) {
	java, err := spark.JavaHome()
	if err != nil {
		return "", err
	}
	var masters []string
	for _, m := range d.cluster.Masters {
		masters = append(masters, m.RPC())
	}
	release := d.releases[len(d.releases)-1]
	script := "export PATH=" + shell.Quote(d.binDir()+":"+filepath.Join(release.Venv, "bin")) + `:"$PATH"` + "\n"
	for _, variable := range append(release.Env(), "JAVA_HOME="+java, "SPARK_LOCAL_IP=127.0.0.1",
		"MASTER="+d.cluster.URL(), "CLUSTERCTL_ADDRESS="+strings.Join(masters, ",")) {
		name, value, _ := strings.Cut(variable, "=")
		script += "export " + name + "=" + shell.Quote(value) + "\n"
	}
	path := filepath.Join(d.run.Dir, "env.sh")
	return path, os.WriteFile(path, []byte(script), 0o644)
}

package cluster

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
)

// Secrets are those of a cluster with authentication.
type Secrets struct {
	Admin string // the token of its administrator
	Spark string // spark.authenticate.secret

	master, worker string // tokens by which machines join
}

// runInit runs clusterd init for the first master, and takes the secrets from where an operator does.
func (c *Cluster) runInit(binary string) (Secrets, error) {
	dir := c.DataDir(c.Masters[0])
	args := []string{"init", "--id", c.Masters[0].ID, "--data-dir", dir}
	for _, m := range c.Masters {
		args = append(args, m.host.ip())
	}
	out, err := exec.Command(binary, args...).CombinedOutput()
	if err != nil {
		return Secrets{}, fmt.Errorf("clusterd init: %w: %s", err, out)
	}
	return readSecrets(dir, out)
}

// readSecrets returns the secrets in the data directory and the output of clusterd init.
func readSecrets(dir string, out []byte) (Secrets, error) {
	defaults, err := os.ReadFile(filepath.Join(dir, "security", "spark-defaults.conf"))
	if err != nil {
		return Secrets{}, fmt.Errorf("read the settings for users: %w", err)
	}
	_, secret, _ := strings.Cut(string(defaults), "spark.authenticate.secret")
	secret, _, _ = strings.Cut(secret, "\n")
	token := func(kind string) string { return string(regexp.MustCompile("fs-" + kind + `-[-\w]+`).Find(out)) }
	return Secrets{Admin: token("user"), Spark: strings.TrimSpace(secret), master: token("master"),
		worker: token("worker")}, nil
}

// joinArgs returns the arguments by which a machine joins with a token, if there is one. A machine that
// has a certificate ignores them.
func (c *Cluster) joinArgs(token string) []string {
	if token == "" {
		return nil
	}
	return []string{"--token", token + "@" + c.Masters[0].RPC()}
}

// pagesPrefix returns what the URLs of the masters' pages have before the host.
func (c *Cluster) pagesPrefix(cfg Config) string {
	prefix := "http://"
	if cfg.Properties["spark.ssl.standalone.enabled"] == "true" {
		prefix = "https://"
	}
	if cfg.Secure {
		prefix += "admin:" + c.Secrets.Admin + "@"
	}
	return prefix
}

// WorkerWeb is [Worker.Web], with the administrator's token as its password on a secured cluster.
func (c *Cluster) WorkerWeb(w *Worker) string {
	return strings.Replace(w.Web(), "http://", c.pagesPrefix(Config{Secure: c.Secrets.Admin != ""}), 1)
}

//go:build realspark

package containers

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// patience bounds each wait.
const patience = 4 * time.Minute

// engine runs containers of one image on a network of their own.
type engine struct {
	t       *testing.T
	image   *image
	net     *netns.Net
	run     *proc.Run
	volumes string // the directory of the named volumes
}

func newEngine(t *testing.T, img *image) *engine {
	network, err := netns.New()
	check(t, err)
	e := &engine{t: t, image: img, net: network, volumes: t.TempDir()}
	e.run, err = proc.NewRun(t.TempDir())
	check(t, err)
	t.Cleanup(func() {
		e.run.Sweep()
		check(t, e.run.WaitGone(context.Background(), nil))
		check(t, network.Close())
	})
	e.run.FailOnCrash(t)
	return e
}

// container is a root directory on a host of the network.
type container struct {
	*engine
	hostname string
	host     *netns.Host
	root     string
	env      []string
	mounts   string // shell commands
	main     *proc.Process
	// asRoot replaces the image's user. As in a container runtime, only root has the capabilities, such as CHOWN.
	asRoot       bool
	capabilities []string
}

// create makes a container with a new IP address. Volumes are NAME:PATH[:ro].
func (e *engine) create(hostname string, env, volumes []string) *container {
	host, err := e.net.Host(fmt.Sprint(hostname, len(e.net.Hosts())))
	check(e.t, err)
	c := &container{engine: e, hostname: hostname, host: host, root: filepath.Join(e.volumes, "root-"+host.Name),
		env: slices.Concat([]string{"HOME=" + e.image.workDir, "HOSTNAME=" + hostname, "FIRESTEEL_CLASS_DATA=false"},
			e.image.env, env)}
	shell(e.t, `cp -al "$1" "$2"; rm "$2/etc/hosts"`, e.image.root, c.root)
	c.resolve(c)
	for _, volume := range volumes {
		parts := append(strings.Split(volume, ":"), "rw")
		dir := filepath.Join(e.volumes, parts[0])
		shell(e.t, `[ -e "$2" ] || cp -a "$1" "$2"`, e.image.root+parts[1], dir) // a new volume starts as the image
		c.mounts += fmt.Sprintf("mount --bind -o %s '%s' \"$root%s\"\n", parts[2], dir, parts[1])
	}
	return c
}

// resolve sets the containers that this one knows by their hostnames, and localhost.
func (c *container) resolve(known ...*container) {
	hosts := "127.0.0.1 localhost\n"
	for _, k := range known {
		hosts += fmt.Sprintf("%s %s\n", k.host.IP, k.hostname)
	}
	check(c.t, os.WriteFile(filepath.Join(c.root, "etc/hosts"), []byte(hosts), 0o644))
}

// spawn starts a command in the container, with its user and capabilities.
func (c *container) spawn(command ...string) *proc.Process {
	script := `root=$1 venv=$2; echo "$3" >/proc/sys/kernel/hostname; shift 3` + "\n" + mountImage + c.image.mounts +
		c.mounts + `exec chroot "$root" "$@"`
	user, bounding := c.image.user, "--bounding-set=-all"
	if c.asRoot {
		user = "0"
	}
	for _, name := range c.capabilities {
		bounding += ",+" + strings.ToLower(name)
	}
	p, err := c.run.Start(c.host.Place(proc.Config{Name: c.hostname, Path: "unshare", Args: slices.Concat(
		[]string{"--mount", "--uts", "--pid", "--fork", "--kill-child", "sh", "-ec", script, "sh", c.root, c.image.venv,
			c.hostname, "/usr/bin/setpriv", "--reuid", user, "--regid", user, "--clear-groups",
			"--no-new-privs", bounding, "--pdeathsig=KILL", "/usr/bin/env", "-i", "-C", c.image.workDir},
		c.env, command)}))
	check(c.t, err)
	return p
}

// start runs the image's entrypoint with a command.
func (c *container) start(command string) *container {
	p := c.spawn(slices.Concat(c.image.entrypoint, strings.Fields(command))...)
	c.main = p
	c.t.Cleanup(func() {
		if c.t.Failed() {
			c.t.Logf("%s: %s\n%s", c.hostname, command, p.Tail(30))
		}
	})
	return c
}

// kill ends the container's main process and all that it has started.
func (c *container) kill() {
	check(c.t, c.main.SignalGroup(syscall.SIGKILL))
	c.wait(c.main)
}

// wait returns the output and the exit code of a process.
func (e *engine) wait(p *proc.Process) (string, int) {
	e.t.Helper()
	ctx, cancel := context.WithTimeout(e.t.Context(), patience)
	defer cancel()
	code, err := p.Wait(ctx)
	check(e.t, err)
	out, err := os.ReadFile(p.LogPath)
	check(e.t, err)
	return string(out), code
}

// awaitLine waits until a process prints a line that matches.
func (e *engine) awaitLine(p *proc.Process, pattern string) {
	e.t.Helper()
	ctx, cancel := context.WithTimeout(e.t.Context(), patience)
	defer cancel()
	_, err := p.WaitFor(ctx, regexp.MustCompile(pattern))
	check(e.t, err)
}

// exec runs a command that must succeed, and returns its output.
func (c *container) exec(command ...string) string {
	c.t.Helper()
	out, code := c.wait(c.spawn(command...))
	if code != 0 {
		c.t.Fatalf("%s: %q: exit code %d\n%s", c.hostname, command, code, out)
	}
	return out
}

// until repeats a command until it succeeds with an output that matches, as a health check does. It
// returns the groups of the match.
func (c *container) until(pattern string, command ...string) []string {
	c.t.Helper()
	ctx, cancel := context.WithTimeout(c.t.Context(), patience)
	defer cancel()
	for {
		out, code := c.wait(c.spawn(command...))
		if match := regexp.MustCompile(pattern).FindStringSubmatch(out); code == 0 && match != nil {
			return match
		}
		if !delay.For(ctx, 500*time.Millisecond) {
			c.t.Fatalf("%s: %q: exit code %d, want 0 and %s\n%s", c.hostname, command, code, pattern, out)
		}
	}
}

// write creates a file in the container's /tmp.
func (c *container) write(name, text string) {
	check(c.t, os.WriteFile(filepath.Join(c.root, "tmp", name), []byte(text), 0o644))
}

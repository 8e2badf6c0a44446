package reference

import (
	"bufio"
	"bytes"
	_ "embed"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"

	"github.com/firesteel/firesteel/lib/shell"
	"github.com/firesteel/firesteel/test/harness/netns"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/spark"
)

//go:embed boot.sh
var bootScript string

const binDir = "/usr/local/bin"

// Host is a Debian host with Java, Python and Spark.
type Host struct {
	Name, IP string
	DNSName  string // only masters have one; without root it is the IP address

	network  *Network
	link     *netns.Host                // nil without root
	root     string                     // has the host's own directories
	enter    []string                   // the command that enters its namespaces
	services map[string]*managedService // by unit
}

// AddHost boots a host.
func (n *Network) AddHost(name string) *Host {
	n.t.Helper()
	h := &Host{Name: name, network: n, root: filepath.Join(n.run.Dir, "hosts", name),
		services: map[string]*managedService{}}
	n.hosts[name] = h
	h.setPython(n.python)
	n.must(os.Symlink(filepath.Join(n.java, "bin", "java"), h.Outside(binDir+"/java")))
	if !n.Isolated() {
		h.IP = fmt.Sprint(n.loopback, len(n.hosts))
		return h
	}
	var err error
	h.link, err = n.net.Host(name)
	n.must(err)
	h.IP = h.link.IP.String()
	n.output("cp", "-a", "/etc", h.root)
	n.must(os.RemoveAll(h.Outside("/etc/firesteel")))
	h.Write("/etc/resolv.conf", "search "+domain+"\nnameserver "+n.dns[0].ip+"\nnameserver "+n.dns[1].ip+"\n", 0o644)
	h.mapOwnName("127.0.1.1")
	h.boot()
	return h
}

func (h *Host) setPython(interpreter string) {
	h.Write(binDir+"/python3", "#!/bin/sh\nexec "+shell.Quote(interpreter)+` "$@"`+"\n", 0o755)
}

func (h *Host) mapOwnName(ip string) {
	h.Write("/etc/hosts", "127.0.0.1 localhost\n"+ip+" "+h.Name+"\n", 0o644)
}

// boot creates the host's namespaces. Only descriptors of this process keep them afterwards.
func (h *Host) boot() {
	n := h.network
	args := []string{"--mount", "--uts", "sh", "-c", bootScript, "boot.sh", h.Name, n.SharedOutside(), n.Shared()}
	for _, dir := range append(slices.Clone(n.tools), n.run.Dir) {
		args = append(args, dir, dir)
	}
	for _, r := range n.releases {
		args = append(args, r.Home, h.SparkHome(r))
	}
	var stderr bytes.Buffer
	boot := exec.Command("unshare", args...)
	boot.Dir, boot.Stderr = h.root, &stderr
	hold, err := boot.StdinPipe()
	n.must(err)
	ready, err := boot.StdoutPipe()
	n.must(err)
	n.must(boot.Start())
	if !bufio.NewScanner(ready).Scan() {
		n.t.Fatalf("boot host %s: %v: %s", h.Name, boot.Wait(), &stderr)
	}
	path := func(f *os.File) string { return fmt.Sprintf("/proc/%d/fd/%d", os.Getpid(), f.Fd()) }
	keep := func(kind string) string {
		f, err := os.Open(fmt.Sprintf("/proc/%d/ns/%s", boot.Process.Pid, kind))
		n.must(err)
		n.t.Cleanup(func() { f.Close() })
		return path(f)
	}
	h.enter = []string{"nsenter", "--net=" + path(h.link.Place(proc.Config{}).Namespace), "--mount=" + keep("mnt"),
		"--uts=" + keep("uts")}
	n.must(hold.Close())
	n.must(boot.Wait())
}

// Link returns the host on [Network.Net].
func (h *Host) Link() *netns.Host { return h.link }

// AddIPv6 gives an isolated host an IPv6 address, and returns it.
func (h *Host) AddIPv6() string {
	address, err := h.network.net.AddIPv6(h.link)
	h.network.must(err)
	return address.String()
}

// Outside returns the path at which the test finds a file of the host.
func (h *Host) Outside(path string) string { return filepath.Join(h.root, path) }

// Path returns the path at which the host's processes find a file of the host.
func (h *Host) Path(path string) string {
	if h.network.Isolated() {
		return path
	}
	return h.Outside(path)
}

// SparkHome returns the directory in which a Spark release is installed.
func (h *Host) SparkHome(r spark.Release) string {
	if h.network.Isolated() {
		return "/opt/spark-" + r.Version
	}
	return r.Home
}

// Write replaces a file of the host. It does not follow a symbolic link, which would lead out of the host.
func (h *Host) Write(path, text string, mode os.FileMode) {
	h.network.t.Helper()
	h.network.write(h.Outside(path), text, mode)
}

func (h *Host) appendTo(path, text string) {
	f, err := os.OpenFile(h.Outside(path), os.O_APPEND|os.O_WRONLY, 0)
	h.network.must(err)
	defer f.Close()
	_, err = f.WriteString(text)
	h.network.must(err)
}

// command returns a command line that runs args on the host, with a minimal environment. Further
// variables may precede the program in args.
func (h *Host) command(args ...string) []string {
	env := []string{"env", "-i", "PATH=" + h.Path(binDir) + ":/usr/sbin:/usr/bin:/sbin:/bin", "LANG=C.UTF-8",
		proc.Marker + "=" + h.network.run.ID}
	if !h.network.Isolated() {
		env = append(env, "SPARK_LOCAL_IP="+h.IP)
	}
	return slices.Concat(h.enter, env, args)
}

// as returns the words that make the command after them run under an account.
func (h *Host) as(account string, setprivFlags ...string) []string {
	if !h.network.Isolated() {
		return nil
	}
	return append([]string{"env", "USER=" + account, "LOGNAME=" + account, "setpriv", "--reuid", account,
		"--regid", account, "--init-groups", "--pdeathsig", "keep"}, setprivFlags...)
}

// Sudo returns a command that runs on the host under an account, like sudo -u.
func (h *Host) Sudo(account string, args ...string) *exec.Cmd {
	line := h.command(append(h.as(account), args...)...)
	return exec.CommandContext(h.network.t.Context(), line[0], line[1:]...)
}

// makeDir creates a directory that belongs to an account. The path is as the host's processes see it.
func (h *Host) makeDir(path, account, mode string) {
	args := []string{"install", "-d", "-m", mode, path}
	if h.network.Isolated() {
		args = append(args, "-o", account, "-g", account)
	}
	h.network.output(h.command(args...)...)
}

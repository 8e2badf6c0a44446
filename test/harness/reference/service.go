package reference

import (
	"cmp"
	"context"
	"fmt"
	"io/fs"
	"net"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/coreos/go-systemd/v22/unit"

	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/proc"
)

// documentedCapabilities matches the drop-in for workers in docs/operations/security.md.
var documentedCapabilities = regexp.MustCompile(`\[Service\]\n(AmbientCapabilities=.*\n)+`)

// directives are the values of a unit's settings, by name.
type directives map[string][]string

func (u directives) get(name string) string { return strings.Join(u[name], " ") }

// readUnit returns the settings of an installed unit and a drop-in.
func (h *Host) readUnit(name, dropIn string) directives {
	n := h.network
	options, err := unit.DeserializeOptions(strings.NewReader(
		n.read(h.Outside("/usr/lib/systemd/system/"+name+".service")) + dropIn))
	n.must(err)
	u := directives{}
	for _, o := range options {
		u[o.Name] = append(u[o.Name], o.Value)
	}
	return u
}

// managedService is a unit that a host has loaded.
type managedService struct {
	*proc.Member
	unit  directives
	ready chan struct{} // receives when it notifies systemd
}

// service returns a service of the host. The first call reads its unit and drop-ins.
func (h *Host) service(unit string) *managedService {
	if service := h.services[unit]; service != nil {
		return service
	}
	files, err := filepath.Glob(h.Outside("/etc/systemd/system/" + unit + ".service.d/*.conf"))
	h.network.must(err)
	var dropIns string
	for _, file := range files {
		dropIns += h.network.read(file) + "\n"
	}
	name := h.Name
	if len(h.services) > 0 {
		name += "-" + unit
	}
	service := &managedService{unit: h.readUnit(unit, dropIns), ready: make(chan struct{}, 1)}
	service.Member, h.services[unit] = h.network.run.NewMember(h.process(name, service)), service
	return service
}

// process returns the process that systemd would start.
func (h *Host) process(name string, service *managedService) proc.Config {
	n, u := h.network, service.unit
	account, state := u.get("User"), h.Path("/var/lib/"+u.get("StateDirectory"))
	h.makeDir(state, account, cmp.Or(u.get("StateDirectoryMode"), "755"))
	nice, err := strconv.Atoi(u.get("LimitNICE"))
	n.must(err)
	// If the limit cannot be raised, a master starts with the priority that it would give itself. A worker
	// would pass that on to its executors.
	fallback := "true"
	if account == MasterAccount {
		fallback = fmt.Sprintf("renice --priority %d -p $$ >/dev/null 2>&1 || true", nice)
	}
	script := []string{"cd /", "set -a", "HOME=" + Quote(state), u.get("Environment"),
		"NOTIFY_SOCKET=" + Quote(n.listenForNotifications(name, service.ready)),
		fmt.Sprintf("prlimit --pid $$ --nice=%d 2>/dev/null || %s", 20-nice, fallback),
		"prlimit --pid $$ --nofile=" + u.get("LimitNOFILE") + " 2>/dev/null || true"}
	for _, file := range u["EnvironmentFile"] {
		script = append(script, ". "+strings.TrimPrefix(file, "-"))
	}
	if u.get("Delegate") == "yes" && n.Isolated() {
		for _, dir := range h.delegateCgroups(account) {
			script = append(script, "echo $$ >"+Quote(dir+"/cgroup.procs"))
		}
	}
	script = append(script, "exec "+Quote(h.as(account, u.privileges()...)...)+" "+u.get("ExecStart"))
	line := h.command("sh", "-ec", strings.Join(script, "\n"))
	return proc.Config{Name: name, Path: line[0], Args: line[1:], Piped: true}
}

// listenForNotifications serves sd_notify for a service, and returns the path of the socket.
func (n *Network) listenForNotifications(name string, ready chan struct{}) string {
	path := filepath.Join(n.run.Dir, name+".notify")
	socket, err := net.ListenPacket("unixgram", path)
	n.must(err)
	n.t.Cleanup(func() { socket.Close() })
	n.must(os.Chmod(path, 0o666))
	go func() {
		for message := make([]byte, 4096); ; {
			size, _, err := socket.ReadFrom(message)
			if err != nil {
				return
			}
			if strings.Contains(string(message[:size]), "READY=1") && len(ready) == 0 {
				ready <- struct{}{}
			}
		}
	}()
	return path
}

// Restart is systemctl restart: it returns when the master has notified systemd that it is ready.
func (d *Deployment) Restart(m *cluster.Master) {
	ctx, cancel := context.WithTimeout(d.t.Context(), startTimeout)
	defer cancel()
	d.must(m.Term(ctx))
	h := d.Host(m.ID)
	h.startUntilReady(ctx, h.service(masterUnit))
}

// startUntilReady starts a service, and waits for its notification.
func (h *Host) startUntilReady(ctx context.Context, m *managedService) {
	if len(m.ready) > 0 {
		<-m.ready // from an earlier process
	}
	h.network.must(m.Start())
	select {
	case <-m.ready:
		return
	case <-m.Process().Done():
	case <-ctx.Done():
	}
	h.network.t.Fatalf("%s did not report that it is ready:\n%s", h.Name, m.Process().Tail(15))
}

// privileges returns the unit's settings as flags of setpriv.
func (u directives) privileges() (flags []string) {
	if u.get("NoNewPrivileges") == "true" {
		flags = append(flags, "--no-new-privs")
	}
	if names := u.get("AmbientCapabilities"); names != "" {
		list := strings.ToLower(strings.NewReplacer("CAP_", "+", " ", ",").Replace(names))
		flags = append(flags, "--inh-caps", list, "--ambient-caps", list)
	}
	return flags
}

// delegateCgroups creates a cgroup in each hierarchy that workers use, and gives it to an account.
func (h *Host) delegateCgroups(account string) (dirs []string) {
	n := h.network
	for _, parent := range n.cgroupParents() {
		dir := filepath.Join(parent, filepath.Base(n.run.Dir)+"-"+h.Name)
		n.must(os.Mkdir(dir, 0o755))
		n.t.Cleanup(func() {
			n.run.Sweep()
			removeCgroup(dir)
		})
		n.output(h.command("chown", "-R", account, dir)...)
		dirs = append(dirs, dir)
	}
	return dirs
}

// cgroupParents returns the test's own cgroups. With cgroup v2 it returns the root, because no other
// cgroup with processes can enable controllers for its children.
func (n *Network) cgroupParents() (dirs []string) {
	const root = "/sys/fs/cgroup"
	if _, err := os.Stat(root + "/cgroup.controllers"); err == nil {
		return []string{root}
	}
	hierarchy := regexp.MustCompile(`(?m)^\d+:(cpu|cpu,cpuacct|memory|pids):(.*)$`)
	for _, m := range hierarchy.FindAllStringSubmatch(n.read("/proc/self/cgroup"), -1) {
		dirs = append(dirs, filepath.Join(root, m[1], m[2]))
	}
	return dirs
}

// removeCgroup removes a cgroup and those below it. It leaves any whose processes are still exiting.
func removeCgroup(top string) {
	var dirs []string
	_ = filepath.WalkDir(top, func(path string, e fs.DirEntry, err error) error {
		if err == nil && e.IsDir() {
			dirs = append(dirs, path)
		}
		return nil
	})
	for _, dir := range slices.Backward(dirs) {
		_ = os.Remove(dir)
	}
}

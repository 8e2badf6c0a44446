package isolation

import (
	"net"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/worker/launch"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

// OpenAccounts chooses the accounts that executors and drivers run as. On loopback, where only this
// machine's users are, a worker of root may run everything as root.
func (i *Isolation) OpenAccounts(address net.Addr) (err error) {
	if i.Accounts, err = i.NewAccounts(); err != nil {
		return err
	}
	if tcp, ok := address.(*net.TCPAddr); !ok || !tcp.IP.IsLoopback() {
		return i.Accounts.CheckRoot()
	}
	return nil
}

// NewAccounts checks the configured accounts. It changes nothing on the host.
func (i *Isolation) NewAccounts() (*account.Accounts, error) {
	settings := i.deps.Spark.Isolation.RunAs
	dirs := append([]string{i.deps.Spark.WorkDir}, i.deps.Spark.LocalDirs...)
	for _, home := range i.deps.Homes.List() {
		dirs = append(dirs, filepath.Join(home.Dir, "jars"))
	}
	if java, err := launch.FindJava(i.deps.Env); err == nil && len(i.deps.Homes.List()) > 0 {
		if java, err = filepath.EvalSymlinks(java); err == nil {
			dirs = append(dirs, filepath.Dir(java))
		}
	}
	return account.New(settings, dirs...)
}

// Log says once what keeps executors and drivers apart, and what does not.
func (i *Isolation) Log() {
	var missing []string
	isolation := i.deps.Spark.Isolation
	problem, hasUsers := i.Accounts.IsolationProblem(), i.deps.ManagedUsers
	if !isolation.RunAs.Set() {
		who := "they"
		if hasUsers && problem == nil {
			who = "managed users get accounts of their own, but all others"
		}
		missing = append(missing, who+" run as the worker's own account, and can read each other's files")
	}
	if hasUsers && problem != nil {
		missing = append(missing, "managed users get no accounts of their own: "+problem.Error())
	}
	if isolation.MemoryOverhead == (config.MemorySize{}) {
		missing = append(missing, "each can use unlimited non-heap memory")
	}
	if isolation.MemoryLimit == (config.MemorySize{}) {
		missing = append(missing, "together they can use all memory of this host")
	}
	i.deps.Log.Info("isolation of executors and drivers", "run_as", i.Accounts.String(),
		"memory_limit_mib", i.Memory.All/config.MiB, "left_out", strings.Join(missing, "; "))
}

// AcceptAccountDirs lets configured directories be in a directory that belongs to a runAs
// account, such as /scratch/spark in a world-writable /scratch.
func (i *Isolation) AcceptAccountDirs(dirs ...string) {
	for _, dir := range dirs {
		if trusted.Check(dir) == nil {
			continue
		}
		for _, owned := range trusted.Accept(dir, account.ConfiguredUIDs(i.deps.Spark.Isolation.RunAs)) {
			i.deps.Log.Warn("applications can tamper with a directory of the worker, give it to the worker's account",
				"dir", owned)
		}
	}
}

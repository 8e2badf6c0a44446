package cgroups

import (
	"cmp"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"slices"
	"strings"
	"sync"
	"sync/atomic"

	"github.com/firesteel/firesteel/lib/cgroup"
	"github.com/firesteel/firesteel/lib/procstat"
	"golang.org/x/sys/unix"
)

// ErrUnavailable is returned if this process cannot make control groups.
var ErrUnavailable = errors.New("this worker cannot limit memory")

var errNotDelegated = errors.New("the worker's cgroup is not delegated to it, as with systemd's Delegate=yes")

// DefaultProcesses as Config.Processes selects a limit in proportion to the cores of each process tree.
const DefaultProcesses = -1

// Config selects what is limited. The zero value limits nothing.
type Config struct {
	// Supervisor is the pid of an agent's supervisor, whose agents all get the same group; 0 for none.
	Supervisor int
	Cores      int // that the worker offers
	// LimitMemory permits memory limits. With it, the worker's group is used even if it is not delegated.
	LimitMemory bool
	Memory      int64   // bytes of all trees together; 0 for no limit
	Weights     bool    // trees share CPU time in proportion to their cores
	CPULimit    float64 // CPUs that a tree may use for each of its cores; 0 for no limit
	Processes   int     // processes and threads of each tree, or DefaultProcesses; 0 for no limit
	// MemoryOptional keeps LimitMemory from using a group that is not delegated.
	MemoryOptional bool
}

func (c Config) controllers() (wanted []Controller) {
	if c.LimitMemory {
		wanted = append(wanted, Memory)
	}
	if c.Weights || c.CPULimit > 0 {
		wanted = append(wanted, CPU)
	}
	if c.Processes != 0 {
		wanted = append(wanted, Processes)
	}
	return wanted
}

// Limits limits all children of a worker together. Its group exists from the first child on.
type Limits struct{ *workerGroups }

// workerGroups is the state of Limits, which must stay a comparable type.
type workerGroups struct {
	cfg            Config
	parent, group  group  // with the controllers in use
	everywhere     group  // group in all hierarchies, since an earlier agent may have used others
	backgroundName string // of a sibling of group, see Background
	problems       map[Controller]error
	totalProcesses int // 0 for no limit

	mu     sync.Mutex
	groups int             // made so far
	open   map[string]bool // children in use, by name
}

// worker numbers those of this process: clusterd dev has several.
var worker atomic.Int64

// own returns the group of this process. It is read once, because threads later enter other groups.
var own = sync.OnceValue(func() group {
	var st unix.Statfs_t
	if unix.Statfs(cgroup.UnifiedMount, &st) == nil && st.Type == unix.CGROUP2_SUPER_MAGIC {
		return ownV2()
	}
	return ownV1()
})

// Open returns the memory limits of a worker's children. A limit of 0 bytes is none. Groups of workers that
// were killed are removed, with what still runs in them.
func Open(bytes int64) (*Limits, error) { return OpenFor(0, bytes) }

// OpenFor is Open for an agent. The group belongs to the supervisor with this pid, and all of its agents get
// the same one.
func OpenFor(supervisor int, bytes int64) (*Limits, error) {
	l := OpenAvailable(Config{Supervisor: supervisor, LimitMemory: true, Memory: bytes})
	if err := l.Problem(Memory); err != nil && (bytes > 0 || len(l.group.dirs) == 0) {
		return nil, fmt.Errorf("%w: %w", ErrUnavailable, err)
	}
	return l, nil
}

// OpenAvailable returns as many of the configured limits as the host permits; see [Limits.Problem] for the
// others. Like Open, it removes the groups of workers that were killed.
func OpenAvailable(cfg Config) *Limits { return openIn(own(), cfg) }

func openIn(own group, cfg Config) *Limits {
	l := &Limits{&workerGroups{cfg: cfg, problems: map[Controller]error{}, open: map[string]bool{}}}
	process, err := procstat.Read(cmp.Or(cfg.Supervisor, os.Getpid()))
	if err != nil {
		dir{controllers: controllers}.fail(l.problems, err)
		return l
	}
	var number int64
	if cfg.Supervisor == 0 {
		number = worker.Add(1)
	}
	name := groupName(process, number)
	removeWorkers(own, exited)
	l.everywhere, l.backgroundName = own.below(name), strings.Replace(name, namePrefix, backgroundPrefix, 1)
	if cfg.Processes != 0 {
		l.totalProcesses = totalProcesses(cgroup.MaxProcesses())
	}
	var claimed group
	switch wanted := cfg.controllers(); {
	case len(wanted) == 0:
	case own.v2:
		claimed = claimV2(own, wanted, cfg.LimitMemory && !cfg.MemoryOptional, l.problems)
	default:
		claimed = claimV1(own, wanted, l.problems)
	}
	l.liftEarlierLimits()
	usable := group{v2: claimed.v2}
	for _, d := range claimed.dirs {
		l.parent = group{v2: claimed.v2, dirs: []dir{d}}
		l.group = l.parent.below(name)
		if err := l.probe(); err != nil {
			d.fail(l.problems, err)
		} else {
			usable.dirs = append(usable.dirs, d)
		}
	}
	l.parent, l.group = usable, usable.below(name)
	return l
}

// liftEarlierLimits lifts the total limits that an earlier agent has set and that are no longer configured.
func (l *Limits) liftEarlierLimits() {
	earlier := l.everywhere.existing()
	if l.cfg.Memory == 0 {
		_ = earlier.limitMemory(0) // with cgroup v2, it may not have the controller
	}
	if l.cfg.Processes == 0 {
		_ = earlier.limitProcesses(0)
	}
}

// probe makes and removes the group of a tree. It sets the total limits if an earlier agent has left trees.
func (l *Limits) probe() error {
	g, err := l.NewTree("probe", 1, 0)
	if err == nil {
		err = errors.Join(l.limitAll(), g.Close())
	}
	_ = unix.Rmdir(l.group.dirs[0].path) // it stays if it has trees
	l.groups = 0
	return err
}

// fail records why the controllers of a directory cannot be used.
func (d dir) fail(problems map[Controller]error, err error) {
	for _, c := range d.controllers {
		problems[c] = err
	}
}

// reason returns the text of an error without the path of its file.
func reason(err error) string {
	if e, ok := errors.AsType[*fs.PathError](err); ok {
		return e.Err.Error()
	}
	return err.Error()
}

// Problem returns why a configured limit is not in effect; nil if it is.
func (l *Limits) Problem(c Controller) error {
	if l == nil {
		return errors.New("the worker has no cgroups")
	}
	return l.problems[c]
}

// uses reports whether a controller is configured and available.
func (l *Limits) uses(c Controller) bool {
	return l != nil && l.group.file(c, "") != "" && slices.Contains(l.cfg.controllers(), c)
}

// ProcessesOf returns the process limit of a tree with a number of cores; 0 for none.
func (l *Limits) ProcessesOf(cores int) int {
	switch {
	case !l.uses(Processes):
		return 0
	case l.cfg.Processes == DefaultProcesses:
		return defaultProcesses(max(cores, 1), l.cfg.Cores, l.totalProcesses)
	}
	return min(l.cfg.Processes, l.totalProcesses)
}

// TotalProcesses returns the process limit of all trees together; 0 for none.
func (l *Limits) TotalProcesses() int {
	if !l.uses(Processes) {
		return 0
	}
	return l.totalProcesses
}

// CPULimitOf returns how many CPUs a tree with a number of cores may use; 0 for no limit.
func (l *Limits) CPULimitOf(cores int) float64 {
	if !l.uses(CPU) {
		return 0
	}
	return l.cfg.CPULimit * float64(max(cores, 1))
}

// Close removes the group, and kills what is left in it.
func (l *Limits) Close() error {
	if l == nil {
		return nil
	}
	// On a read-only mount, as in a container, removing a missing group fails too.
	background := l.everywhere.below("../" + l.backgroundName).existing()
	return errors.Join(l.everywhere.existing().destroy(l.cfg.Supervisor), background.destroy(l.cfg.Supervisor))
}

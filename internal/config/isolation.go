package config

import (
	"fmt"
	"math"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
)

const (
	keyIsolateUsers = "spark.firesteel.worker.isolateUsers"
)

// Isolation says how a worker keeps executors and drivers apart from each other, from itself and from
// the rest of its machine.
type Isolation struct {
	RunAs RunAs
	// MemoryOverhead is what an executor or driver may use beside its heap; zero for no limit of its
	// own. A percentage is one of the heap.
	MemoryOverhead MemorySize
	// MemoryLimit is what all executors and drivers of the worker may use together; zero for no limit.
	// A percentage is one of the machine's memory.
	MemoryLimit MemorySize
	// MemoryLimitAuto means that a worker starts without MemoryLimit if it cannot enforce it.
	MemoryLimitAuto bool
	// MemoryBurst is the maximum heap as a multiple of the request; 0 for fixed heaps.
	MemoryBurst float64
	CPU         CPULimits
	// PrivateView gives each user their own /tmp and /var/tmp, and each executor and driver its own
	// /dev/shm. It implies HideProcesses.
	PrivateView bool
	// HideProcesses hides the processes of other accounts from executors and drivers.
	HideProcesses bool
}

// RunAs says as which system account each user's executors and drivers run. Users are those of the
// cluster, who are known by their credentials. The zero value runs everything as the worker's own
// account.
type RunAs struct {
	Accounts map[string]string // by user
	Others   string            // account of all other users, or SameName; "" refuses them
	// AllowRoot allows to run programs as root.
	AllowRoot bool
	// NoIsolation treats managed users like all others. Otherwise a privileged worker runs each of them
	// as the UID UIDBase plus the user's number.
	NoIsolation bool
	UIDBase     uint32 // 0: DefaultUIDBase
}

// DefaultUIDBase is above the ranges of subordinate IDs, systemd's containers and SSSD's ID mapping.
const DefaultUIDBase = 2_100_000_000

// SameName as an account means the one with the name of the user.
const SameName = "*"

// Set reports whether accounts are chosen at all.
func (r RunAs) Set() bool { return len(r.Accounts) > 0 || r.Others != "" }

// ByUser reports whether the account depends on the user.
func (r RunAs) ByUser() bool { return len(r.Accounts) > 0 || r.Others == SameName }

// MemorySize is an amount of memory, or a share of another one.
type MemorySize struct {
	Bytes int64
	Share float64 // used if Bytes is 0
}

// Of returns the amount in bytes, where total is what a share refers to.
func (m MemorySize) Of(total int64) int64 {
	if m.Bytes > 0 {
		return m.Bytes
	}
	return int64(m.Share * float64(total))
}

func (w *Worker) isolation(r *reader, memoryGiven bool) {
	w.Isolation = Isolation{
		RunAs: r.runAs(), MemoryOverhead: r.memorySize(r.about(appconf.WorkerMemoryOverheadKey,
			"non-heap memory limit for each executor and driver, such as 1g or 20%; exceeding it causes an "+
				"OOM kill")),
		PrivateView: r.boolean(false, r.about(appconf.WorkerPrivateViewKey,
			"give each user their own /tmp and /var/tmp, and each executor and driver its own /dev/shm; "+
				"implies hideProcesses")),
		HideProcesses: r.boolean(true, r.about(appconf.WorkerHideProcessesKey,
			"hide the processes of other accounts from executors and drivers, if the worker is privileged")),
	}
	w.Isolation.MemoryLimit, w.Isolation.MemoryLimitAuto = w.memoryLimit(r)
	w.Isolation.MemoryBurst = r.memoryBurst(w.Isolation.MemoryLimit)
	w.Isolation.CPU = r.cpuLimits()
	limit := w.Isolation.MemoryLimit.Of(MachineMemory()) / MiB
	switch {
	case limit == 0 || limit >= int64(w.MemoryMiB):
	case !memoryGiven:
		w.MemoryMiB = int(limit)
	default:
		r.failSetting(appconf.WorkerMemoryLimitKey,
			fmt.Errorf("%s is %d MiB, less than the %d MiB that the worker offers (-m or "+
				"SPARK_WORKER_MEMORY): %w", appconf.WorkerMemoryLimitKey, limit, w.MemoryMiB, ErrInvalid))
	}
	if w.Isolation.RunAs.ByUser() && !w.Auth.Enabled() {
		r.failSetting(appconf.WorkerRunAsKey, fmt.Errorf("%s maps users to accounts, which requires "+
			"spark.authenticate because the user name that a driver sends is not verified. Set spark.authenticate, "+
			"or use one account for all users: %w", appconf.WorkerRunAsKey, ErrInvalid))
	}
}

// runAs reads "alice=ACCOUNT,bob=ACCOUNT,ACCOUNT": the last one is for all others.
func (r *reader) runAs() RunAs {
	out := RunAs{AllowRoot: r.boolean(false, r.about(appconf.WorkerAllowRootKey,
		"allow executors and drivers to run as root"))}
	out.NoIsolation = !r.boolean(true, r.about(keyIsolateUsers,
		"run each managed user under a generated Unix account, or serve only one user if the worker is not "+
			"privileged; false lets users share an account"))
	base := r.integer(DefaultUIDBase, r.about(appconf.WorkerUIDBaseKey,
		"the UID of a managed user's generated account is this plus the user's number"))
	if base < 1000 || base > math.MaxInt32-fsm.MaxUserNumber {
		r.refuse(appconf.WorkerUIDBaseKey, strconv.Itoa(base),
			fmt.Sprintf("The value should be between 1000 and %d.", math.MaxInt32-fsm.MaxUserNumber))
	} else if base != DefaultUIDBase {
		out.UIDBase = uint32(base)
	}
	text := r.str("", r.about(appconf.WorkerRunAsKey,
		"Unix account for executors and drivers, or a mapping such as alice=ACCOUNT,bob=ACCOUNT,DEFAULT"))
	for _, entry := range SplitList(text) {
		user, account, named := strings.Cut(entry, "=")
		user, account = strings.TrimSpace(user), strings.TrimSpace(account)
		if !named {
			user, account = "", user
		}
		_, twice := out.Accounts[user]
		switch {
		case account == "" || named && user == "":
			r.refuse(
				appconf.WorkerRunAsKey,
				text,
				"The value should be an account, or USER=ACCOUNT for some users, separated by commas.",
			)
		case twice, !named && out.Others != "":
			r.refuse(appconf.WorkerRunAsKey, text, "The value should have one account for each user, and at most "+
				"one default account.")
		case !named:
			out.Others = account
		default:
			if out.Accounts == nil {
				out.Accounts = map[string]string{}
			}
			out.Accounts[user] = account
		}
	}
	return out
}

// memorySize reads an amount such as 2g, where a number alone counts MiB, or a percentage.
func (r *reader) memorySize(key string) MemorySize {
	text := strings.TrimSpace(r.str("", key))
	if text == "" {
		return MemorySize{}
	}
	if percent, ok := strings.CutSuffix(text, "%"); ok {
		share, err := strconv.ParseFloat(strings.TrimSpace(percent), 64)
		if err == nil && share > 0 && share <= 1000 {
			return MemorySize{Share: share / 100}
		}
	} else if bytes, err := ParseSize(text, MiB); err == nil && bytes > 0 {
		return MemorySize{Bytes: bytes}
	}
	r.refuse(key, text, "The value should be an amount such as 2g, or a percentage such as 10%.")
	return MemorySize{}
}

package launch

import (
	"cmp"
	"errors"
	"fmt"
	"log/slog"
	"os/exec"
	"regexp"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/process/helper"
	"github.com/firesteel/firesteel/worker/process/reaper"
	"github.com/firesteel/firesteel/worker/process/supervisor"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
	"github.com/firesteel/firesteel/worker/sandbox/oomrank"
)

// launchRequest is a process to start, and what its logs begin with.
type launchRequest struct {
	name    string // for people
	line    CommandLine
	privacy privacy
	secrets SecretVariables
	heapMiB int // as requested
	heap    heapPlan
	nonHeap fsm.NonHeap
	cores   int    // 0 counts as 1
	dir     string // working directory, where its log files are
	header  string // of stderr
	keep    bool   // append to existing log files
	runAs   *account.Account
	start   func(*process.Launcher, *exec.Cmd) (*process.Process, error) // process.Start or process.StartExtended

	logs *config.LogRolling // nil for the worker's

	temporary string         // the name of the process whose temporary directory it uses; "" for none
	view      *hostview.View // nil for the host's; requires temporary
	readOnly  []string       // paths that it cannot change

	// With a key, the supervisor starts the process if there is one. Without a key it exits with the agent.
	key        string // see ExecutorKey
	supervised bool   // start is process.StartExtended
	extension  reaper.Extension
	driver     driverNote
}

// child is a process of an executor or driver.
type child struct {
	process.Handle
	note   processNote // only of an adopted one
	files  *logs.Files
	memory *memoryLimit

	processProblem string // set by ended, see memoryLimit.processProblem
}

func (c *Config) start(r launchRequest, log *slog.Logger) (*child, error) {
	if hasPrivateArguments(r.line, c.Redaction, r.privacy) && c.hasArgumentFiles(r, log) {
		err := r.runAs.Do(func() (err error) {
			r.line.Args, err = hideArguments(r.line, c.Redaction, r.privacy, r.dir)
			return err
		})
		if err != nil {
			return nil, fmt.Errorf("write the argument file: %w", err)
		}
	}
	rolling := *cmp.Or(r.logs, &c.Logs)
	files, err := logs.Open(r.dir, r.header+r.line.notice+r.secrets.notice(), rolling, r.keep, r.runAs.Do, log)
	if err != nil {
		return nil, err
	}
	cmd := &exec.Cmd{Env: r.secrets.addTo(r.line.Env), Dir: r.dir, Stdout: files.Stdout, Stderr: files.Stderr}
	cmd.Path, cmd.Args = r.line.Exec()
	p, memory, err := c.startLimited(r, cmd, files)
	files.CloseChildEnds() // otherwise Drain would wait for more text
	if err != nil {
		files.Drain()
		return nil, err
	}
	return &child{Handle: p, files: files, memory: memory}, nil
}

// startLimited starts cmd within the limits of a request, and as its account unless cmd has other
// attributes. files is nil for a helper.
func (c *Config) startLimited(
	r launchRequest, cmd *exec.Cmd, files *logs.Files,
) (p process.Handle, memory *memoryLimit, err error) {
	if memory, err = c.Memory.of(r.name, r.cores, r.heapMiB, r.nonHeap); err != nil {
		return nil, nil, err
	}
	memory.plan = r.heap
	cmd.SysProcAttr = cmp.Or(cmd.SysProcAttr, &syscall.SysProcAttr{Credential: r.runAs.Credential()})
	err = memory.group.Start(cmd.SysProcAttr, func() (int, error) {
		started, err := c.spawn(r, files, memory, cmd)
		if err != nil {
			return 0, err
		}
		p = started
		return p.PID(), nil
	})
	if err == nil && memory.all > 0 { // until the first ranking, and for a helper
		score := oomrank.Score(memory.reservation().Total(), memory.all)
		if err := memory.group.SetOOMScoreAdj(p.PID(), score); err != nil {
			c.Logger.Warn("OOM score not set", "process", r.name, "error", err)
		}
	}
	if err == nil {
		return p, memory, nil
	}
	if p != nil {
		err = errors.Join(err, p.Terminate(0))
	}
	return nil, nil, errors.Join(memory.explainStart(err), memory.group.Close())
}

// spawn starts the process of a request, through the supervisor if it has a key.
func (c *Config) spawn(r launchRequest, files *logs.Files, m *memoryLimit, cmd *exec.Cmd) (process.Handle, error) {
	namespace, err := c.openNamespace(r)
	if err != nil {
		return nil, err
	}
	defer namespace.Close()
	var cgroups process.Cgroups
	cgroups.Enter, cgroups.Leave = m.group.TaskFiles()
	if c.Supervisor == nil || r.key == "" {
		return r.start(c.Launcher.In(namespace).Within(cgroups), cmd)
	}
	return c.Supervisor.Start(r.key+processKey, cmd, supervisor.StartOptions{
		Supervised: r.supervised, Extension: r.extension, Pipes: files.Pipes(), Namespace: namespace, Cgroups: cgroups,
		Note: processNote{Dir: r.dir, Account: r.runAs, Group: m.group.Name(), Heap: m.heap, Overhead: m.overhead,
			Plan: m.plan, Driver: r.driver, Logs: r.logs},
	})
}

// helperStart starts short-lived programs with the name, account and limits of a request. They exit
// with the agent. outOfMemory is called with the reason if the kernel has killed one.
func (c *Config) helperStart(r launchRequest, outOfMemory func(reason string)) helper.Start {
	r.key, r.start = "", process.Start
	return func(cmd *exec.Cmd) (helper.Process, error) {
		p, memory, err := c.startLimited(r, cmd, nil)
		if err != nil {
			return nil, err
		}
		return limitedHelper{p, memory, outOfMemory}, nil
	}
}

// limitedHelper is a process whose control group is removed by Terminate.
type limitedHelper struct {
	helper.Process
	memory      *memoryLimit
	outOfMemory func(reason string)
}

func (h limitedHelper) Terminate(grace time.Duration) error {
	err := h.Process.Terminate(grace)
	if reason := h.memory.problem(); reason != "" {
		h.outOfMemory(reason)
	}
	return errors.Join(err, h.memory.group.Close())
}

// ended is called after the process has ended. It returns why the kernel killed one of its processes;
// "" if it did not.
func (c *child) ended(log *slog.Logger) (memoryProblem string) {
	c.memory.ranked.Remove()
	memoryProblem, c.processProblem = c.memory.problem(), c.memory.processProblem()
	if err := c.memory.group.Close(); err != nil {
		log.Warn("control group not removed", "error", err)
	}
	c.files.Drain()
	return memoryProblem
}

// launchHeaderRule is the line after the command in a launchHeader.
var launchHeaderRule = strings.Repeat("=", 40)

// launchHeader returns what Spark writes at the beginning of stderr.
func launchHeader(title, quoted string) string {
	return fmt.Sprintf("%s: %s\n%s\n\n", title, quoted, launchHeaderRule)
}

var lockedHashes = regexp.MustCompile(`( --hash=sha\d+:[[:xdigit:]]+)+`)

// withoutHashes shortens a command line for logs. It has several copies of a project's lock.
func withoutHashes(command string) string {
	return lockedHashes.ReplaceAllString(command, " --hash=...")
}

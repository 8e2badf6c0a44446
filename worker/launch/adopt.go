package launch

import (
	"cmp"
	"errors"
	"log/slog"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/job/lease"
	"github.com/firesteel/firesteel/worker/disk/logs"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/sandbox/hostview"
)

// A new agent starts every executor and driver again that the leader has not acknowledged as ended. What
// earlier agents have stored in the supervisor turns that into an adoption:
//
//   - with a final report, it is only listed;
//   - with a process, running or exited, that is watched, and nothing is prepared again;
//   - otherwise its preparation was interrupted, and is repeated in the same directory.
//
// Agents of other versions read the types in this file and the reports: do not rename their fields.

// Prefixes of the supervisor's keys.
const (
	ExecutorsKey = "executor/"
	DriversKey   = "driver/"
)

// ExecutorKey returns the supervisor's key for an executor. It is deleted, with all keys below it, when the
// executor's end is acknowledged.
func ExecutorKey(key fsm.ExecutorKey) string { return ExecutorsKey + key.String() }

// DriverKey is like ExecutorKey for a run of a driver.
func DriverKey(runID string) string { return DriversKey + runID }

// Keys below that of an executor or driver.
const (
	checkpointKey = "/state"
	processKey    = "/process"
)

// checkpoint is the state of a registry's entry.
type checkpoint[Report any] struct {
	Started time.Time
	Stop    string  // why it has to end; "" if it does not
	Fenced  bool    // Stop is ErrLeaseExpired
	Final   *Report // nil until it has ended

	Extension lease.Extension `cbor:",omitzero"` // of a driver

	// ServerPort, Restarts and RestartReason are those of a DriverReport that is not final.
	ServerPort    int `cbor:"ServicePort"`
	Restarts      int
	RestartReason string
}

// cause returns why the process has to end, or nil.
func (c checkpoint[Report]) cause() error {
	switch {
	case c.Fenced:
		return ErrLeaseExpired
	case c.Stop != "":
		return errors.New(c.Stop)
	}
	return nil
}

// processNote is stored together with a process.
type processNote struct {
	Dir            string
	Account        *account.Account
	Group          string // its control group; "" for none
	Heap, Overhead int64
	Plan           heapPlan
	Logs           *config.LogRolling // nil for the worker's
	Driver         driverNote
}

// driverNote is the result of a driver's preparation. That of an executor has only SparkHome.
type driverNote struct {
	Scratch   []string
	SparkHome string
	// Line and Limits restart a supervised Spark driver. They are empty for other drivers.
	Line   CommandLine
	Limits []string
	JobEnv map[string]string // the variables that the steps have set for the driver of a job
	View   *hostview.View    // nil for none
	// Installation is the ID of the installation that Line uses; "" if it is unknown.
	Installation string
	// Libraries are those at the start of the process.
	Libraries homeLibraries
	// UserJar is the application's file, which a restart needs; "" for none.
	UserJar string
	// ReadOnly has the paths that the driver's processes cannot change.
	ReadOnly []string
}

// driverNote returns the results of the steps that every driver's note has.
func (p *preparation) driverNote() driverNote {
	return driverNote{SparkHome: p.sparkHome, Scratch: p.localDirs, View: p.view, UserJar: p.userJar,
		ReadOnly: p.readOnly}
}

// restore gives an adopted driver the results of the steps that an earlier agent has run.
func (p *preparation) restore(note processNote) {
	p.runAs = note.Account
	p.dir = note.Dir
	p.heap = note.Plan
	p.logs = note.Logs
	p.sparkHome = note.Driver.SparkHome
	p.installationID = note.Driver.Installation
	p.localDirs = note.Driver.Scratch
	p.view = note.Driver.View
	p.command.Environment = note.Driver.JobEnv
	p.userJar = note.Driver.UserJar
	p.readOnly = note.Driver.ReadOnly
}

// adopt returns the process that an earlier agent has started for an executor or driver, or nil.
func (c *Config) adopt(key string, log *slog.Logger) *child {
	var note processNote
	p, pipes := c.Supervisor.Adopt(key+processKey, &note)
	if p == nil {
		return nil
	}
	pid := p.PID()
	select {
	case <-p.Exited():
		pid = 0
	default:
	}
	memory := &memoryLimit{heap: note.Heap, overhead: note.Overhead, all: c.Memory.All, plan: note.Plan}
	var err error
	if memory.group, err = c.Memory.Groups.Reopen(note.Group, memory.bytes(), pid); err != nil {
		log.Warn("control group not adopted", "error", err)
	}
	return &child{Handle: p, memory: memory, note: note,
		files: logs.Resume(note.Dir, pipes, *cmp.Or(note.Logs, &c.Logs), note.Account.Do, log)}
}

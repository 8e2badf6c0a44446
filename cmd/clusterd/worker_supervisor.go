package main

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"io/fs"
	"os"

	"github.com/firesteel/firesteel/lib/logoutput"
	"github.com/firesteel/firesteel/worker"
	"github.com/urfave/cli/v2"
)

// supervisor is this process's connection to its supervisor; nil unless it is a worker's agent.
var supervisor *worker.Supervisor

// superviseAgents makes this process the supervisor of a worker. It returns only if no agent can be started.
// spark-env.sh has been applied to this process, and agents inherit its effects.
func superviseAgents() error {
	var scripts bytes.Buffer
	if err := gob.NewEncoder(&scripts).Encode(daemon); err != nil {
		return err
	}
	code, err := worker.Supervise(worker.SupervisorConfig{
		Args: os.Args, Data: scripts.Bytes(), FinalCodes: []int{revokedExitCode},
	})
	if err != nil {
		return fmt.Errorf("start the worker: %w", err)
	}
	logoutput.Exit(code) // the agent has printed the reason
	return nil
}

// resumeAsAgent gives an agent the command line of its supervisor, and keeps it from running spark-env.sh
// again. It does nothing in other processes.
func resumeAsAgent() (err error) {
	if supervisor, err = worker.ConnectSupervisor(); supervisor == nil {
		return err
	}
	os.Args = supervisor.Args
	if err := gob.NewDecoder(bytes.NewReader(supervisor.Data)).Decode(&daemon); err != nil {
		return fmt.Errorf("read the supervisor's environment: %w", err)
	}
	return nil
}

// adjustFlagsForLaterAgent drops the token, with which the first agent has joined the cluster. It rejects a
// properties file that the first agent has used up: without its settings, this one might not authenticate.
func adjustFlagsForLaterAgent(c *cli.Context) error {
	path := c.String("properties-file")
	if info, err := os.Stat(path); err == nil && info.Mode().Type() == fs.ModeNamedPipe &&
		worker.InheritedProperties(supervisor) == nil {
		return fmt.Errorf("--properties-file %s is a pipe and cannot be read again: restart the worker with a "+
			"regular file", path)
	}
	return c.Set("token", "")
}

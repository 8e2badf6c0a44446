package executor

import (
	"encoding/json"
	"fmt"
	"os"

	"github.com/firesteel/firesteel/task/dial"
)

// EnvVar is the environment variable with the [Identity] of an executor, as JSON. A process that
// has it is an executor.
const EnvVar = "FIRESTEEL_EXECUTOR"

// Identity is what an executor's process is told by whoever starts it. It contains a secret, so it
// is never on a command line or in a log.
type Identity struct {
	dial.Driver
	Executor int `json:"executor"`
	// Host is the name of the machine as tasks name the hosts that they prefer.
	Host  string `json:"host"`
	Cores int    `json:"cores"`
	// Resources are the addresses that the executor may use, such as gpu: 0, 1.
	Resources map[string][]string `json:"resources,omitempty"`
	// EndWithStdin ends the executor at the end of its standard input: whoever started it is gone
	// then.
	EndWithStdin bool `json:"end_with_stdin,omitempty"`
}

// Env returns the variable to start the process with, as NAME=value.
func (id Identity) Env() string {
	text, err := json.Marshal(id)
	if err != nil { // no field can fail
		panic(err)
	}
	return EnvVar + "=" + string(text)
}

// FromEnv returns the identity that this process was started with, and removes it from the
// environment, so that children do not get it. It reports false if the process is no executor.
func FromEnv() (id Identity, ok bool, err error) {
	text, ok := os.LookupEnv(EnvVar)
	if !ok {
		return id, false, nil
	}
	if err := os.Unsetenv(EnvVar); err != nil {
		return id, true, err
	}
	if err := json.Unmarshal([]byte(text), &id); err != nil {
		return id, true, fmt.Errorf(
			"invalid executor identity in %s: only a driver or a worker may set it", EnvVar)
	}
	return id, true, nil
}

package executor

import (
	"context"
	"fmt"
	"sync"
)

// Function is what a task runs: it makes a result of an input. An error fails the attempt; see
// [Failure].
type Function func(ctx context.Context, input []byte) (result []byte, err error)

// Failure is an error of a [Function] that says more than a text.
type Failure struct {
	Message string
	// ExitCode is that of a program, 128+n after signal n; -1 or 0: none.
	ExitCode int
	// Data is for the driver; more than 256 KiB are dropped.
	Data []byte
	// Permanent: running the task again cannot help.
	Permanent bool
	// NotStarted: it has done nothing, because this machine lacks something. That does not count while
	// there are other hosts to try.
	NotStarted bool
}

func (f *Failure) Error() string { return f.Message }

var functions struct {
	sync.RWMutex
	byName map[string]Function
}

// Register makes a function known under a name. It is called while packages are initialised, and
// panics if the name is taken.
func Register(name string, f Function) {
	functions.Lock()
	defer functions.Unlock()
	if functions.byName == nil {
		functions.byName = map[string]Function{}
	}
	if _, taken := functions.byName[name]; taken {
		panic(fmt.Sprintf("two task functions are named %q", name))
	}
	functions.byName[name] = f
}

func function(name string) (Function, bool) {
	functions.RLock()
	defer functions.RUnlock()
	f, ok := functions.byName[name]
	return f, ok
}

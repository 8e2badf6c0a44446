package sparkenv

import (
	"bytes"
	"encoding/gob"
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"syscall"

	"github.com/firesteel/firesteel/lib/logoutput"
)

// handoverVariable has the descriptor of the handover, for the program that bash executes.
const handoverVariable = "_FIRESTEEL_SPARK_ENV_FD"

// Daemon is this process on its way through the scripts: that of FIRESTEEL_CONF_DIR, then Spark's.
type Daemon struct {
	// Before is the environment from before Spark's script. It is set once [Daemon.Enter] has returned.
	Before Env
	// Passed counts the scripts that have run or do not exist.
	Passed int
}

// handover is what a process tells itself across its way through bash.
type handover struct {
	Daemon   Daemon
	Args     []string
	Given    Env
	Dir      string
	ScriptFD int // of the converted script; 0 for none
}

// enterProgram sources the file $1, whose name for messages is $2, and executes $3 with the remaining
// arguments. They are copied first, because the script may change them. The verbs are the advice for a
// failure, handoverVariable and its descriptor. The exit code is clusterd's for an invalid configuration.
const enterProgram = `_firesteel=("$@")
trap 'echo "clusterd: load ${_firesteel[1]}: the script has called exit (exit status $?); %[1]s" >&2; exit 6' EXIT
set -a; . "$1" %[3]d<&-; set +ax
%[2]s=%[3]d exec -a "${_firesteel[3]}" "${_firesteel[2]}" "${_firesteel[@]:4}"`

// Enter replaces this process by bash, which sources spark-env.sh and then executes this program
// again. The process id stays, and whatever the script does to its process applies to the daemon: its
// environment, umask, limits, priority and redirections. The program must call [Daemon.Resume] first thing.
//
// Enter returns nil when no script is left. Spark's is found as by [Load]. shownArgs is os.Args as other
// users may see it in the list of processes.
func (d *Daemon) Enter(home string, shownArgs []string) error {
	for _, next := range []func(Env, string) (*script, error){findOwn, find}[d.Passed:] {
		d.Before = Parse(os.Environ())
		d.Passed++
		s, err := next(d.Before, home)
		if err != nil {
			return err
		}
		if s != nil {
			return s.failed(s.enter(*d, shownArgs))
		}
	}
	return nil
}

func (s *script) enter(d Daemon, shownArgs []string) error {
	bash, err := exec.LookPath("bash")
	if err != nil {
		return fmt.Errorf("it is a bash script: %w", err)
	}
	self, err := os.Executable()
	if err != nil {
		return err
	}
	h, path := handover{Daemon: d, Args: os.Args, Given: s.env}, s.path
	h.Dir, _ = syscall.Getwd() // without one, there are no relative paths to keep
	if s.converted != nil {
		if h.ScriptFD, err = inheritable(s.converted); err != nil {
			return err
		}
		path = "/proc/self/fd/" + strconv.Itoa(h.ScriptFD)
	}
	var encoded bytes.Buffer
	if err := gob.NewEncoder(&encoded).Encode(h); err != nil {
		return err
	}
	fd, err := inheritable(encoded.Bytes())
	if err != nil {
		return err
	}
	program := fmt.Sprintf(enterProgram, s.advice, handoverVariable, fd)
	args := []string{"bash", "-c", program, "bash", path, s.path, self}
	logoutput.Stderr.Flush()
	return syscall.Exec(bash, append(args, shownArgs...), List(s.env))
}

// Resume continues after [Daemon.Enter]: it restores os.Args and the working directory, so that relative
// paths in flags keep their meaning. It does nothing in a process that has not come through Enter.
func (d *Daemon) Resume() (err error) {
	text, ok := os.LookupEnv(handoverVariable)
	if !ok {
		return nil
	}
	defer func() {
		if err != nil {
			err = fmt.Errorf("resume after spark-env.sh (%s=%s): %w", handoverVariable, text, err)
		}
	}()
	fd, err := strconv.ParseUint(text, 10, 16)
	if err != nil {
		return err
	}
	f := os.NewFile(uintptr(fd), "handover")
	defer f.Close()
	var h handover
	if err := gob.NewDecoder(f).Decode(&h); err != nil {
		return err
	}
	if h.ScriptFD != 0 {
		closeDescriptor(h.ScriptFD) // the script may have closed it
	}
	*d, os.Args = h.Daemon, h.Args
	env := Parse(os.Environ())
	delete(env, handoverVariable)
	tidy(env, h.Given, h.Daemon.Before)
	os.Clearenv()
	for name, value := range env {
		if err := os.Setenv(name, value); err != nil {
			return err
		}
	}
	if now, _ := syscall.Getwd(); h.Dir != "" && now != h.Dir {
		err = os.Chdir(h.Dir)
	}
	return err
}

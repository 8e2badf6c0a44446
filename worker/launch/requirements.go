package launch

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/config"
	"github.com/firesteel/firesteel/internal/driverspec"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/security/token"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/account"
	"github.com/firesteel/firesteel/worker/internal/helper"
	"github.com/firesteel/firesteel/worker/internal/pyenv"
)

const (
	requirementsVariable = driverspec.RequirementsVariable
	pythonVariable       = "PYSPARK_PYTHON"
	// pathPython is the interpreter that a driver names in its tasks. Each executor finds its own environment
	// on its PATH. A relative path would not work: Spark Connect changes the directory of Python workers.
	pathPython = "python3"
	// installerMiB is the least memory that an installer gets if the worker limits memory.
	installerMiB = 1024
)

// userError is a failed start of an executor that concerns only its application, see blame.
type userError struct{ error }

// pythonUser is an executor or driver that has requirements.
type pythonUser struct {
	requirements string
	values       map[string]string // for ${NAME} in the requirements
	name         string            // of the process
	use          string            // name of its top directory in the work directory
	dir          string
	owner, home  string
	memoryMiB    int
	runAs        *account.Account
	log          *slog.Logger
}

// withRequirements returns the executor's spec with the virtual environment of its application activated,
// if it has one.
func (r *executorRun) withRequirements(dir string) (ExecutorSpec, error) {
	spec := r.spec
	text := spec.Command.Environment[requirementsVariable]
	if strings.TrimSpace(text) == "" {
		return spec, nil
	}
	_, err := r.cfg.activate(r.entry.ctx, &spec.Command, pythonUser{
		requirements: text, name: spec.Key().String(), use: spec.AppID, dir: dir, owner: spec.Owner,
		home: spec.SparkHome, memoryMiB: spec.MemoryMiB, runAs: r.prep.runAs, log: r.log,
		values: driverspec.RequirementsValues(spec.Command.Environment),
	})
	if errors.Is(err, pyenv.ErrInstall) {
		err = userError{err}
	}
	return spec, err
}

// withRequirements does the same for a driver, and makes it pass the requirements on to its executors.
func (r *driverRun) withRequirements(spec DriverSpec, dir string) (DriverSpec, error) {
	const forExecutors = "spark.executorEnv."
	c := &spec.Command
	properties := sparkProperties(c.JavaOpts)
	text := cmp.Or(properties[driverspec.RequirementsKey], properties[forExecutors+requirementsVariable])
	if strings.TrimSpace(text) == "" {
		return spec, nil
	}
	if base := cmp.Or(properties["spark.pyspark.python"], c.Environment[pythonVariable],
		properties[forExecutors+pythonVariable]); base != "" {
		setVariables(c, config.Env{pythonVariable: base})
		setProperty(c, forExecutors+pythonVariable, base)
	}
	values := driverspec.RequirementsValues(properties)
	env, err := r.cfg.activate(r.ctx, c, pythonUser{
		requirements: text, name: spec.RunID, use: spec.RunID, dir: dir, owner: spec.Owner, home: spec.SparkHome,
		memoryMiB: spec.MemoryMiB, runAs: r.prep.runAs, log: r.log, values: values,
	})
	if err != nil {
		return spec, err
	}
	text, _ = driverspec.CleanRequirements(text) // activate has checked it
	setProperty(c, forExecutors+requirementsVariable, text)
	for _, name := range slices.Sorted(maps.Keys(values)) {
		setProperty(c, forExecutors+driverspec.RequirementsSecretVariable+name, values[name])
	}
	// These two override the variables, and the worker's spark-defaults.conf may set them.
	setProperty(c, "spark.pyspark.python", pathPython)
	setProperty(c, "spark.pyspark.driver.python", filepath.Join(env, "bin", pathPython))
	return spec, nil
}

// activate builds a virtual environment if necessary, and puts it first on the PATH of a command. It returns
// its directory.
func (c *Config) activate(ctx context.Context, command *messages.Command, u pythonUser) (env string, err error) {
	requirements, err := driverspec.CleanRequirements(u.requirements)
	if err != nil {
		return "", fmt.Errorf("%w: %w", pyenv.ErrInstall, err)
	}
	r := &pyenv.Request{Requirements: requirements, Values: u.values, Owner: u.owner, Account: u.runAs, Use: u.use,
		Env: c.commandConfig("", "", u.runAs).forHome(u.home).inherited(), Start: c.installerStart(u),
		SparkHome: u.home}
	delete(r.Env, token.Variable)
	delete(r.Env, auth.SecretVariable)
	path := cmp.Or(command.Environment["PATH"], r.Env.Get("PATH"))
	var stderr *os.File
	if err := u.runAs.Do(func() (err error) {
		name := cmp.Or(command.Environment[pythonVariable], r.Env.Get(pythonVariable), pathPython)
		if r.Python, err = findPython(name, path); err != nil {
			return fmt.Errorf("%w: %w", pyenv.ErrInstall, err)
		}
		stderr, err = os.OpenFile(filepath.Join(u.dir, "stderr"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
		return err
	}); err != nil {
		return "", err
	}
	defer stderr.Close()
	r.Output = stderr
	if err := account.AsWorker(func() (err error) { env, err = c.Python.Ensure(ctx, r); return err }); err != nil {
		return "", err
	}
	bin := filepath.Join(env, "bin")
	setVariables(command, config.Env{"VIRTUAL_ENV": env, "PATH": strings.TrimSuffix(bin+":"+path, ":"),
		pythonVariable: pathPython, "PYSPARK_DRIVER_PYTHON": filepath.Join(bin, pathPython)})
	if _, own := command.Environment["PYTHONPATH"]; !own {
		setVariables(command, pyenv.AheadOfPythonPath(env, r.Env))
	}
	return env, nil
}

// findPython returns the absolute path of the interpreter that an environment is built from.
func findPython(name, path string) (string, error) {
	if strings.Contains(name, "/") && !filepath.IsAbs(name) {
		return "", fmt.Errorf("requirements cannot be combined with the relative interpreter path %s; set %s to an "+
			"interpreter that is installed on the workers", name, pythonVariable)
	}
	found, err := machine.LookPath(config.Env{"PATH": path}, name)
	if err != nil {
		return "", fmt.Errorf("Python not found on the worker: %w", err) //nolint:staticcheck // a name
	}
	return found, nil
}

// installerStart starts processes with the account and the memory limits of an executor or driver.
func (c *Config) installerStart(u pythonUser) helper.Start {
	r := launchRequest{name: u.name + "-install", heapMiB: max(u.memoryMiB, installerMiB), runAs: u.runAs}
	return c.helperStart(r, func(reason string) { u.log.Warn("installer ran out of memory", "reason", reason) })
}

func setVariables(c *messages.Command, variables config.Env) {
	env := map[string]string{}
	maps.Copy(env, c.Environment)
	maps.Copy(env, variables)
	c.Environment = env
}

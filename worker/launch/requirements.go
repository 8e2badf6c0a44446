package launch

import (
	"cmp"
	"context"
	"crypto/rand"
	"errors"
	"io"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/python/pyenv"
	"github.com/firesteel/firesteel/worker/sandbox/account"
)

const (
	requirementsVariable = driverspec.RequirementsVariable
	pythonVariable       = "PYSPARK_PYTHON"
	driverPythonVariable = "PYSPARK_DRIVER_PYTHON"
	driverPythonKey      = "spark.pyspark.driver.python"
	// These carry the rest of a driver's pyenv.Need to its executors.
	versionVariable  = "FIRESTEEL_PYTHON_VERSION"
	resolvedVariable = "FIRESTEEL_PYTHON_RESOLVED"
	pinsVariable     = "FIRESTEEL_PYTHON_PINS"
	forExecutors     = "spark.executorEnv."
	// pathPython is the interpreter that a driver names in its tasks. Each executor finds its own environment
	// on its PATH. A relative path would not work: Spark Connect changes the directory of Python workers.
	pathPython = "python3"
	// installerMiB is the least memory that an installer gets if the worker limits memory.
	installerMiB = 1024
)

// needOf returns the environment that the properties of a driver or a session describe.
func needOf(properties map[string]string) pyenv.Need {
	get := func(key string) string { return strings.TrimSpace(properties[key]) }
	version := get(appconf.PythonVersionKey)
	return pyenv.Need{Requirements: cmp.Or(get(appconf.PythonRequirementsKey), get(forExecutors+requirementsVariable)),
		Values: driverspec.RequirementsValues(properties), Resolved: get(appconf.PythonResolvedKey) == "true",
		Interpreter: get(appconf.PysparkPythonKey), Version: version, VersionRequested: version != ""}
}

// installRequirements activates the virtual environment of a process that needs one.
func installRequirements(p *preparation) error {
	if p.driver != nil {
		return installDriverRequirements(p)
	}
	variables := p.command.Environment
	need := pyenv.Need{Requirements: strings.TrimSpace(variables[requirementsVariable]),
		Values: driverspec.RequirementsValues(variables), Resolved: variables[resolvedVariable] == "true",
		Interpreter: variables[pythonVariable], Version: variables[versionVariable], VersionRequested: true,
		Pins: variables[pinsVariable]}
	_, err := p.activate(need, p.executor.spec.AppID)
	if errors.Is(err, pyenv.ErrInstall) {
		err = userError{err}
	}
	return err
}

// installDriverRequirements also makes the driver pass its requirements on to its executors.
func installDriverRequirements(p *preparation) error {
	c, properties := &p.command, p.command.Properties()
	need := needOf(properties)
	need.Interpreter = cmp.Or(need.Interpreter, c.Environment[pythonVariable], properties[forExecutors+pythonVariable])
	hasOwnPython := properties[driverPythonKey]+c.Environment[driverPythonVariable] != ""
	need.ForConnect = p.kind == connectClient && !hasOwnPython
	env, err := p.activate(need, p.name)
	if err != nil {
		return err
	}
	requirements, _ := driverspec.CleanRequirements(need.Requirements) // activate has checked them
	variables := map[string]string{versionVariable: need.Version}
	if env.Dir != "" {
		maps.Copy(variables, map[string]string{requirementsVariable: requirements, pythonVariable: need.Interpreter,
			resolvedVariable: properties[appconf.PythonResolvedKey], pinsVariable: env.Pins})
		for name, value := range need.Values {
			variables[driverspec.RequirementsSecretVariable+name] = value
		}
	}
	for _, name := range slices.Sorted(maps.Keys(variables)) {
		if variables[name] != "" {
			c.Set(forExecutors+name, variables[name])
		}
	}
	if env.Dir != "" && p.kind != server { // a server reads only the variables
		// These two override the variables, and the worker's spark-defaults.conf may set them.
		c.Set(appconf.PysparkPythonKey, pathPython)
		c.Set(driverPythonKey, c.Environment[driverPythonVariable])
	}
	return nil
}

// activate builds a virtual environment if necessary, and puts it first on the PATH of the command. use is the name
// of the process's top directory in the work directory.
func (p *preparation) activate(need pyenv.Need, use string) (env pyenv.Environment, err error) {
	if !p.cfg.Python.MayBuild(need) {
		return env, nil
	}
	stderr, err := os.OpenFile(filepath.Join(p.dir, "stderr"), os.O_WRONLY|os.O_CREATE|os.O_APPEND, 0o644)
	if err != nil {
		return env, err
	}
	defer stderr.Close()
	c := &p.command
	if env, err = p.selectPython(p.ctx, need, c.Environment, use, stderr); err != nil || env.Dir == "" {
		return env, err
	}
	bin, b := filepath.Join(env.Dir, "bin"), p.builder()
	c.SetEnv("VIRTUAL_ENV", env.Dir)
	c.SetEnv("PATH", strings.TrimSuffix(bin+":"+b.getenv("PATH"), ":"))
	c.SetEnv(pythonVariable, pathPython)
	c.SetEnv(driverPythonVariable, filepath.Join(bin, pathPython))
	if _, own := c.Environment["PYTHONPATH"]; !own && env.AheadOfPythonPath != "" {
		c.SetEnv("PYTHONPATH", env.AheadOfPythonPath+":"+b.getenv("PYTHONPATH"))
	}
	return env, nil
}

// selectPython returns the environment for a process whose command has the given variables. Installers have the
// account and the memory limits of the process, but a temporary directory of their own, since it may be running.
func (p *preparation) selectPython(ctx context.Context, need pyenv.Need, variables map[string]string, use string,
	output io.Writer) (env pyenv.Environment, err error) {
	name := p.name + "-install-" + rand.Text()[:6]
	installer := launchRequest{name: name, heapMiB: max(p.memoryMiB, installerMiB), runAs: p.runAs, temporary: name,
		view: p.newView()}
	outOfMemory := func(reason string) { p.log.Warn("installer ran out of memory", "reason", reason) }
	r := pyenv.Request{Owner: p.owner, Account: p.runAs, Use: use, SparkHome: p.sparkHome, Output: output,
		Env: p.commandConfig().forHome(p.sparkHome).inherited(), Start: p.cfg.helperStart(installer, outOfMemory)}
	delete(r.Env, token.Variable)
	delete(r.Env, auth.SecretVariable)
	need.Path = cmp.Or(variables["PATH"], r.Env.Get("PATH"))
	need.Default = cmp.Or(need.Default, variables[pythonVariable], r.Env.Get(pythonVariable), pathPython)
	err = account.AsWorker(func() error {
		env, err = p.cfg.Python.Select(ctx, r, need)
		p.cfg.Temporary.noteUse(name, userDirUse{})
		if err := p.cfg.Temporary.remove(name); err != nil {
			p.log.Warn("files of process not removed", "error", err)
		}
		return err
	})
	return env, err
}

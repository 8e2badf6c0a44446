package launch

import (
	"errors"
	"io/fs"

	"github.com/firesteel/firesteel/internal/config"
)

// forHome returns the configuration for a process of a Spark home, whose own spark-env.sh applies.
func (c CommandConfig) forHome(dir string) CommandConfig {
	if setup, ok := c.Homes[dir]; ok {
		c.Env = setup.Env
	}
	return c
}

func (b commandBuilder) homeEnv() config.Env { return b.cfg.forHome(b.SparkHome).Env }

// confJavaOpts reads options from <conf>/java-opts, if the file exists. An account that may not read
// the worker's conf directory gets the options that the worker read at its start.
func (b commandBuilder) confJavaOpts() ([]string, error) {
	options, err := config.ReadJavaOpts(b.confDir())
	setup := b.cfg.Homes[b.SparkHome]
	if errors.Is(err, fs.ErrPermission) && b.confDir() == setup.Env.Get("SPARK_CONF_DIR") {
		return setup.JavaOpts, nil
	}
	return options, err
}

// Exec returns the program to start and its arguments. If the process has a umask or limits of its own,
// that is a shell, which sets them and then becomes the process.
func (l CommandLine) Exec() (path string, args []string) {
	path = l.Path
	if path == "" {
		path = l.Args[0]
	}
	if l.wrapper == nil {
		return path, l.Args
	}
	args = append(append([]string{}, l.wrapper...), path)
	return args[0], append(args, l.Args[1:]...)
}

// limitsCommand returns the command that runs its arguments with the limits of a home; nil if it has
// none. With -p, bash runs no file and imports no function that the environment names.
func limitsCommand(setup config.HomeSetup) []string {
	if setup.Limits == "" {
		return nil
	}
	return []string{setup.Shell, "-p", "-c", setup.Limits + `exec "$@"`, "spark-env.sh"}
}

package launch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/spark/auth"
)

// Every account on a host can read the command lines of all processes. The settings and arguments of a JVM
// therefore go into files that only its own account can read, and java gets their names as @FILE, which
// requires Java 9.

// argumentsPrefix is the beginning of the files' names, in the directory of the executor or driver.
const argumentsPrefix = ".arguments-"

// privacy is how much of a command line belongs to its user.
type privacy uint8

const (
	// publicLine is a command line without an owner. It is hidden only if it has a secret.
	publicLine privacy = iota
	// privateOptions leaves the main class and its arguments visible. Those of an executor are IDs and
	// addresses, by which operators and monitoring tools find the process.
	privateOptions
	privateProgram
)

// privacy returns the privacy of the process's command line.
func (p *preparation) privacy() privacy {
	switch {
	case p.owner == "" && p.runAs == nil:
		return publicLine
	case p.kind&executors != 0:
		return privateOptions
	}
	return privateProgram
}

// secretArguments reports for each argument whether it must stay off the command line of any JVM.
func secretArguments(line CommandLine, secret *regexp.Regexp) []bool {
	found := make([]bool, len(line.Args))
	for i, shown := range RedactArgs(secret, line.Args) {
		found[i] = i > 0 && isPrivate(line.Args[i], shown)
	}
	return found
}

// hasPrivateArguments reports whether line is that of a JVM with something to hide.
func hasPrivateArguments(line CommandLine, secret *regexp.Regexp, level privacy) bool {
	return line.Main > 0 && (level != publicLine || slices.Contains(secretArguments(line, secret), true))
}

// isPrivate reports whether an argument, which logs show as given, must stay off the command line.
// Requirements always do: some package indexes have a token in the path of their URL.
func isPrivate(arg, shown string) bool {
	key, _, _ := strings.Cut(arg, "=")
	return shown != arg && arg != auth.SecretPlaceholder || strings.HasSuffix(key, appconf.PythonRequirementsKey) ||
		strings.HasSuffix(key, driverspec.RequirementsVariable)
}

// hideArguments moves the private arguments into files in dir, in their order, and returns the command line
// to start. The options before the class path are the worker's and the site's, and stay unless they are secret.
func hideArguments(line CommandLine, secret *regexp.Regexp, level privacy, dir string) ([]string, error) {
	isSecret, firstPrivate := secretArguments(line, secret), slices.Index(line.Args[:line.Main], "-cp")
	// Java expands no file within a file, so an application's own @FILE divides the options.
	hidden := func(i int) bool {
		return i < line.Main && (i >= firstPrivate || isSecret[i]) && !strings.HasPrefix(line.Args[i], "@")
	}
	args, files := []string{line.Args[0]}, 0
	for i := 1; i < line.Main; i++ {
		if !hidden(i) {
			args = append(args, line.Args[i])
			continue
		}
		first := i
		for hidden(i + 1) {
			i++
		}
		name := "options"
		if files++; files > 1 {
			name += "-" + strconv.Itoa(files)
		}
		file, err := writeArguments(dir, name, line.Args[first:i+1])
		if err != nil {
			return nil, err
		}
		args = append(args, "@"+file)
	}
	program := line.Args[line.Main:]
	if level != privateProgram && !slices.Contains(isSecret[line.Main:], true) {
		return append(args, program...), nil
	}
	// What follows the main class is not expanded, so that is in the file as well.
	file, err := writeArguments(dir, "program", program)
	return append(args, "@"+file), err
}

// writeArguments writes a file of arguments, and replaces that of an earlier run.
func writeArguments(dir, name string, args []string) (string, error) {
	path := filepath.Join(dir, argumentsPrefix+name)
	if err := os.Remove(path); err != nil && !errors.Is(err, fs.ErrNotExist) {
		return "", err
	}
	file, err := os.OpenFile(path, os.O_WRONLY|os.O_CREATE|os.O_EXCL, 0o600)
	if err != nil {
		return "", err
	}
	escape := strings.NewReplacer(`\`, `\\`, `"`, `\"`, "\n", `\n`, "\r", `\r`)
	for _, arg := range args {
		if _, err := file.WriteString(`"` + escape.Replace(arg) + "\"\n"); err != nil {
			return "", errors.Join(err, file.Close())
		}
	}
	return path, file.Close()
}

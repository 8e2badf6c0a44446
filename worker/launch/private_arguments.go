package launch

import (
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/internal/driverspec"
	"github.com/firesteel/firesteel/spark/auth"
)

// Everybody on a machine can read the command lines of all processes. Arguments with secrets therefore
// go into files that only the process's own account can read, and java is given their names: @FILE (the
// "java" command's argument files, from Java 9 on).

// argumentsPrefix is the beginning of the files' names, in the directory of the executor or driver.
const argumentsPrefix = ".arguments-"

// hasSecretArguments reports whether line is that of a JVM with an argument that logs redact.
func hasSecretArguments(line CommandLine, secret *regexp.Regexp) bool {
	for i, shown := range RedactArgs(secret, line.Args) {
		if line.Main > 0 && isPrivate(line.Args[i], shown) {
			return true
		}
	}
	return false
}

// isPrivate reports whether an argument, which logs show as given, must stay off the command line.
// Requirements always do: some package indexes have a token in the path of their URL.
func isPrivate(arg, shown string) bool {
	key, _, _ := strings.Cut(arg, "=")
	return shown != arg && arg != auth.SecretPlaceholder || strings.HasSuffix(key, driverspec.RequirementsKey) ||
		strings.HasSuffix(key, driverspec.RequirementsVariable)
}

// hideArguments returns the command line to start, without the arguments that logs hide, too.
func hideArguments(line CommandLine, secret *regexp.Regexp, dir string) ([]string, error) {
	shown := RedactArgs(secret, line.Args)
	isSecret := func(i int) bool { return isPrivate(line.Args[i], shown[i]) }
	var options, hidden []string
	for i, arg := range line.Args[:line.Main] {
		if i > 0 && isSecret(i) {
			hidden = append(hidden, arg)
		} else {
			options = append(options, arg)
		}
	}
	program := line.Args[line.Main:]
	inProgram := false
	for i := range program {
		inProgram = inProgram || isSecret(line.Main+i)
	}
	if len(hidden) == 0 && !inProgram {
		return line.Args, nil
	}
	if len(hidden) > 0 {
		file, err := writeArguments(dir, "options", hidden)
		if err != nil {
			return nil, err
		}
		options = append(options, "@"+file)
	}
	if !inProgram {
		return append(options, program...), nil
	}
	// What follows the main class is not expanded, so that is in the file as well.
	file, err := writeArguments(dir, "program", program)
	return append(options, "@"+file), err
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

package scripted

import (
	"bufio"
	"fmt"
	"net"
	"os"
	"os/exec"
	"os/signal"
	"path/filepath"
	"strconv"
	"strings"
	"syscall"
)

// variable makes our own binary run as a scripted driver.
const variable = "FIRESTEEL_SCRIPTED_DRIVER"

// RunIfRequested must be called first in main or TestMain of every program that calls [JavaHome].
// In a process that was started as the java of such a home it runs the scripted driver and never
// returns.
func RunIfRequested() {
	if os.Getenv(variable) == "" {
		return
	}
	code, err := Run(os.Args[1:])
	if err != nil {
		fmt.Fprintln(os.Stderr, "scripted driver:", err)
	}
	os.Exit(code)
}

// JavaHome makes a JAVA_HOME under dir whose java runs every program as a scripted driver. It takes
// the last arguments, which are those of [Controller.Args], and ignores the others, such as a class
// path.
func JavaHome(dir string) (string, error) {
	self, err := os.Executable()
	if err != nil {
		return "", fmt.Errorf("make the Java home of scripted drivers: %w", err)
	}
	home := filepath.Join(dir, "scripted-java")
	if err := os.MkdirAll(filepath.Join(home, "bin"), 0o755); err != nil {
		return "", fmt.Errorf("make the Java home of scripted drivers: %w", err)
	}
	// The hosts of the reference deployment see dir, but may not see this program.
	program := filepath.Join(home, "program")
	if err := os.Link(self, program); err != nil && !os.IsExist(err) {
		if out, err := exec.Command("install", self, program).CombinedOutput(); err != nil {
			return "", fmt.Errorf("copy the program of scripted drivers: %w: %s", err, out)
		}
	}
	// Workers give Java 8 no argument files.
	const version = `[ "$1" != -version ] || exec echo 'openjdk version "1.8.0"'`
	script := fmt.Sprintf("#!/bin/sh\n%s\n%s=1 exec '%s' \"$@\"\n", version, variable,
		strings.ReplaceAll(program, "'", `'\''`))
	syscall.ForkLock.RLock() // a child that inherits the open file would make it "text file busy"
	err = os.WriteFile(filepath.Join(home, "bin", "java"), []byte(script), 0o755)
	syscall.ForkLock.RUnlock()
	if err != nil {
		return "", fmt.Errorf("make the Java home of scripted drivers: %w", err)
	}
	return home, nil
}

// Args returns the arguments of a scripted driver. Each of its processes runs the commands of
// script first; see [Run].
func (c *Controller) Args(name string, script ...string) []string {
	return []string{marker, c.Path, name, strings.Join(script, "\n")}
}

// marker precedes the arguments of a scripted driver.
const marker = "scripted"

// Exit codes of a scripted driver that no command asked for.
const (
	exitLost = 97 // the controller is gone
	exitBad  = 98 // an unknown command, or wrong arguments
)

// Run runs one process of a scripted driver: it connects to the controller, names itself, and
// follows these commands, one a line, until it is told to exit or the controller is gone:
//
//	exit N       exit with this code
//	ignore-term  ignore SIGTERM from now on
//	say WORDS    send a line to the controller
//	print WORDS  write a line to standard output
func Run(args []string) (code int, err error) {
	var path, name, script string
	for i, a := range args {
		if a == marker && i+3 < len(args) {
			path, name, script = args[i+1], args[i+2], args[i+3]
		}
	}
	if path == "" {
		return exitBad, fmt.Errorf("no arguments of a scripted driver in %q", args)
	}
	conn, err := net.Dial("unix", path)
	if err != nil {
		return exitLost, fmt.Errorf("the controller is gone: %w", err)
	}
	dir, err := os.Getwd()
	if err != nil {
		return exitBad, err
	}
	if _, err := fmt.Fprintf(conn, hello+"\n", name, filepath.Base(dir), os.Getpid()); err != nil {
		return exitLost, err
	}
	for line := range strings.Lines(script) {
		if code, exit := follow(conn, strings.TrimSpace(line)); exit {
			return code, nil
		}
	}
	for lines := bufio.NewScanner(conn); lines.Scan(); {
		if code, exit := follow(conn, lines.Text()); exit {
			return code, nil
		}
	}
	return exitLost, nil
}

// follow runs one command, and reports whether the process must exit.
func follow(conn net.Conn, line string) (code int, exit bool) {
	switch command, rest, _ := strings.Cut(line, " "); command {
	case "":
	case "exit":
		code, err := strconv.Atoi(rest)
		if err != nil {
			return exitBad, true
		}
		return code, true
	case "ignore-term":
		signal.Ignore(syscall.SIGTERM)
		_, _ = fmt.Fprintln(conn, "ignore-term") // the next read fails if the controller is gone
	case "say":
		_, _ = fmt.Fprintln(conn, rest)
	case "print":
		fmt.Println(rest)
	default:
		return exitBad, true
	}
	return 0, false
}

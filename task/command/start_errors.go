package command

import (
	"bytes"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"runtime"
	"strings"
	"syscall"
)

// Exit codes where the program has none: those of shells, and of timeout(1).
const (
	exitFailed    = 1
	exitTimeout   = 124
	exitCannotRun = 126
	exitNotFound  = 127
)

// startError says why a program could not be started.
type startError struct {
	code int // exitCannotRun or exitNotFound
	text string
}

func (e *startError) Error() string { return e.text }

func exitCodeOf(err error) int {
	if e, ok := errors.AsType[*startError](err); ok {
		return e.code
	}
	return exitCannotRun
}

// find returns the file of a program as shells find it: by PATH, or relative to the directory if
// the name has a slash.
func find(name string, env []string, dir string) (string, error) {
	if strings.Contains(name, "/") {
		path := name
		if !filepath.IsAbs(path) {
			path = filepath.Join(dir, path)
		}
		info, err := os.Stat(path)
		if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
			return "", &startError{exitNotFound,
				fmt.Sprintf("program %s not found; upload it with --upload", name)}
		}
		if err == nil && (info.IsDir() || info.Mode()&0o111 == 0) {
			return "", &startError{exitCannotRun, fmt.Sprintf("%s is not executable; see chmod +x", name)}
		}
		return path, nil
	}
	path := variable(env, "PATH")
	for _, in := range filepath.SplitList(path) {
		if in == "" || !filepath.IsAbs(in) {
			in = filepath.Join(dir, in)
		}
		file := filepath.Join(in, name)
		if info, err := os.Stat(file); err == nil && info.Mode().IsRegular() && info.Mode()&0o111 != 0 {
			return file, nil
		}
	}
	return "", &startError{exitNotFound, fmt.Sprintf("program %q not found in PATH %s", name, path)}
}

// checkLineEndings rejects a script whose interpreter would not be found because a carriage return
// follows its name.
func checkLineEndings(name, path string) error {
	line, _, _ := strings.Cut(string(head(path)), "\n")
	line, isScript := strings.CutPrefix(line, "#!")
	words := strings.Fields(line)
	if isScript && line == strings.TrimRight(line, " \t\r")+"\r" &&
		(len(words) == 1 || len(words) == 2 && filepath.Base(words[0]) == "env") {
		return &startError{exitNotFound,
			fmt.Sprintf("%s has Windows line endings (CRLF); convert it with dos2unix", name)}
	}
	return nil
}

// explain says why a file that is there could not be started.
func explain(name, path string, err error) error {
	head := head(path)
	switch platform := platformOf(head); {
	case errors.Is(err, syscall.E2BIG):
		return &startError{exitCannotRun, "the arguments and the environment are too long for the kernel"}
	case errors.Is(err, syscall.ENOEXEC) && platform != "" && platform != runtime.GOOS+"/"+runtime.GOARCH:
		return &startError{exitCannotRun, fmt.Sprintf("%s is built for %s, but this is %s/%s", name, platform,
			runtime.GOOS, runtime.GOARCH)}
	case bytes.HasPrefix(head, []byte("\xff\xfe")) || bytes.HasPrefix(head, []byte("\xfe\xff")):
		return &startError{exitCannotRun, fmt.Sprintf("%s is encoded as UTF-16; save it as UTF-8", name)}
	case errors.Is(err, fs.ErrNotExist) && bytes.HasPrefix(head, []byte("#!")):
		line, _, _ := bytes.Cut(head[2:], []byte("\n"))
		return &startError{exitNotFound, fmt.Sprintf("%s needs the interpreter %s, which was not found", name,
			strings.TrimSpace(string(line)))}
	case errors.Is(err, fs.ErrNotExist):
		return &startError{exitNotFound,
			fmt.Sprintf("%s needs a dynamic loader that was not found; link it statically", name)}
	}
	return &startError{exitCannotRun, fmt.Sprintf("cannot start %s: %v", name, cause(err))}
}

func cause(err error) error {
	if e, ok := errors.AsType[syscall.Errno](err); ok {
		return e
	}
	return err
}

// head returns the first bytes of a file.
func head(path string) []byte {
	f, err := os.Open(path)
	if err != nil {
		return nil
	}
	defer f.Close()
	b := make([]byte, 128)
	n, _ := io.ReadFull(f, b)
	return b[:n]
}

// isScript reports whether a file may be a shell script without its first line.
func isScript(path string) bool {
	head := head(path)
	return platformOf(head) == "" && !bytes.Contains(head, []byte{0})
}

// machines are values of e_machine in ELF files, by the names of Go.
var machines = map[uint16]string{0x03: "386", 0x15: "ppc64", 0x16: "s390x", 0x28: "arm", 0x3e: "amd64", 0xb7: "arm64",
	0xf3: "riscv64", 0x102: "loong64"}

// platformOf returns what a program is built for, such as linux/arm64, "" if that is not known.
func platformOf(head []byte) string {
	switch {
	case bytes.HasPrefix(head, []byte("\x7fELF")) && len(head) >= 20:
		machine := uint16(head[18]) | uint16(head[19])<<8
		if head[5] == 2 { // big endian
			machine = uint16(head[19]) | uint16(head[18])<<8
		}
		if name := machines[machine]; name != "" {
			return "linux/" + name
		}
		return fmt.Sprintf("linux on machine %#x", machine)
	case bytes.HasPrefix(head, []byte("MZ")):
		return "windows"
	case bytes.HasPrefix(head, []byte("\xcf\xfa\xed\xfe")), bytes.HasPrefix(head, []byte("\xca\xfe\xba\xbe")):
		return "darwin"
	}
	return ""
}

package cluster

import (
	"crypto/sha256"
	"debug/buildinfo"
	"fmt"
	"io"
	"os"
	"runtime"
	"runtime/debug"
	"strings"
	"sync"
)

// Executable is a program that runs executors, and that workers fetch from the driver.
type Executable struct {
	// Path of the file on the driver's machine.
	Path string
	// Platform is GOOS/GOARCH, such as linux/amd64.
	Platform string

	once   sync.Once
	digest [sha256.Size]byte
	size   int64
	err    error
}

// programVariable names a build of this program for the workers, if they have another platform.
const programVariable = "FIRESTEEL_EXECUTOR_PROGRAM"

// ThisProgram returns the program of this process, or the build of it that the environment names.
func ThisProgram() (*Executable, error) {
	path := os.Getenv(programVariable)
	if path == "" {
		// The link leads to the running program even after its file was replaced.
		return &Executable{Path: "/proc/self/exe", Platform: runtime.GOOS + "/" + runtime.GOARCH}, nil
	}
	info, err := buildinfo.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", programVariable, err)
	}
	settings := map[string]string{}
	for _, s := range info.Settings {
		settings[s.Key] = s.Value
	}
	return &Executable{Path: path, Platform: settings["GOOS"] + "/" + settings["GOARCH"]}, nil
}

// adviseBuild says how to build the program for the platform of the workers.
func (e *Executable) adviseBuild(platform string) string {
	source := "."
	if info, ok := debug.ReadBuildInfo(); ok && info.Path != "command-line-arguments" {
		source = info.Path
	}
	system, architecture, _ := strings.Cut(platform, "/")
	return fmt.Sprintf("the program is built for %s and the workers run %s; run: CGO_ENABLED=0 GOOS=%s GOARCH=%s go "+
		"build -o executor %s && export %s=executor", e.Platform, platform, system, architecture, source,
		programVariable)
}

// Digest returns the SHA-256 and the size of the file, which is read once.
func (e *Executable) Digest() (digest []byte, size int64, err error) {
	e.once.Do(func() {
		f, err := os.Open(e.Path)
		if err != nil {
			e.err = fmt.Errorf("read the program for executors: %w", err)
			return
		}
		defer f.Close()
		h := sha256.New()
		if e.size, e.err = io.Copy(h, f); e.err != nil {
			e.err = fmt.Errorf("read the program for executors: %w", e.err)
			return
		}
		h.Sum(e.digest[:0])
	})
	return e.digest[:], e.size, e.err
}

// Package jdk identifies Java runtimes, and knows which of them can run a Spark version.
package jdk

import (
	"cmp"
	"context"
	"debug/elf"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"regexp"
	"strconv"
	"strings"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/lib/subprocess"
)

// Runtime is a version of Java and its kind of JVM. The zero value is an unknown runtime.
type Runtime struct {
	Version string // such as 17.0.13, 25, 26-ea or 1.8.0_392
	OpenJ9  bool   // otherwise it is HotSpot
}

// String returns a name such as "Java 17.0.13" or "Java 21.0.5 (OpenJ9)".
func (r Runtime) String() string {
	if r.OpenJ9 {
		return "Java " + r.Version + " (OpenJ9)"
	}
	return "Java " + r.Version
}

// Major returns the feature release, such as 8 or 17; 0 if it is unknown.
func (r Runtime) Major() int { return numbers(strings.TrimPrefix(r.Version, "1."))[0] }

var leadingNumbers = regexp.MustCompile(`^(\d{1,4})(?:\.(\d{1,4}))?(?:\.(\d{1,4}))?`)

// numbers returns the first three numbers of a version. Missing ones are 0.
func numbers(version string) (n [3]int) {
	if m := leadingNumbers.FindStringSubmatch(version); m != nil {
		for i := range n {
			n[i], _ = strconv.Atoi(m[i+1]) // it is empty or has at most four digits
		}
	}
	return n
}

var (
	// versionLine matches `openjdk version "17.0.13" 2024-10-15` and `java version "1.8.0_392"`.
	versionLine = regexp.MustCompile(`(?m)^\w+ version "(\d[^"]*)"`)
	// releaseLine matches the version in an installation's release file.
	releaseLine = regexp.MustCompile(`(?m)^JAVA_VERSION="(\d[^"]*)"`)
	// OpenJ9 is named by the VM's line of java -version, and by several keys of the release file.
	// Its lib/server/libjvm.so exists, as HotSpot's does.
	openJ9 = regexp.MustCompile(`(?im)^(Eclipse OpenJ9|IBM J9) VM|^(JVM_VARIANT|SOURCE|MODULES)=.*openj9`)
)

func parse(text string, version *regexp.Regexp) Runtime {
	m := version.FindStringSubmatch(text)
	if m == nil {
		return Runtime{}
	}
	return Runtime{Version: m[1], OpenJ9: openJ9.MatchString(text)}
}

// ParseVersion returns the runtime that the output of java -version describes.
func ParseVersion(output string) Runtime { return parse(output, versionLine) }

// Installation is a runtime and its directory.
type Installation struct {
	Runtime
	Home string
}

// Java returns the path of the installation's java executable.
func (i Installation) Java() string { return filepath.Join(i.Home, "bin", "java") }

// Find returns the installation of a java executable, without running it. It fails for a wrapper
// script, and then returns an unknown runtime.
func Find(java string) (Installation, error) {
	path, err := filepath.EvalSymlinks(java)
	if err != nil {
		return Installation{}, err
	}
	found := Installation{Home: filepath.Dir(filepath.Dir(path))}
	release := readRelease(found.Home)
	if filepath.Base(found.Home) == "jre" { // Java 8 has it inside the JDK
		release = cmp.Or(release, readRelease(filepath.Dir(found.Home)))
	}
	found.Runtime = parse(release, releaseLine)
	if found.Version == "" || path != found.Java() {
		return Installation{}, fmt.Errorf("%s is a wrapper, or not part of a Java installation", java)
	}
	return found, nil
}

// Identify returns the runtime of a trusted java executable, which it runs if the installation has no release
// file. It does not run a wrapper script, and then returns an unknown runtime.
func Identify(ctx context.Context, java string) Runtime {
	if found, err := Find(java); err == nil {
		return found.Runtime
	}
	program, err := elf.Open(java)
	if err != nil {
		return Runtime{}
	}
	defer program.Close()
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	output, _ := subprocess.Command(ctx, java, "-version").CombinedOutput() // a failure names no version
	return ParseVersion(string(output))
}

// readRelease returns the beginning of an installation's release file; "" if it cannot be read. An
// application can choose the installation, so the file may be a pipe or a device.
func readRelease(home string) string {
	f, err := os.OpenFile(filepath.Join(home, "release"), os.O_RDONLY|syscall.O_NONBLOCK, 0)
	if err != nil {
		return ""
	}
	defer f.Close()
	if info, err := f.Stat(); err != nil || !info.Mode().IsRegular() {
		return ""
	}
	text, _ := io.ReadAll(io.LimitReader(f, 64<<10)) // the caller reports a missing version
	return string(text)
}

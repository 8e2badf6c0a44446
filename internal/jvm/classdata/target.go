package classdata

import (
	"crypto/sha256"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/spark/jdk"
)

const (
	// layoutVersion changes with the files of an entry and with the way in which they are built.
	layoutVersion = 1
	// minJava is the first long-term release that archives application classes.
	minJava = 11
	// minLargeHeapJava is the first that archives classes without compressed pointers (JDK-8232069).
	minLargeHeapJava = 15
)

// Home is a Spark home of the worker. Nothing in it comes from an application.
type Home struct {
	Dir, Version, Scala string
	Java                string // the worker's java for this home
	// Front and Jars are the class path of a JVM without application settings, as in [JVM].
	Front, Jars   []string
	ModuleOptions []string
	Env           map[string]string // the worker's environment for this home
}

// findJDK returns the installation of a java executable, and an error if it cannot use archives.
func findJDK(java string) (jdk.Installation, error) {
	found, err := jdk.Find(java)
	switch {
	case err != nil:
		return found, fmt.Errorf("%w; set JAVA_HOME to Java %d or later", err, minJava)
	case found.OpenJ9:
		return found, errors.New("archives require a HotSpot JVM, and this is OpenJ9")
	case found.Major() < minJava:
		return found, fmt.Errorf("archives require Java %d or later", minJava)
	}
	return found, nil
}

// systemJava returns the real path of a java executable that only root can change. The worker builds with
// an application's choice of Java only then.
func systemJava(java string) (string, error) {
	java, err := filepath.EvalSymlinks(java)
	if err != nil {
		return "", err
	}
	for path := java; filepath.IsAbs(path); path = filepath.Dir(path) {
		if info, err := os.Lstat(path); err != nil || !trusted.OnlyWritableBy(info, 0) {
			break
		}
		if path == "/" {
			return java, nil
		}
	}
	return "", fmt.Errorf("the application's Java %s can be changed by accounts other than root", java)
}

// target identifies an archive.
type target struct {
	home        *Home
	jdk         jdk.Installation
	largeHeap   bool
	slot, state string
}

// newTarget reads the state of the files that a JVM compares with those of an archive.
func newTarget(home *Home, java string, largeHeap bool) (t target, err error) {
	t = target{home: home, largeHeap: largeHeap}
	if t.jdk, err = findJDK(java); err != nil {
		return t, err
	}
	if largeHeap && t.jdk.Major() < minLargeHeapJava {
		return t, fmt.Errorf("archives for large heaps require Java %d or later", minLargeHeapJava)
	}
	jars, err := expand(home.Jars)
	if err != nil {
		return t, err
	}
	state := sha256.New()
	fmt.Fprintln(state, layoutVersion, trainingSum(), untrained, t.jdk.Version)
	jvm := []string{filepath.Join(t.jdk.Home, "lib", "modules"),
		filepath.Join(t.jdk.Home, "lib", "server", "libjvm.so")}
	for _, path := range append(jvm, jars...) {
		info, err := os.Stat(path)
		if err != nil {
			return t, err
		}
		fmt.Fprintln(state, path, info.Size(), info.ModTime().UnixNano())
	}
	slot := sha256.Sum256([]byte(home.Dir + "\x00" + t.jdk.Home))
	t.slot, t.state = fmt.Sprintf("%x", slot[:8]), fmt.Sprintf("%x", state.Sum(nil)[:8])
	return t, nil
}

func (t target) layout() string {
	if t.largeHeap {
		return "large"
	}
	return "small"
}

// name returns the name of the entry's directory.
func (t target) name() string { return t.slot + "-" + t.state + "-" + t.layout() }

// expand replaces each DIR/* of a class path with the jars in DIR. Like the java launcher, it keeps the
// order of the directory.
func expand(classPath []string) (entries []string, err error) {
	for _, entry := range classPath {
		if filepath.Base(entry) != "*" {
			entries = append(entries, entry)
			continue
		}
		names, err := listDir(filepath.Dir(entry))
		if err != nil && !errors.Is(err, fs.ErrNotExist) {
			return nil, err
		}
		for _, name := range names {
			if strings.HasSuffix(name, ".jar") || strings.HasSuffix(name, ".JAR") {
				entries = append(entries, filepath.Join(filepath.Dir(entry), name))
			}
		}
	}
	return entries, nil
}

// listDir returns the names in a directory, unsorted.
func listDir(dir string) ([]string, error) {
	f, err := os.OpenFile(dir, os.O_RDONLY|syscall.O_DIRECTORY, 0)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	return f.Readdirnames(-1)
}

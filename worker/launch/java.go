package launch

import (
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/jdk"
)

// ErrNoJava is returned if no Java is found.
var ErrNoJava = errors.New("no java found")

// FindJava returns the java executable for executors: $JAVA_HOME/bin/java, or else the first java
// on the PATH. (Spark would fall back to the JVM of its Worker.)
func FindJava(env config.Env) (string, error) {
	if home := env.Get("JAVA_HOME"); home != "" {
		path := filepath.Join(home, "bin", "java")
		if !isExecutable(path) {
			return "", fmt.Errorf("%w: JAVA_HOME is %s, but %s is not an executable file; correct JAVA_HOME", ErrNoJava,
				home, path)
		}
		return path, nil
	}
	for _, dir := range filepath.SplitList(env.Get("PATH")) {
		if path := filepath.Join(dir, "java"); filepath.IsAbs(path) && isExecutable(path) {
			return path, nil
		}
	}
	return "", fmt.Errorf("%w: set JAVA_HOME, or put java on the PATH of the worker (%s)", ErrNoJava,
		strings.TrimSpace("PATH="+env.Get("PATH")))
}

func isExecutable(path string) bool {
	if st, err := os.Stat(path); err != nil || st.IsDir() {
		return false
	}
	_, err := exec.LookPath(path)
	return err == nil
}

// checkOwnJava rejects an application's own JAVA_HOME if that Java corrupts data. With such a Java of its own, the
// worker has a broken installation, and gets no Spark work.
func checkOwnJava(p *preparation) error {
	if p.command.Environment["JAVA_HOME"] == "" {
		return nil
	}
	java, _ := p.builder().java() // the start reports a missing one
	found, _ := jdk.Find(java)    // a wrapper has no version
	if err := found.CheckDefects(java).Err(); err != nil {
		return userError{fmt.Errorf("unusable JAVA_HOME: %w", err)}
	}
	return nil
}

// Package hadoopjvm installs the Java program that reads a file with the Hadoop libraries of a Spark
// home, and implements the worker's side of its protocol.
package hadoopjvm

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"os"
	"path/filepath"

	"github.com/firesteel/firesteel/internal/jvm/jars"
	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/trusted"
)

// Install writes the jar into dir, readable by all accounts, and returns its path. The name depends
// on the content, so workers of different versions can share the directory.
func Install(dir string) (string, error) {
	jar := jars.HadoopFetch.Bytes()
	sum := sha256.Sum256(jar)
	path := filepath.Join(dir, fmt.Sprintf(".hadoop-fetch-%x.jar", sum[:6]))
	if err := trusted.Check(path); err != nil { // its owner could change it after the comparison
		return "", err
	}
	if have, err := os.ReadFile(path); err == nil && bytes.Equal(have, jar) {
		return path, nil
	}
	return path, atomicfile.WriteUnsynced(path, jar, 0o644)
}

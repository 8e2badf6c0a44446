//go:build realspark

package e2e

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/cluster"
)

// TestRestartGetsMastersThatWereAdded submits a supervised driver to a cluster of one master, which then grows.
func TestRestartGetsMastersThatWereAdded(t *testing.T) {
	s := newMasters(t, cluster.Config{Masters: 1, Workers: 1, Homes: suite.releases})
	s.must(s.Start())
	_, err := s.WaitWhole(s.ctx)
	s.must(err)
	df := s.driverFixture()

	javaHome := t.TempDir()
	arguments := filepath.Join(javaHome, "arguments")
	s.must(os.Mkdir(filepath.Join(javaHome, "bin"), 0o755))
	s.must(os.WriteFile(filepath.Join(javaHome, "bin", "java"), []byte("#!/bin/sh\n"+
		`{ echo "$@"; cat .arguments-*; } >`+arguments+"\nexec "+df.java+`/bin/java "$@"`), 0o755))
	d := df.scripted("stream").With("spark.driver.supervise", "true")
	d.Environment["JAVA_HOME"] = javaHome
	id := df.submit(0, d)
	process := df.process("stream", 1)

	added, err := s.AddMaster("m2")
	s.must(err)
	s.must(added.Start())
	_, err = s.WaitWhole(s.ctx)
	s.must(err)

	// The worker hears of the master a moment after the leader, so a restart can precede that.
	const maxStarts = 5
	for start := 2; ; start++ {
		df.send(process, "exit 1", "")
		process = df.process("stream", start)
		got, err := os.ReadFile(arguments)
		s.must(err)
		if strings.Contains(string(got), added.Spark()) {
			break
		} else if start == maxStarts {
			t.Fatalf("the driver does not get the master %s:\n%s", added.Spark(), got)
		}
	}
	df.kill(0, id)
}

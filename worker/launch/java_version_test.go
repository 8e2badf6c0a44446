package launch

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/worker/process"
	"github.com/firesteel/firesteel/worker/sandbox/account"
	"github.com/firesteel/firesteel/worker/workertest"
)

// launchWithSecret starts java with a secret option, and returns its standard output.
func launchWithSecret(t *testing.T, java string, runAs *account.Account) string {
	t.Helper()
	dir := t.TempDir()
	if err := runAs.Give(dir); err != nil {
		t.Fatal(err)
	}
	cfg := Config{Launcher: newLauncher(t), Redaction: secrets}
	line := CommandLine{Args: []string{java, "-Da.secret=x", "Main"}, Main: 2,
		Env: []string{"PATH=" + os.Getenv("PATH"), "JAVA_TOOL_OPTIONS=-javaagent:for-spark.jar"}}
	child, err := cfg.start(launchRequest{name: "a", line: line, dir: dir, runAs: runAs, start: process.Start},
		workertest.Silent())
	if err != nil {
		t.Fatal(err)
	}
	<-child.Exited()
	child.ended(workertest.Silent())
	return workertest.ReadFile(t, filepath.Join(dir, "stdout"))
}

// writeJava writes a java that runs a script for -version, and otherwise prints its arguments.
func writeJava(t *testing.T, path, onVersion string) {
	t.Helper()
	workertest.WriteFile(t, path, "#!/bin/sh\nif [ \"$1\" = -version ]; then\n"+onVersion+"\nexit\nfi\necho \"$@\"\n",
		0o755)
}

func TestArgumentFilesDependOnJavaVersion(t *testing.T) {
	t.Parallel()
	for output, wantFile := range map[string]bool{
		`openjdk version "1.8.0_472"`:                                false,
		`java version "1.8.0_202"`:                                   false,
		"Warning: version \"9\" of a tool\njava version \"1.8.0_5\"": false,
		`openjdk version "9"`:                                        true,
		`openjdk version "17.0.13" 2024-10-15`:                       true,
		`openjdk version "25-ea" 2025-09-16`:                         true,
		"unknown":                                                    true,
	} {
		java := filepath.Join(t.TempDir(), "jre", "bin", "java")
		writeJava(t, java, `[ -z "$JAVA_TOOL_OPTIONS" ] && echo '`+output+`' >&2`)
		args := launchWithSecret(t, java, nil)
		if strings.HasPrefix(args, "@") != wantFile || strings.HasPrefix(args, "-Da.secret=x Main") == wantFile {
			t.Errorf("%q: java got %q, want an argument file: %v", output, args, wantFile)
		}
	}
}

func TestJavaVersionIsCachedUntilJavaChanges(t *testing.T) {
	t.Parallel()
	java, calls := filepath.Join(t.TempDir(), "java"), filepath.Join(t.TempDir(), "calls")
	writeJava(t, java, `echo 8 >>`+calls+`; echo 'openjdk version "1.8.0_472"'`)
	launchWithSecret(t, java, nil)
	launchWithSecret(t, java, nil)
	writeJava(t, java, `echo 21 >>`+calls+`; echo 'openjdk version "21"'`)
	if args := launchWithSecret(t, java, nil); !strings.HasPrefix(args, "@") {
		t.Errorf("the new java got %q", args)
	}
	if got := workertest.ReadFile(t, calls); got != "8\n21\n" {
		t.Errorf("calls of java -version: %q", got)
	}
}

// A submitter can choose the java, so it never runs with the worker's privileges.
func TestJavaVersionRunsAsTheAccount(t *testing.T) {
	t.Parallel()
	workertest.OtherUsers(t)
	java := filepath.Join(t.TempDir(), "java")
	writeJava(t, java, `[ "$(id -u)" = 70001 ] && echo 'openjdk version "1.8.0_472"'`)
	if args := launchWithSecret(t, java, &account.Account{UID: 70001, GID: 70001}); strings.HasPrefix(args, "@") {
		t.Errorf("java -version did not run as the account: java got %q", args)
	}
}

func TestOwnJavaThatCorruptsDataIsRejected(t *testing.T) {
	t.Parallel()
	for version, want := range map[string]fsm.DriverState{"25.0.2": fsm.DriverError, "25.0.3": fsm.DriverFinished} {
		home := workertest.FakeJava(t, "")
		workertest.WriteFile(t, filepath.Join(home, "release"), `JAVA_VERSION="`+version+`"`, 0o644)
		f, s := newDrivers(t, "", nil), driverSpec(t)
		s.Command.Environment = map[string]string{"JAVA_HOME": home}
		f.Start(s)
		f.expect(fsm.DriverRunning)
		r := f.expect(want)
		isRejected := !r.Transient && strings.Contains(r.Message, "upgrade to Java 25.0.3")
		if want == fsm.DriverError && !isRejected {
			t.Errorf("Java %s: report = %+v, want a final error with the remedy", version, r)
		}
	}
}

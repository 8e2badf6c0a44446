package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/chaos/spark"
	"github.com/firesteel/firesteel/worker/internal/workertest"
)

var secrets = regexp.MustCompile("(?i)secret|password")

// java gets all arguments as they were, and a command line without secrets.
func TestArgumentsWithSecrets(t *testing.T) {
	t.Parallel()
	home, err := spark.JavaHome()
	if err != nil {
		t.Skip(err)
	}
	java := filepath.Join(home, "bin", "java")
	const strange = `s3kr1t "cr' \et` + "\n#@x"
	dir := t.TempDir()
	workertest.WriteFile(t, filepath.Join(dir, "Main.java"), `public class Main {
	public static void main(String[] args) throws Exception {
		System.out.print(System.getProperty("a.secret") + "|" + System.getProperty("b") + "|" + String.join("|", args));
		var line = java.nio.file.Path.of("/proc/self/cmdline");
		System.out.print("|" + new String(java.nio.file.Files.readAllBytes(line)));
	}
}`, 0o644)
	if out, err := exec.Command(java, "-m", "jdk.compiler/com.sun.tools.javac.Main", "-d", dir,
		filepath.Join(dir, "Main.java")).CombinedOutput(); err != nil {
		t.Fatalf("compile the fixture: %v\n%s", err, out)
	}
	options := []string{java, "-XX:TieredStopAtLevel=1", "-cp", dir, "-Da.secret=" + strange, "-Db=2"}
	for _, program := range [][]string{
		{"Main", "--conf", "x=1"}, {"Main", "--conf", "x.password=" + strange, "@y"},
	} {
		line := CommandLine{Args: slices.Concat(options, program), Main: len(options)}
		for range 2 { // a supervised driver is started again
			args, err := hideArguments(line, secrets, dir)
			if err != nil {
				t.Fatal(err)
			}
			out, err := exec.Command(args[0], args[1:]...).CombinedOutput()
			if err != nil {
				t.Fatalf("%q: %v\n%s", args, err, out)
			}
			want := strange + "|2|" + strings.Join(program[1:], "|") + "|"
			seen, ok := strings.CutPrefix(string(out), want)
			if !ok || strings.Contains(seen, "s3kr1t") || !strings.Contains(seen, "-Db=2") {
				t.Errorf("it got %q, want %q and a command line without secrets", out, want)
			}
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, argumentsPrefix+"*"))
	if err != nil || len(files) != 2 {
		t.Fatalf("files %q, %v", files, err)
	}
	for _, f := range files {
		if info, err := os.Stat(f); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", f, info, err)
		}
	}
	plain := CommandLine{Args: []string{java, "-Db=2", "Main", "x"}, Main: 2}
	if args, err := hideArguments(plain, secrets, dir); err != nil || !slices.Equal(args, plain.Args) {
		t.Errorf("without secrets: %q, %v", args, err)
	}
}

func TestRequirementsStayOffTheCommandLine(t *testing.T) {
	t.Parallel()
	for option, logged := range map[string]bool{
		"-Dspark.jars=https://s3kr1t@h/a.jar":                            false,
		"-Dspark.firesteel.python.requirements=git+https://s3kr1t@h/a":   false,
		"-Dspark.firesteel.python.requirements.secret.A=s3kr1t":          false,
		"-Dspark.executorEnv.FIRESTEEL_REQUIREMENTS_SECRET_NAME=s3kr1t":  false,
		"-Dspark.firesteel.python.requirements=-i https://h/s3kr1t":      true,
		"-Dspark.executorEnv.FIRESTEEL_REQUIREMENTS=-i https://h/s3kr1t": true,
	} {
		line, custom := CommandLine{Args: []string{"java", option, "Main"}, Main: 2}, regexp.MustCompile("custom")
		args, err := hideArguments(line, custom, t.TempDir())
		if err != nil || !hasSecretArguments(line, custom) || slices.Contains(args, option) {
			t.Errorf("%s is on the command line %q (%v)", option, args, err)
		}
		if shown := RedactArgs(custom, line.Args)[1]; strings.Contains(shown, "s3kr1t") != logged {
			t.Errorf("%s is logged as %s", option, shown)
		}
	}
}

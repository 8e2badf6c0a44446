package launch

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/worker/workertest"
)

var secrets = regexp.MustCompile("(?i)secret|password")

// java gets all arguments as they were, and a command line without secrets or settings.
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
		for (String key : new String[] {"a.secret", "b", "c"}) System.out.print(System.getProperty(key) + "|");
		System.out.print(String.join("|", args));
		var line = java.nio.file.Path.of("/proc/self/cmdline");
		System.out.print("|" + new String(java.nio.file.Files.readAllBytes(line)));
	}
}`, 0o644)
	if out, err := exec.Command(java, "-m", "jdk.compiler/com.sun.tools.javac.Main", "-d", dir,
		filepath.Join(dir, "Main.java")).CombinedOutput(); err != nil {
		t.Fatalf("compile the fixture: %v\n%s", err, out)
	}
	own := filepath.Join(dir, "own")
	workertest.WriteFile(t, own, "-Db=from-the-file -Dc=overridden", 0o644)
	classes := filepath.Join(dir, "jars")
	workertest.WriteZip(t, filepath.Join(classes, "main.jar"),
		map[string]string{"Main.class": workertest.ReadFile(t, filepath.Join(dir, "Main.class"))})
	options := []string{java, "-XX:TieredStopAtLevel=1", "-cp", classes + "/*", "-Da.secret=" + strange, "-Db=2",
		"@" + own, "-Dc=c0nf"}
	for _, c := range []struct {
		level   privacy
		program []string
		visible bool
	}{
		{publicLine, []string{"Main", "--conf", "x=arg"}, true},
		{privateOptions, []string{"Main", "--conf", "x=arg"}, true},
		{privateOptions, []string{"Main", "x=arg", "--conf", "x.password=" + strange, "@y"}, false},
		{privateProgram, []string{"Main", "x=arg", "", "@@y", "*", "\t#ü", strings.Repeat(`\"`, 5000)}, false},
	} {
		line := CommandLine{Args: slices.Concat(options, c.program), Main: len(options)}
		args, err := hideArguments(line, secrets, c.level, dir) // it replaces the files of the previous start
		if err != nil {
			t.Fatal(err)
		}
		cmd := exec.Command(args[0], args[1:]...)
		cmd.Env = append(os.Environ(), "LC_ALL=C.UTF-8")
		out, err := cmd.CombinedOutput()
		if err != nil {
			t.Fatalf("%q: %v\n%s", args, err, out)
		}
		want := strange + "|from-the-file|c0nf|" + strings.Join(c.program[1:], "|") + "|"
		seen, ok := strings.CutPrefix(string(out), want)
		if !ok || strings.Contains(seen, "s3kr1t") || strings.Contains(seen, "c0nf") ||
			strings.Contains(seen, classes) || strings.Contains(seen, "x=arg") != c.visible {
			t.Errorf("%+.80v: it got %.400q, want %.400q and a command line without settings", c, out, want)
		}
	}
	files, err := filepath.Glob(filepath.Join(dir, argumentsPrefix+"*"))
	if err != nil || len(files) != 3 {
		t.Fatalf("files %q, %v", files, err)
	}
	for _, f := range files {
		if info, err := os.Stat(f); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", f, info, err)
		}
	}
	plain := CommandLine{Args: []string{java, "-Db=2", "Main", "x"}, Main: 2}
	if hasPrivateArguments(plain, secrets, publicLine) || !hasPrivateArguments(plain, secrets, privateOptions) {
		t.Error("a command line without secrets must be hidden if, and only if, it has an owner")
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
		args, err := hideArguments(line, custom, publicLine, t.TempDir())
		if err != nil || !hasPrivateArguments(line, custom, publicLine) || slices.Contains(args, option) {
			t.Errorf("%s is on the command line %q (%v)", option, args, err)
		}
		if shown := RedactArgs(custom, line.Args)[1]; strings.Contains(shown, "s3kr1t") != logged {
			t.Errorf("%s is logged as %s", option, shown)
		}
	}
}

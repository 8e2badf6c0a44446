package spark

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/spark/jdk"
)

// The releases that scripts/setup installs are those that the tests look for.
func TestReleasesOfSetup(t *testing.T) {
	t.Parallel()
	script, err := os.ReadFile(filepath.Join("..", "..", "..", "scripts", "setup"))
	if err != nil {
		t.Fatal(err)
	}
	for name, versions := range map[string][]string{"default_releases": DefaultVersions, "all_releases": AllVersions} {
		if line := fmt.Sprintf("\n%s=(%s)\n", name, strings.Join(versions, " ")); !strings.Contains(string(script),
			line) {
			t.Errorf("scripts/setup does not say %q", strings.TrimSpace(line))
		}
	}
}

// scripts/setup accepts the JDKs that workers accept, and prefers the same ones as the tests.
func TestJavasOfSetup(t *testing.T) {
	t.Parallel()
	const functions = `source <(sed -n '/^spark_javas() {/,/^}/p; /^preferred_javas=/p' ../../../scripts/setup)
echo "[${preferred_javas[*]}]"
for version; do echo "[$(spark_javas "$version")]"; done`
	want := fmt.Sprintln(preferredJavas)
	for _, version := range AllVersions {
		want += fmt.Sprintln(jdk.SupportedBy(version))
	}
	out, err := exec.Command("bash", append([]string{"-ec", functions, "bash"}, AllVersions...)...).CombinedOutput()
	if err != nil || string(out) != want {
		t.Errorf("%v; got:\n%swant:\n%s", err, out, want)
	}
}

func TestSetupExplainsItsChoiceOfJava(t *testing.T) {
	t.Parallel()
	unsupported := t.TempDir()
	script := "#!/bin/sh\necho 'openjdk version \"23.0.1\"' >&2\n"
	if err := writeProgram(filepath.Join(unsupported, "bin", "java"), script); err != nil {
		t.Fatal(err)
	}
	java, err := JavaHome()
	if err != nil {
		t.Skip(err)
	}
	for variable, want := range map[string]string{
		"JAVA_HOME=/missing":          "instead of JAVA_HOME, because /missing/bin/java does not exist",
		"JAVA_HOME=" + unsupported:    "instead of JAVA_HOME, because Spark 4.3.0 cannot run on the JDK 23",
		"_JAVA_OPTIONS=-XX:Unknown=1": "Unrecognized VM option 'Unknown=1'",
	} {
		cmd := exec.CommandContext(t.Context(), "../../../scripts/setup", "--packages-only", "4.3.0")
		cmd.Env = append(os.Environ(), "PATH="+filepath.Join(java, "bin")+":"+os.Getenv("PATH"), variable)
		if out, err := cmd.CombinedOutput(); !strings.Contains(string(out), want) {
			t.Errorf("with %s: want %q, got %v:\n%s", variable, want, err, out)
		}
	}
}

func TestPreferredJava(t *testing.T) {
	t.Parallel()
	dir := t.TempDir()
	for _, version := range []string{"11.0.2", "17.0.9", "21.0.5", "21.0.6", "25", "26"} {
		script := "#!/bin/sh\necho 'openjdk version \"" + version + "\"' >&2\n"
		if err := writeProgram(filepath.Join(dir, version, "bin", "java"), script); err != nil {
			t.Fatal(err)
		}
	}
	for installed, want := range map[string]string{"25 17.0.9": "17.0.9", "25 21.0.6 21.0.5": "21.0.6",
		"missing 11.0.2 25": "25", "26 11.0.2": "11.0.2", "26": "."} {
		var homes []string
		for name := range strings.FieldsSeq(installed) {
			homes = append(homes, filepath.Join(dir, name))
		}
		if got := filepath.Base(preferredJava(homes)); got != want {
			t.Errorf("of %s: got %s, want %s", installed, got, want)
		}
	}
}

func TestChosen(t *testing.T) {
	cache := t.TempDir()
	t.Setenv("FIRESTEEL_CACHE", cache)
	for _, v := range AllVersions {
		home := filepath.Join(cache, "spark-"+v, "lib", "python3.11", "site-packages", "pyspark")
		if err := os.MkdirAll(home, 0o755); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(cache, "spark-"+v, ".complete"), nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for choice, want := range map[string][]string{"": DefaultVersions, "all": AllVersions,
		"4.1.4,4.2.1": {"4.1.4", "4.2.1"}, "9.9.9": nil} {
		t.Setenv(ChoiceVariable, choice)
		got, err := Chosen()
		if len(got) != len(want) || (err != nil) != (want == nil) {
			t.Errorf("%q: got %v, %v", choice, got, err)
		}
		for i := range got {
			if got[i].Version != want[i] {
				t.Errorf("%q: got %v, want %v", choice, got, want)
			}
		}
	}
}

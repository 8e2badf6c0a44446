package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

const samplePlan = `# A comment.
[gate waiting] Tests that wait
minutes 30
FIRESTEEL_SPARK_RELEASES=4.3.0
setup --archives
test e2e TestNightly

[recipes] Recipes
minutes 8
guards worker
setup --long
test e2e TestRecipe
  TestOther
FIRESTEEL_FULL=yes
phase tour tour

[corpus] The corpus
minutes 30
guards worker config/
test e2e TestCorpus

[launch] Launches
minutes 4
guards worker/launch
phase tour

[cloud] Needs a cloud
minutes 1
manual
guards config
test e2e TestCloud
`

var sampleFiles = map[string]string{
	planFile:    samplePlan,
	claimsFile:  "| Claim | Test |\n|---|---|\n| Schedules | `TestNightly` |\n",
	"README.md": "# F\n\n## Features\n\n- [schedules](docs/schedules.md)\n\n## Other\n\n[page](page.md)\n",
	"e2e/a_test.go": "//go:build realspark\n\npackage e2e\nfunc TestMain(m *M) {}\nfunc TestNightly(t *T) {}\n" +
		"func TestOther(t *T) {}\nfunc TestCorpus(t *T) {}\nfunc TestCloud(t *T) {}\n" +
		"const source = `\nfunc TestInAString(t *T) {}`\n",
	"e2e/b_test.go":            "//go:build realspark && recipes\n\npackage e2e\nfunc TestRecipe(t *T) {}\n",
	"e2e/testdata/c_test.go":   "//go:build realspark\n\npackage c\nfunc TestData(t *T) {}\n",
	"config/a_test.go":         "package config\nfunc TestUnit(t *T) {}\n",
	"config/b_test.go":         "//go:build !realspark\n\npackage config\nfunc TestWithoutSpark(t *T) {}\n",
	"worker/launch/a.go":       "package launch\n",
	"scripts/testing/tests.sh": "phase_tour() { echo tour; }\nphase_vet() { echo vet; }\n",
}

// sample is a source tree.
type sample struct {
	*testing.T
	root string
}

func newSample(t *testing.T) sample {
	s := sample{t, t.TempDir()}
	for name, text := range sampleFiles {
		s.write(name, text)
	}
	return s
}

func (s sample) write(name, text string) {
	s.Helper()
	file := filepath.Join(s.root, name)
	if err := os.MkdirAll(filepath.Dir(file), 0o755); err != nil {
		s.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o644); err != nil {
		s.Fatal(err)
	}
}

// wantOutput checks the output of a command, and returns its report.
func (s sample) wantOutput(command, want string) string {
	s.Helper()
	var out, report strings.Builder
	err := run(&out, &report, s.root, strings.Fields(command))
	if got := strings.TrimSpace(out.String()); err != nil || got != want {
		s.Errorf("%s printed\n%s\n(%v), want\n%s", command, got, err, want)
	}
	return report.String()
}

func (s sample) wantError(command, want string) {
	s.Helper()
	err := run(s.Output(), s.Output(), s.root, strings.Fields(command))
	if err == nil || !strings.Contains(err.Error(), want) {
		s.Errorf("%s: got the error %v, want %q", command, err, want)
	}
}

func TestNamesSelectSteps(t *testing.T) {
	const (
		e2e     = "listed_tests ./e2e -tags=realspark"
		nightly = e2e + " -timeout=90m TestNightly"
		corpus  = e2e + " -timeout=90m TestCorpus"
		gate    = "gate/waiting;waiting-e2e;--archives 4.3.0;FIRESTEEL_SPARK_RELEASES=4.3.0;" + nightly + ";waiting-e2e"
		recipes = "recipes;recipes-e2e;--long --storage;;" + e2e +
			",recipes -timeout=60m TestRecipe TestOther;recipes-e2e\n" +
			"recipes;recipes-tour;--long;FIRESTEEL_FULL=yes;phase_tour;recipes-tour\n" +
			"recipes;recipes-tour-2;--long;FIRESTEEL_FULL=yes;phase_tour;recipes-tour-2"
		spark3 = "FIRESTEEL_SPARK_RELEASES=3.4.4,3.5.9"
	)
	clean, windows := newSample(t), newSample(t)
	for name, text := range sampleFiles {
		windows.write(name, strings.ReplaceAll(text, "\n", "\r\n"))
	}
	windows.write(planFile, "\ufeff"+strings.ReplaceAll(samplePlan, "\n", " \r\n"))
	for _, s := range []sample{clean, windows} {
		s.wantOutput("check", "")
		for _, c := range []struct{ names, want string }{
			{"gate", gate},
			{"recipes", recipes},
			{"recipes recipes", recipes},
			{"all", gate + "\n" + recipes + "\ncorpus;corpus-e2e;;;" + corpus + ";corpus-e2e\n" +
				"launch;launch-tour;;;phase_tour;launch-tour"},
			{"recipes-tour-2", "recipes-tour-2;recipes-tour-2;--long;FIRESTEEL_FULL=yes;phase_tour;recipes-tour-2"},
			{"tour vet", "tour;tour;--long;;phase_tour;tour\nvet;vet;;;phase_vet;vet"},
			{"TestOther", "TestOther;TestOther;--long;;" + e2e + " -timeout=60m TestOther;TestOther"},
			{"TestUnit", "TestUnit;TestUnit;;;listed_tests ./config -tags= -timeout=60m TestUnit;TestUnit"},
			{"corpus FIRESTEEL_PART=2/2 corpus", "corpus;corpus-e2e;;;" + corpus + ";corpus-e2e\n" +
				"corpus;corpus-e2e-2;;FIRESTEEL_PART=2/2;" + corpus + ";FIRESTEEL_PART=2/2 corpus-e2e"},
			{spark3 + " TestNightly", "TestNightly;TestNightly;--archives 3.4.4 3.5.9;" +
				"FIRESTEEL_SPARK_RELEASES=4.3.0 " + spark3 + ";" + nightly + ";" + spark3 + " TestNightly"},
		} {
			s.wantOutput("steps "+c.names, c.want)
		}
	}
	clean.wantError("steps corpus recipe", `unknown suite or test "recipe"`)
	clean.wantError("steps corpus FIRESTEEL_SEED=2", "must precede")
}

func TestCheckFindsMistakes(t *testing.T) {
	for _, c := range []struct{ file, old, new, want string }{
		{claimsFile, "TestNightly", "TestUnit", "in no suite: TestUnit (Schedules)"},
		{claimsFile, "`TestNightly`", "none", "claim without a test: Schedules"},
		{"README.md", "- ", "- [secrets](s.md), ", "is not in docs/internals/claims.md: secrets"},
		{"README.md", "## Features", "## Functions", `section "Features" of README.md not found`},
		{planFile, "TestOther", "TestRenamed", "plan.txt:12: test not found: e2e TestRenamed"},
		{planFile, "TestOther", "", "test is in no suite: e2e TestOther"},
		{planFile, "  TestOther", "TestOther", `plan.txt:13: invalid entry "TestOther"`},
		{planFile, "[recipes]", "[my recipes]", "plan.txt:8: invalid header"},
		{planFile, "[launch]", "[corpus]", "duplicate name corpus"},
		{planFile, "[launch]", "[vet]", "more than one suite, step or phase: vet"},
		{planFile, "# A comment.", "test e2e TestOther", "entry outside a suite"},
		{planFile, "phase tour", "phase trip", "phase not found: trip"},
		{planFile, "minutes 8", "minutes 7.5", `invalid minutes "7.5"`},
		{planFile, "minutes 8", "", "suite recipes requires minutes"},
		{planFile, "worker/launch", "worker/start", "guarded path of suite launch not found: worker/start"},
	} {
		s := newSample(t)
		s.write(c.file, strings.Replace(sampleFiles[c.file], c.old, c.new, 1))
		s.wantError("check", c.want)
	}
}

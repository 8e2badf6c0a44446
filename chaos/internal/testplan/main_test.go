package main

import (
	"os/exec"
	"strings"
	"testing"
	"testing/fstest"
)

const samplePlan = `# A comment.
[gate waiting] Tests that wait
FIRESTEEL_SPARK_RELEASES=4.3.0
setup --archives
e2e TestNightly

[slice] Recipes
e2e TestRecipe TestOther
phase tour

[slice in 2 parts] The corpus
e2e TestCorpus

[manual] Needs a cloud
e2e TestCloud
`

func sampleTree() fstest.MapFS {
	tree := fstest.MapFS{}
	for name, text := range map[string]string{
		planFile:    samplePlan,
		turnFile:    "slice 4\nseed 9\n",
		claimsFile:  "| Claim | Test |\n|---|---|\n| Schedules | `TestNightly` |\n",
		"README.md": "# F\n\n## Features\n\n- [schedules](docs/schedules.md)\n\n## Other\n\n[page](page.md)\n",
		"e2e/a_test.go": "//go:build realspark\n\npackage e2e\nfunc TestMain(m *M) {}\nfunc TestNightly(t *T) {}\n" +
			"func TestOther(t *T) {}\nfunc TestCorpus(t *T) {}\nfunc TestNew(t *T) {}\nfunc TestCloud(t *T) {}\n" +
			"const source = `\nfunc TestInAString(t *T) {}`\n",
		"e2e/b_test.go":          "//go:build realspark && recipes\n\npackage e2e\nfunc TestRecipe(t *T) {}\n",
		"e2e/testdata/c_test.go": "//go:build realspark\n\npackage c\nfunc TestData(t *T) {}\n",
		"unit/a_test.go":         "package unit\nfunc TestUnit(t *T) {}\n",
		"unit/b_test.go":         "//go:build !realspark\n\npackage unit\nfunc TestWithoutSpark(t *T) {}\n",
	} {
		tree[name] = &fstest.MapFile{Data: []byte(text)}
	}
	return tree
}

func output(t *testing.T, tree fstest.MapFS, command string) string {
	t.Helper()
	var out strings.Builder
	if err := run(&out, tree, []string{command}); err != nil {
		t.Fatal(err)
	}
	return out.String()
}

func TestUnlistedTestGetsASlice(t *testing.T) {
	const want = " 1  Recipes\n 2  The corpus, part 1 of 2\n 3  The corpus, part 2 of 2\n" +
		" 4  e2e TestNew, which is not in scripts/testing/plan.txt\n"
	tree := sampleTree()
	crlf := sampleTree()
	for _, file := range crlf {
		file.Data = []byte(strings.ReplaceAll(string(file.Data), "\n", "\r\n"))
	}
	for _, tree := range []fstest.MapFS{tree, crlf} {
		if got := output(t, tree, "check") + output(t, tree, "list"); got != want {
			t.Errorf("the slices are\n%swant\n%s", got, want)
		}
	}
}

func TestPhasesRunInBash(t *testing.T) {
	script := "declare -A steps needs titles\n" + output(t, sampleTree(), "phases") + `
listed_tests() { echo "$* [$FIRESTEEL_SPARK_RELEASES$FIRESTEEL_PART]"; }
phase_tour() { echo tour; }
for section in "${gate_lanes[@]}" 1 3 "$ci_slice"; do
  for name in ${steps[$section]}; do echo "$name (${needs[$name]}): $("phase_$name")"; done
done
echo "$ci_seed ${titles[1]}"`
	cmd := exec.Command("bash", "-ec", script)
	cmd.Env = []string{}
	got, err := cmd.CombinedOutput()
	const want = `waiting-e2e (--archives 4.3.0): ./e2e realspark ^(TestNightly)$ [4.3.0]
1-e2e (--long --storage): ./e2e realspark,recipes ^(TestRecipe|TestOther)$ []
1-tour (--long): tour
3-e2e (--long): ./e2e realspark ^(TestCorpus)$ [2/2]
4-e2e (--long): ./e2e realspark ^(TestNew)$ []
9 Recipes
`
	if err != nil || string(got) != want {
		t.Errorf("bash printed\n%s(%v), want\n%s", got, err, want)
	}
}

func TestCheckFindsMistakes(t *testing.T) {
	for _, c := range []struct{ file, old, new, want string }{
		{claimsFile, "TestNightly", "TestOther", "not in the gate: TestOther (Schedules)"},
		{claimsFile, "`TestNightly`", "none", "claim without a test: Schedules"},
		{"README.md", "- ", "- [secrets](s.md), ", "is not in docs/internals/claims.md: secrets"},
		{"README.md", "## Features", "## Functions", `section "Features" of README.md not found`},
		{planFile, "TestOther", "TestRenamed", "plan.txt:8: test not found: e2e TestRenamed"},
		{planFile, "[slice]", "[slices]", "plan.txt:7: invalid header"},
		{planFile, "[slice]", "[gate waiting]", "duplicate lane waiting"},
		{planFile, "# A comment.", "e2e TestOther", "entry outside a section"},
		{planFile, "phase tour", "TestOther", `invalid entry "TestOther"`},
		{turnFile, "slice 4", "slice 5", "slice 5 not found; there are 4"},
		{turnFile, "seed 9", "seed", "want the lines"},
	} {
		tree := sampleTree()
		tree[c.file].Data = []byte(strings.Replace(string(tree[c.file].Data), c.old, c.new, 1))
		if err := run(t.Output(), tree, []string{"check"}); err == nil || !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s with %q: got %v, want %q", c.file, c.new, err, c.want)
		}
	}
}

func TestTurnsCycleWithNewSeeds(t *testing.T) {
	if got, want := (turn{slice: 3, seed: 9}).next(4).next(4), (turn{slice: 1, seed: 11}); got != want {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

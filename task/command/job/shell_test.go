package job

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/test/testutil/testtool"
	"pgregory.net/rapid"
)

// printers are scripts that print <INPUT>. Those that are optional may reject an input instead.
var printers = []struct {
	script   string
	optional bool
}{
	{script: `printf '<%s>' {}`},
	{script: `printf %s "<{}>"`},
	{script: `printf %s '<{}>'`},
	{script: `printf %s "<"{}'>'`},
	{script: `printf '<%s>' ""{}''`},
	{script: `v={}; printf %s "<$v>"`},
	{script: `export v={}; printf %s "<$v>"`},
	{script: `printf %s "<$none{}>"`},
	{script: `printf '<%s>' $none{}`},
	{script: `printf '<%s>' \{}`},
	{script: `printf %s "<${none:-{}}>"`},
	{script: `printf '<%s>' ${none:-{}}`},
	{script: `printf '<%s>' "${none:-"{}"}"`},
	{script: `v={}y; printf '<%s>' {}; test "${v#{}}" = y`},
	{script: `for v in {}; do printf %s "<$v>"; done`},
	{script: `case {} in ({}) printf %s "<{}>";; esac`},
	{script: `printf '<%s>' {}>&1`},
	{script: "printf %s \"<{}>\" # it's {}\n:"},
	{script: "cat <<END\n<{}>\nEND\n:"},
	{script: "cat <<-END\n\t$(printf '<%s>' {})\n\tEND\n:"},
	{script: "cat <<'END'\n<{}>\nEND\n:", optional: true},
	{script: "printf '<'; head -c -1 <<'END'\n{}\nEND\nprintf '>'", optional: true},
	{script: "printf '<'; head -c -1 <<END\n{}\nEND\nprintf '>'"},
	{script: `sh -c "printf '<%s>' {}"`},
	{script: `sh -ec 'printf %s "<{}>"'`},
	{script: `bash -Eec 'printf %s "<{}>"'`},
	{script: `bash -eco pipefail 'printf %s "<{}>"'`},
	{script: `bash -c -O extglob +x 'printf %s "<{}>"'`},
	{script: `env A=1 bash -c "printf %s '<{}>'"`},
	{script: `eval printf %s '\<'{}'\>'`},
	{script: `(trap 'printf "<%s>" {}' EXIT)`},
	{script: "sh <<END\nprintf '<%s>' {}\nEND\n:"},
	{script: `sh -c 'printf %s "<$1>"' sh {}`},
	{script: `sh -c 'printf %s "<${none:-{}}>"'`, optional: true},
	{script: `printf '<%s>' "$(( {} * 0 ))" >/dev/null; printf '<%s>' {}`, optional: true},
}

// wrappings put a script at @ and print what it prints. In backquotes an input may be rejected.
var wrappings = []string{
	`printf %s "$( @)"`, "v=`@`; printf %s \"$v\"", "printf %s \"`@`\"", `( @)`, `{ @; } | cat`, `if :; then @; fi`,
	`f() { @; }; f`, `printf %s "${none:-$( @)}"`, `: "'" '"' \'; @`, "printf %s \"$(cat <<OUT\n$( @)\nOUT\n)\"",
}

var inputPieces = []string{"a", "1", " ", "\t", "\n", "'", `"`, `\`, "`", "$", "$(touch ran)", "`touch ran`",
	"; touch ran;", "\ntouch ran\n", "END", "OUT", "\nEND\n", "*", "?", "[a]", "{a,b}", "}", ")", "(", "#", "~",
	"&", "|", "<", ">", "%", "/", "=", ",", "!", "{}", "$HOME", "a[$(touch ran)]", "é", "\xe9"}

// runScript returns what a shell prints, and fails if the script has made a file.
func runScript(t rapid.TB, dir, shell, script string) string {
	cmd := exec.Command(shell, "-c", script)
	cmd.Args[0], cmd.Dir = "sh", dir // as /bin/sh, bash is in POSIX mode
	out, _ := cmd.CombinedOutput()
	if _, err := os.Stat(filepath.Join(dir, "ran")); err == nil {
		_ = os.Remove(filepath.Join(dir, "ran"))
		t.Fatalf("%s executed the input in:\n%s", shell, script)
	}
	return strings.TrimSuffix(string(out), "\n")
}

func TestInputsStayTextInShells(t *testing.T) {
	t.Parallel()
	shells, dir := []string{testtool.Path(t, "dash"), testtool.Path(t, "bash")}, t.TempDir()
	check := func(t rapid.TB, script, input string, optional bool) {
		args, err := (&Spec{Args: []string{script}, Shell: true}).args(Item{Input: input})
		if err != nil && !optional {
			t.Fatalf("%s: %v", script, err)
		}
		for i := 0; i < len(shells) && err == nil; i++ {
			if got := runScript(t, dir, shells[i], args[2]); got != "<"+input+">" {
				t.Fatalf("%s printed %q for %q in:\n%s", shells[i], got, input, args[2])
			}
		}
	}
	for _, p := range printers {
		for _, input := range []string{strings.Join(inputPieces, ""), "END", "2"} {
			check(t, p.script, input, p.optional)
		}
	}
	rapid.Check(t, func(t *rapid.T) {
		p := rapid.SampledFrom(printers).Draw(t, "printer")
		for _, w := range rapid.SliceOfNDistinct(rapid.SampledFrom(wrappings), 0, 2, func(w string) string {
			if strings.Contains(w, "`") {
				return "`" // they do not nest without escapes
			}
			return w
		}).Draw(t, "wrappings") {
			p.script = strings.Replace(w, "@", p.script, 1)
			p.optional = p.optional || strings.Contains(w, "`") && strings.Contains(p.script, `\`)
		}
		input := strings.Join(rapid.SliceOfN(rapid.SampledFrom(inputPieces), 1, 4).Draw(t, "input"), "")
		check(t, p.script, input, p.optional)
	})
}

func TestShellLines(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ script, input, want string }{
		// As in job logs of earlier versions and GNU parallel.
		{`wc {} | cat`, "a b", `wc 'a b' | cat`},
		{`echo "seed {}" '{}' $(({} + 1)) ${GPU_{#}}`, "7", `echo "seed 7" '7' $((7 + 1)) ${GPU_1}`},
		{`sh -c {}`, "echo a", `sh -c 'echo a'`},
		{`eval {}`, "echo a", `eval 'echo a'`},
		{`if {}`, "a", `if a`},
		{`ssh host "cat {}"`, "a b", `firesteel_input1=''"'"'a b'"'"''; ssh host "cat ${firesteel_input1}"`},
		{`wc -l "{/}"`, "d/a b.txt", `firesteel_input1='a b.txt'; wc -l "${firesteel_input1}"`},
		{`echo {x,{}}`, "a,b", `echo {x,'a,b'}`},
		{`A={} env {}`, "a\x00b c", `A='a b c' env a 'b c'`},

		{`echo $(({} + 1))`, "a[$(id)]", "not an integer"},
		{`[[ {} -eq 1 ]]`, "x", "not an integer"},
		{`a[{}]=1`, "x", "not an integer"},
		{`echo ${x:{}}`, "x", "not an integer"},
		{`echo ${V_{}}`, "a:-b", "in a name"},
		{`echo ${}`, "HOME", "directly after"},
		{"cat <<'END'\n{}\nEND", "a\nEND\nid", "would end the here-document"},
		{`echo $'{}'`, "a b", "special characters"},
		{`echo $'\'' {} \'`, "a b", "special characters"},
		{`echo >&{}`, "$(id)", "special characters"},
		{`echo "{}`, "a b", "special characters"},
	} {
		item := Item{Seq: 1}
		item.setRow(c.input)
		args, err := (&Spec{Args: []string{c.script}, Shell: true}).args(item)
		if err != nil && !strings.Contains(err.Error(), c.want) || err == nil && args[2] != c.want {
			t.Errorf("%s: got %q, %v; want %s", c.script, args, err, c.want)
		}
	}
}

// A request of an earlier version may have an input that is rejected today.
func TestUnsafeInputFailsItsTask(t *testing.T) {
	t.Parallel()
	c := (&Spec{Args: []string{"echo $(({}))"}, Shell: true}).Command(Item{Input: "'$(touch ran)"})
	if got := runScript(t, t.TempDir(), c.Args[0], c.Args[2]); !strings.Contains(got, "not an integer") {
		t.Errorf("printed %q", got)
	}
}

func FuzzShellLine(f *testing.F) {
	for _, p := range printers {
		f.Add(p.script, "a'b")
	}
	f.Fuzz(func(t *testing.T, script, input string) {
		(&Spec{Args: []string{script}, Shell: true}).Line(Item{Input: input})
	})
}

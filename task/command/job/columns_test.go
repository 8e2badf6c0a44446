package job

import (
	"bytes"
	"encoding/csv"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"testing/iotest"

	"github.com/firesteel/firesteel/test/testutil/testtool"
	"golang.org/x/text/encoding/unicode"
	"pgregory.net/rapid"
)

// dryRun returns the commands of a job, separated by |, and its warnings.
func dryRun(spec *Spec, cfg SourceConfig) (lines, warnings string, err error) {
	cfg.Warn = func(message string) { warnings += message + "\n" }
	source, err := NewSource(spec, cfg)
	if err != nil {
		return "", warnings, err
	}
	var all []string
	for item, err := range source.Items() {
		if err != nil {
			return strings.Join(all, "|"), warnings, err
		}
		all = append(all, spec.Line(item))
	}
	return strings.Join(all, "|"), warnings, nil
}

func writeFile(t *testing.T, path, text string) string {
	t.Helper()
	if err := os.MkdirAll(filepath.Dir(path), 0o755); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestColumnsAsParallel(t *testing.T) {
	t.Parallel()
	parallel := testtool.Path(t, "parallel")
	for _, c := range []struct {
		command, options, sources, words, stdin string
		format                                  Format
	}{
		{"echo {2} {1.} {-1/} {1//} {2/.} {#} {} {/}", "", "::: a/b.c d.e ::: 1 2 ::: x/y", "{a/b.c,d.e} 1..2 x/y", "",
			Format{Grid: true}},
		{"echo", "", ":::: - ::: 1 2", "- 1..2", "a b\nc\n", Format{Grid: true}},
		{"echo {2}-{1}", `--colsep \t`, "", "-", " a \tb c\n\tq\n", Format{Separator: `\t`}},
		{"echo", `--colsep \s+`, "", "-", "a  b\tc\nd\n", Format{Separator: `\s+`}},
		{"echo {2}", `--colsep \| ::: a|b`, "", "a|b", "", Format{Separator: `\|`}},
		{"echo {file.} {n} {1}", "--header : --colsep ,", "", "-", "n,file\n1,a.b\n", Format{Header: true}},
		{"echo {} {1}", "-0", "", "-", "a\nb\x00 \x00c", Format{Null: true}},
	} {
		options, sources, _ := strings.Cut(c.options, " :::")
		if sources != "" {
			c.sources = ":::" + sources
		}
		cmd := exec.Command(parallel, slices.Concat([]string{"--will-cite", "-k", "--dry-run"},
			strings.Fields(options), []string{c.command}, strings.Fields(c.sources))...)
		cmd.Env, cmd.Stdin = append(cmd.Environ(), "HOME="+t.TempDir()), strings.NewReader(c.stdin)
		want, err := cmd.Output()
		if err != nil {
			t.Fatal(err)
		}
		got, _, err := dryRun(&Spec{Args: []string{c.command}, Shell: true},
			SourceConfig{Words: strings.Fields(c.words), Format: c.format, Stdin: strings.NewReader(c.stdin)})
		if err != nil || strings.ReplaceAll(got, "|", "\n")+"\n" != string(want) {
			t.Errorf("%s: got %q, %v; parallel has %q", c.command, got, err, want)
		}
	}
}

func TestListsAsTheyAreSaved(t *testing.T) {
	t.Parallel()
	utf16 := func(order unicode.Endianness, mark unicode.BOMPolicy, text string) string {
		out, _ := unicode.UTF16(order, mark).NewEncoder().String(text)
		return out
	}
	const table, want = "name\tn\né,1\t2\n", "echo 'é,1' 2"
	for _, text := range []string{
		table, "\ufeffname,n\r\n\"é,1\",2\r\n", "name;n\ré,1;2\r", "sep=;\nname;n\né,1;2",
		"\n\"Name\", \"N\",,\n,,,\n \n \"é,1\" , 2,,\n", "n|name\n2|é,1\nn|name\n",
		utf16(unicode.LittleEndian, unicode.UseBOM, table), utf16(unicode.BigEndian, unicode.UseBOM, table),
	} {
		cfg := SourceConfig{Words: []string{"@" + writeFile(t, t.TempDir()+"/list", text)},
			Format: Format{Header: true}}
		if got, _, err := dryRun(&Spec{Args: []string{"echo", "{name}", "{n}"}}, cfg); got != want || err != nil {
			t.Errorf("%q: got %s, %v", text, got, err)
		}
	}
	for _, text := range []string{"a\rb c\r", "a\r\n \t\r\nb c",
		utf16(unicode.LittleEndian, unicode.UseBOM, "a\r\nb c")} {
		cfg := SourceConfig{Words: []string{"-"}, Stdin: iotest.OneByteReader(strings.NewReader(text))}
		if got, _, err := dryRun(&Spec{Args: []string{"echo"}}, cfg); got != "echo a|echo 'b c'" || err != nil {
			t.Errorf("%q: got %s, %v", text, got, err)
		}
	}
}

func TestBadTablesRunNothing(t *testing.T) {
	t.Parallel()
	comma, header := Format{Separator: ","}, Format{Header: true}
	for _, c := range []struct {
		arg, text, want string
		format          Format
	}{
		{"{2}", "a,b\nc\n", "column {2} not found: input 2", comma},
		{"{1}", "a,b\n\"c,d\n", "line 2 of", comma},
		{"{1}", "\"a\"b,c\n", "text after a closing quote", comma},
		{"{nmae}", "name\na\n", "column {nmae} not found", header},
		{"{a}", "a,a\n1,2\n", "ambiguous", header},
		{"{a}", "a,b\n1,2,3\n", "has 3 columns, but the first line has 2", header},
		{"{a}", "a,b;c\n", "specify --colsep", header},
		{"{a}", "a\nQ1 \x96 \x80\n", "invalid text encoding: convert the text to UTF-8", header},
		{"{a}", "a\x00\n\x00b\x00", "save the file as UTF-8", header},
		{"{a}", "", "is empty", header},
		{"{1}", "a;b\n1,5;2\n", `seems to be separated by ";"`, Format{Header: true, Separator: ","}},
		{"{1}", "a\n", "invalid --colsep", Format{Separator: " *"}},
		{"{}", "a\x00b\x00", "use -0", Format{}},
	} {
		cfg := SourceConfig{Words: []string{"@" + writeFile(t, t.TempDir()+"/list", c.text)}, Format: c.format}
		if _, err := NewSource(&Spec{Args: []string{"echo", c.arg}}, cfg); err == nil ||
			!strings.Contains(err.Error(), c.want) {
			t.Errorf("%q: got %v, want %s", c.text, err, c.want)
		}
	}
}

func TestQuotedColumns(t *testing.T) {
	t.Parallel()
	cell := rapid.StringMatching(`[a"'\\,;]([a",;\n\t ]{0,4}[a",;])?`)
	rapid.Check(t, func(t *rapid.T) {
		rows := rapid.SliceOf(rapid.SliceOfN(cell, 1, 3)).Draw(t, "rows")
		var text bytes.Buffer
		w := csv.NewWriter(&text)
		w.Comma, w.UseCRLF = rapid.SampledFrom([]rune(",;\t")).Draw(t, "separator"), rapid.Bool().Draw(t, "crlf")
		if err := w.WriteAll(rows); err != nil {
			t.Fatal(err)
		}
		var got [][]string
		l, err := openList("list", &text, Format{Separator: string(w.Comma)}, func(string) {})
		if err == nil {
			err = l.each(func(row string) bool { got = append(got, strings.Split(row, columnBreak)); return true })
		}
		if err != nil || !slices.EqualFunc(got, rows, slices.Equal) {
			t.Fatalf("got %q, %v", got, err)
		}
	})
}

func TestForeignNotation(t *testing.T) {
	t.Parallel()
	for _, c := range []struct{ word, command, line, warning string }{
		{"1", "echo {1} {2}", "echo '{1}' '{2}' 1", "--grid"},
		{"1", "echo {%}", "echo '{%}' 1", "no job slots"},
		{"1", "echo {=s/a/b/=}", "echo '{=s/a/b/=}' 1", "Perl"},
		{"1", "echo {/..}", "echo '{/..}' 1", "--plus"},
		{"", "echo ::: a b", "echo ::: a b", "--each"},
		{"", "echo :::: f", "echo :::: f", "--each @FILE"},
		{"", "gzip {}", "gzip '{}'", "--each -"},
		{"1", "printenv SLURM_ARRAY_TASK_ID", "printenv SLURM_ARRAY_TASK_ID 1", "--env SLURM_ARRAY_TASK_ID={}"},
		{"1-3", "echo", "echo 1-3", "--each 1..3\n"},
		{"0-15:4%2", "echo", "echo 0-15:4%2", "--each 0..15..4 --max-parallel 2"},
		{"1,3,5-7", "echo", "echo 1,3,5-7", "repeat --each"},
		{"{1..3}", "echo", "echo '{1..3}'", "--each 1..3"},
		{"g/{a,b}.txt", "echo", "echo 'g/{a,b}.txt'", "--grid"},
		{"2024-01", `grep [0-9]{2}\d{3}${1}${#x}`, `grep '[0-9]{2}\d{3}${1}${#x}' 2024-01`, ""},
		{`{"a":1,"b":2}`, "echo", `echo '{"a":1,"b":2}'`, ""},
		{"", "find -exec rm {} +", "find -exec rm '{}' +", ""},
		{"a;b", "sh -c {}", "sh -c 'a;b'", ""},
		{"a", "sh -c cat<{}", "sh -c 'cat<a'", ""},
		{"a;b", "sh -c cat<{}", "sh -c 'cat<a;b'", "use --shell"},
	} {
		line, warnings, err := dryRun(&Spec{Args: strings.Fields(c.command), Single: c.word == ""},
			SourceConfig{Words: []string{c.word}})
		if err != nil || line != c.line || !strings.Contains(warnings, c.warning) || c.warning == "" && warnings != "" {
			t.Errorf("--each %s -- %s: got %s, %q, %v", c.word, c.command, line, warnings, err)
		}
	}
}

func TestPatternsWithBracesAsBash(t *testing.T) {
	t.Parallel()
	bash, dir := testtool.Path(t, "bash"), t.TempDir()
	for _, name := range []string{"a.txt", "b.csv", "c1.txt", "c02.txt", "d/e.csv", "{x}.txt", "f,g.txt"} {
		writeFile(t, dir+"/"+name, "")
	}
	for _, pattern := range []string{"*.{txt,csv}", "{d/,}*.{c{s,x}v,none}", "c{1..2}*", "c{01..03..1}*", "{c..a}*",
		"{x}*", `{f\,g,a}*`, "{{x},b}.*", "**/*[[:alpha:]].csv"} {
		want, err := exec.Command(bash, "-O", "nullglob", "-O", "globstar", "-c",
			"LC_ALL=C; printf '%s\\n' "+dir+"/"+pattern).Output()
		got, _, ours := all(t, []string{dir + "/" + pattern}, "")
		if err != nil || ours != nil || !slices.Equal(got, strings.Fields(string(want))) {
			t.Errorf("%s: got %q, %v; bash has %q, %v", pattern, got, ours, want, err)
		}
	}
	if _, err := expandBraces(strings.Repeat("{a,b}", 60)); err == nil {
		t.Error("2^60 words were accepted")
	}
	spec := &Spec{}
	got, err := spec.findUploads(Item{Input: dir + "/c"}, []string{"{}*.txt", "{//}/{a.txt,b.csv}"})
	if want := []string{dir + "/a.txt", dir + "/b.csv", dir + "/c02.txt", dir + "/c1.txt"}; !slices.Equal(got, want) {
		t.Errorf("uploads: got %q, %v", got, err)
	}
}

func FuzzList(f *testing.F) {
	f.Add("a,b\r\n\"c\"\"\n\",d", ",", true, false)
	f.Add("\xff\xfea\x00\n\x00", "", false, false)
	f.Add("a b\x00c", " +", true, true)
	f.Fuzz(func(t *testing.T, text, separator string, header, null bool) {
		_, _, _ = dryRun(&Spec{Args: []string{"echo", "{-1}"}}, SourceConfig{Words: []string{"-"},
			Stdin: strings.NewReader(text), Format: Format{Separator: separator, Header: header, Null: null}})
	})
}

func FuzzBraces(f *testing.F) {
	f.Add(`a{b,{1..3}}\{c,d}{`)
	f.Fuzz(func(t *testing.T, word string) {
		if words, err := expandBraces(word); err == nil && (len(words) == 0 || len(words) > maxAlternatives) {
			t.Errorf("%d words", len(words))
		}
	})
}

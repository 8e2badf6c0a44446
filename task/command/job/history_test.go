package job

import (
	"os"
	"strings"
	"testing"
	"time"

	"golang.org/x/text/encoding/unicode"
)

// logOf returns a job log in which commands have succeeded.
func logOf(commands ...string) string {
	text := logHeading
	for i, command := range commands {
		text += (&Ended{Seq: i + 1, Host: "w", Started: time.Unix(1, 0), Command: command}).line()
	}
	return text
}

func resume(t *testing.T, path, command, words string) (lines, warnings string, err error) {
	t.Helper()
	history, err := ReadHistory(path, ResumeFailed)
	if err != nil {
		return "", "", err
	}
	return dryRun(&Spec{Args: strings.Fields(command)}, SourceConfig{Words: strings.Fields(words), History: history})
}

func TestResumeComparesInputs(t *testing.T) {
	t.Parallel()
	path := writeFile(t, t.TempDir()+"/log", logOf("run -n 2 z/b 1", "run -n 2 z/c 2"))
	for _, c := range []struct{ command, words, want, warning string }{
		{"run -n 2 {} {#}", "z/b z/c z/a", "run -n 2 z/a 3", ""},
		{"run -n 1 {} {#}", "z/b z/c z/a", "run -n 1 z/a 3", "the command has changed"},
		{"other {/}", "z/b z/c z/a", "other a", "the command has changed"},
		{"run -n 2 {} {#}", "z/a z/b z/c", "cannot resume: task 1", ""},
		{"run -n 2 {} {#}", "y/b y/c", "cannot resume: task 1", ""},
		{"run -n 2 {} {#}", "z/b 2", "cannot resume: task 2", ""},
		{"other {}", "z/b z/d", "cannot resume: task 2", ""},
	} {
		got, warnings, err := resume(t, path, c.command, c.words)
		if err != nil && !strings.Contains(err.Error(), c.want) || err == nil && got != c.want ||
			!strings.Contains(warnings, c.warning) {
			t.Errorf("%s for %s: got %q, %q, %v", c.command, c.words, got, warnings, err)
		}
	}
}

func addTo(t *testing.T, l *FileLog, err error, tasks ...*Ended) {
	t.Helper()
	for i := 0; i < len(tasks) && err == nil; i++ {
		err = l.Add(tasks[i])
	}
	if err != nil {
		t.Fatal(err)
	}
	if err := l.Close(); err != nil {
		t.Fatal(err)
	}
}

func wantFile(t *testing.T, path, want string) {
	t.Helper()
	if got, err := os.ReadFile(path); string(got) != want || err != nil {
		t.Errorf("%s has %q, %v; want %q", path, got, err, want)
	}
}

func succeeded(seq int, command string) *Ended {
	return &Ended{Seq: seq, Host: "w", Started: time.Unix(1, 0), Command: command}
}

func TestJobLogSavedByAnEditor(t *testing.T) {
	t.Parallel()
	clean := logOf("echo a", "echo b")
	crlf := strings.ReplaceAll(clean, "\n", "\r\n")
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(crlf)
	for _, text := range []string{crlf, "\ufeff" + crlf + "\r\n", wide, strings.ReplaceAll(clean, "\n", "\r"),
		strings.TrimSpace(clean)} {
		path := writeFile(t, t.TempDir()+"/log", text)
		if got, warnings, err := resume(t, path, "echo", "a b c"); got != "echo c" || warnings != "" || err != nil {
			t.Errorf("%q: got %q, %q, %v", text, got, warnings, err)
		}
		l, err := OpenLog(path, ResumeEnded)
		addTo(t, l, err, succeeded(3, "echo c"))
		wantFile(t, path, logOf("echo a", "echo b", "echo c"))
	}
}

func TestJobLogInInvalidUTF16IsRejected(t *testing.T) {
	t.Parallel()
	wide, _ := unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String(logOf("echo ~"))
	for text, want := range map[string]string{
		wide[2:]: "line 1: invalid text encoding",
		strings.Replace(wide, "~\x00", "\x3d\xd8", 1): "line 2: invalid text encoding",
	} {
		path := writeFile(t, t.TempDir()+"/log", text)
		if _, _, err := resume(t, path, "echo", "a"); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("error = %v, want %s", err, want)
		}
	}
}

func TestJobLogIsNeverLost(t *testing.T) {
	t.Parallel()
	path := writeFile(t, t.TempDir()+"/log", logOf("a", "b"))
	l, err := OpenLog(path, ResumeNothing) // the job is rejected
	addTo(t, l, err)
	wantFile(t, path, logOf("a", "b"))

	for range 2 { // run attach
		l, err = MergeLog(path)
		addTo(t, l, err, succeeded(3, "c"))
		wantFile(t, path, logOf("a", "b", "c"))
	}

	l, err = OpenLog(path, ResumeNothing) // all tasks run again
	addTo(t, l, err, succeeded(1, "a"), succeeded(2, "b"), succeeded(3, "c"))
	if exists(path+".~1~") || l.Notice() != "" {
		t.Errorf("a needless backup: %s", l.Notice())
	}

	l, err = OpenLog(path, ResumeNothing) // --resume was forgotten
	addTo(t, l, err, succeeded(1, "a"))
	wantFile(t, path, logOf("a"))
	wantFile(t, path+".~1~", logOf("a", "b", "c"))
}

func FuzzReadLog(f *testing.F) {
	f.Add(logOf("a", "b\tc") + "3\tw")
	f.Fuzz(func(t *testing.T, text string) {
		_ = readLog(strings.NewReader(text), func(e logEntry) error {
			if again, ok := parseEntry(e.line); !ok || again.seq != e.seq {
				t.Errorf("%q cannot be read again", e.line)
			}
			return nil
		})
	})
}

func TestResumeComparesInputsThatTheCommandHides(t *testing.T) {
	t.Parallel()
	first := Item{Seq: 1, Input: "jan/data.csv"}
	for _, spec := range []Spec{
		{Args: []string{"wc", "{/}"}, Uploads: []string{"{}"}},
		{Args: []string{"wc"}, Uploads: []string{"{}"}},
		{Args: []string{"cat <<E\n$IN\nE"}, Shell: true, Env: []string{"IN={}"}},
	} {
		for _, c := range []struct{ logged, word, want string }{
			{spec.loggedCommand(first), "jan/data.csv", ""},
			{spec.loggedCommand(first), "feb/data.csv", "cannot resume"},
			{spec.Line(first), "feb/data.csv", "cannot be compared"}, // the log of an earlier version
		} {
			history, err := ReadHistory(writeFile(t, t.TempDir()+"/log", logOf(c.logged)), ResumeEnded)
			if err != nil {
				t.Fatal(err)
			}
			lines, said, err := dryRun(&spec, SourceConfig{Words: []string{c.word}, History: history})
			if err != nil {
				said += err.Error()
			}
			if lines != "" || !strings.Contains(said, c.want) || c.want == "" && said != "" {
				t.Errorf("%q for %s: got %q, %q", c.logged, c.word, lines, said)
			}
		}
	}
}

func TestJobWhoseTasksAllFailedIsResumed(t *testing.T) {
	t.Parallel()
	log := logHeading + (&Ended{Seq: 1, ExitCode: 1, Command: "false 1"}).line()
	history, err := ReadHistory(writeFile(t, t.TempDir()+"/log", log), ResumeFailed)
	if err != nil {
		t.Fatal(err)
	}
	spec := &Spec{Args: []string{"true"}}
	if _, err := NewSource(spec, SourceConfig{Words: []string{"1"}, History: history}); err != nil || !spec.Resumed {
		t.Errorf("resumed: %v, %v", spec.Resumed, err)
	}
}

// Earlier releases and GNU parallel give a line of spaces a task number.
func TestResumeKeepsTheNumbersOfBlankLines(t *testing.T) {
	t.Parallel()
	const list = "a\n  \nb\n\t\nc\n"
	file := "@" + writeFile(t, t.TempDir()+"/list", list)
	for log, want := range map[string]string{
		logOf("run a 1", "run '  ' 2", "run b 3", "run '\t' 4"): "run c 5",
		logOf("run a 1", "run b 2"):                             "run c 3",
		logOf("run a 1", "run '  ' 2", "run x 3"):               "cannot resume",
	} {
		for _, word := range []string{file, "-"} {
			history, err := ReadHistory(writeFile(t, t.TempDir()+"/log", log), ResumeEnded)
			if err != nil {
				t.Fatal(err)
			}
			got, warnings, err := dryRun(&Spec{Args: []string{"run", "{}", "{#}"}},
				SourceConfig{Words: []string{word}, Stdin: strings.NewReader(list), History: history})
			if err != nil && !strings.HasPrefix(err.Error(), want) || err == nil && (got != want ||
				strings.Contains(warnings, "counts lines of only spaces") != (want == "run c 5")) {
				t.Errorf("%s after %q: got %q, %q, %v; want %s", word, log, got, warnings, err, want)
			}
		}
	}
}

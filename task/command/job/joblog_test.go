package job

import (
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/testutil/testtool"
)

var sampleLog = []*Ended{
	{Seq: 1, Host: "w1", Started: time.UnixMilli(1798146051015), Took: 55 * time.Millisecond, Received: 6,
		Command: "echo 1"},
	{Seq: 3, Host: "w2", Started: time.UnixMilli(1798146052070), Took: time.Hour, ExitCode: 3, Command: "sh -c 'a\nb'"},
	{Seq: 200, Host: "w1", Started: time.UnixMilli(1798146052070), ExitCode: -1, Signal: 15, Command: "sleep 1"},
}

func TestJobLog(t *testing.T) {
	t.Parallel()
	path := filepath.Join(t.TempDir(), "log")
	l, err := OpenLog(path, ResumeNothing)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range sampleLog {
		if err := l.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	l.Close()
	text, err := os.ReadFile(path)
	want := logHeading + "1\tw1\t1798146051.015\t     0.055\t0\t6\t0\t0\techo 1\n" +
		"3\tw2\t1798146052.070\t  3600.000\t0\t0\t3\t0\tsh -c 'a\x00b'\n" +
		"200\tw1\t1798146052.070\t     0.000\t0\t0\t-1\t15\tsleep 1\n"
	if err != nil || string(text) != want {
		t.Errorf("got %q, %v", text, err)
	}
	if err := os.WriteFile(path, append(text, "4\tw1\t17981460"...), 0o644); err != nil { // the disk was full
		t.Fatal(err)
	}
	for mode, done := range map[Resume][]int{ResumeEnded: {1, 3, 200}, ResumeFailed: {1}} {
		l, err := OpenLog(path, mode)
		if err != nil {
			t.Fatal(err)
		}
		read, err := ReadLog(path, mode)
		if err != nil {
			t.Fatal(err)
		}
		for _, seq := range []int{1, 2, 3, 4, 63, 64, 200, 1 << 30} {
			if read.Has(seq) != strings.Contains(" "+join(done), " "+join([]int{seq})) {
				t.Errorf("mode %d: task %d: %t", mode, seq, read.Has(seq))
			}
		}
		if read.Len() != len(done) {
			t.Errorf("mode %d: %d tasks", mode, read.Len())
		}
		l.Close()
	}
	if text, _ := os.ReadFile(path); string(text) != want {
		t.Errorf("after resuming: %q", text)
	}
	if err := os.WriteFile(path, []byte("dear diary\n"), 0o644); err != nil {
		t.Fatal(err)
	}
	const notOurs = "invalid job log: line 1"
	if _, err := OpenLog(path, ResumeEnded); err == nil || !strings.Contains(err.Error(), notOurs) {
		t.Errorf("another file: %v", err)
	}
}

func join(numbers []int) string {
	var b strings.Builder
	for _, n := range numbers {
		b.WriteString(strings.TrimSpace(replace("{#} ", "", n)) + " ")
	}
	return b.String()
}

// TestJobLogOfParallel: GNU parallel resumes from our log, and we from its log.
func TestJobLogOfParallel(t *testing.T) {
	t.Parallel()
	parallel, dir := testtool.Path(t, "parallel"), t.TempDir()
	run := func(args ...string) string {
		cmd := exec.Command(parallel, append([]string{"--will-cite", "-k", "--joblog"}, args...)...)
		cmd.Env = append(cmd.Environ(), "HOME="+dir)
		out, _ := cmd.Output() // the exit code is the number of failed jobs
		return string(out)
	}
	theirs := filepath.Join(dir, "theirs")
	run(theirs, "exit {}", ":::", "0", "1", "0")
	read, err := ReadLog(theirs, ResumeFailed)
	if err != nil || !read.Has(1) || read.Has(2) || !read.Has(3) {
		t.Fatalf("their log: %+v, %v", read, err)
	}
	ours := filepath.Join(dir, "ours")
	l, err := OpenLog(ours, ResumeNothing)
	if err != nil {
		t.Fatal(err)
	}
	for _, e := range sampleLog {
		if err := l.Add(e); err != nil {
			t.Fatal(err)
		}
	}
	l.Close()
	if out := run(ours, "--resume", "echo", ":::", "a", "b", "c", "d"); out != "b\nd\n" {
		t.Errorf("parallel --resume from our log: %q", out)
	}
	if out := run(ours, "--resume-failed", "echo", ":::", "a", "b", "c", "d"); out != "c\n" {
		t.Errorf("parallel --resume-failed from our log: %q", out)
	}
	both, err := os.ReadFile(ours)
	if form := regexp.MustCompile(`(?m)^\d+\t\S+\t\d+\.\d{3}\t *\d+\.\d{3}\t\d+\t\d+\t-?\d+\t\d+\t.+$`); err != nil ||
		len(form.FindAll(both, -1)) != strings.Count(string(both), "\n")-1 {
		t.Errorf("lines of two forms: %q, %v", both, err)
	}
}

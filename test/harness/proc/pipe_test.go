package proc

import (
	"errors"
	"os"
	"regexp"
	"syscall"
	"testing"
)

func TestPipedOutput(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		fault       func(*Process) error
		code, lines int
	}{
		"read":   {fault: func(*Process) error { return nil }, lines: 20000},
		"closed": {fault: (*Process).CloseOutput, code: 128 + int(syscall.SIGPIPE)},
		"resumed": {fault: func(p *Process) error { return errors.Join(p.BlockOutput(), p.ResumeOutput()) },
			lines: 20000},
	} {
		t.Run(name, func(t *testing.T) {
			r, ctx := newRun(t)
			p, err := r.Start(Config{Name: "sh", Path: "sh", Piped: true,
				Args: []string{"-c", "until [ -e go ]; do sleep 0.01; done; seq -f '%g.' 20000"}})
			if err != nil {
				t.Fatal(err)
			}
			if err := errors.Join(c.fault(p), os.WriteFile(r.Dir+"/go", nil, 0o644)); err != nil {
				t.Fatal(err)
			}
			code, err := p.Wait(ctx)
			if lines := len(p.Find(regexp.MustCompile(`\.$`))); code != c.code || lines != c.lines || err != nil {
				t.Errorf("exit code %d, %d lines, %v; want %d and %d", code, lines, err, c.code, c.lines)
			}
		})
	}
}

//go:build realspark

package commands

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"sync"
	"syscall"
	"time"

	"github.com/firesteel/firesteel/test/testutil/codeblock"
)

// patience is the time for one block, on a busy machine.
const patience = 5 * time.Minute

// run runs the blocks of a page in order. README.md and docs/getting-started/start.md run in the root
// of the repository, all other pages in the home directory.
func (m *machine) run(page string) {
	m.Helper()
	blocks, err := codeblock.Parse(page, readPage(m.T, page))
	if err != nil {
		m.Fatal(err)
	}
	dir := ""
	if page == "README.md" || page == "docs/getting-started/start.md" {
		dir = top
	}
	_ = os.Truncate(filepath.Join(m.home, ".exported"), 0) // a new terminal; a server may be about to read it
	for _, b := range blocks {
		if b.OnReference {
			continue
		}
		if b.Skip != "" {
			m.Logf("%v: not run: %s", b, b.Skip)
			continue
		}
		begin, code := time.Now(), m.realIDs(b.Text)
		if b.Ready != "" {
			m.start(dir, code, b.Ready)
		} else if out, err := m.finish(m.shell(dir, code)); err != nil {
			m.Fatalf("%v: %v\n%s\n%s\n%s", b, err, code, out, m.serverLogs())
		}
		m.Logf("%v: %.1f s", b, time.Since(begin).Seconds())
	}
}

func (m *machine) finish(cmd *exec.Cmd) (string, error) {
	var out output
	cmd.Stdout, cmd.Stderr = &out, &out
	if err := cmd.Start(); err != nil {
		return "", err
	}
	timer := time.AfterFunc(patience, func() { _ = syscall.Kill(-cmd.Process.Pid, syscall.SIGKILL) })
	defer timer.Stop()
	err := cmd.Wait()
	return out.String(), err
}

var exampleID = regexp.MustCompile(`(app|driver)-\d{14}-\d{4}(/\d+)?`)

// realIDs replaces the ids of examples by those of the newest application and driver, and makes HTTPS HTTP: the
// repository of the test has no certificate.
func (m *machine) realIDs(text string) string {
	m.Helper()
	text = strings.ReplaceAll(text, "https://repo.example", "http://repo.example")
	return exampleID.ReplaceAllStringFunc(text, func(example string) string {
		kind, _, _ := strings.Cut(example, "-")
		out, err := m.finish(m.shell("", "clusterctl -o json "+kind+" list --all 2>/dev/null"))
		var list map[string]json.RawMessage
		if err == nil {
			err = json.Unmarshal([]byte(out), &list)
		}
		var all []struct{ ID string }
		if err == nil {
			err = json.Unmarshal(list[kind+"s"], &all)
		}
		if err != nil || len(all) == 0 {
			m.Fatalf("no %s for %s: %v\n%s", kind, example, err, out)
		}
		id := all[len(all)-1].ID
		if strings.Contains(example, "/") {
			id += "/0"
		}
		return id
	})
}

// server is a command that goes on.
type server struct {
	cmd   *exec.Cmd
	out   output
	ended chan struct{}
}

// start starts a server and waits until it has printed a text.
func (m *machine) start(dir, text, ready string) {
	m.Helper()
	s := &server{cmd: m.shell(dir, text), ended: make(chan struct{})}
	s.out.want = ready
	s.out.found = make(chan struct{})
	s.cmd.Stdout, s.cmd.Stderr = &s.out, &s.out
	if err := s.cmd.Start(); err != nil {
		m.Fatal(err)
	}
	m.servers = append(m.servers, s)
	go func() {
		_ = s.cmd.Wait() // what it printed says more
		close(s.ended)
	}()
	if ready == "" {
		return
	}
	select {
	case <-s.out.found:
	case <-s.ended:
		m.Fatalf("it ended: %v\n%s\n%s", s.cmd.ProcessState, text, s.out.String())
	case <-time.After(patience):
		m.Fatalf("it has not printed %q:\n%s\n%s", ready, text, s.out.String())
	}
}

// stopServers ends them as Ctrl-C does.
func (m *machine) stopServers() {
	for _, s := range m.servers {
		_ = syscall.Kill(-s.cmd.Process.Pid, syscall.SIGINT)
	}
	for _, s := range m.servers {
		<-s.ended
	}
	m.servers = nil
}

func (m *machine) serverLogs() string {
	var all strings.Builder
	for _, s := range m.servers {
		text := s.out.String()
		all.WriteString(strings.Join(s.cmd.Args, " ") + "\n" + text[max(0, len(text)-3000):] + "\n")
	}
	return all.String()
}

// output keeps what is written to it, and reports a text.
type output struct {
	mu    sync.Mutex
	text  strings.Builder
	want  string
	found chan struct{}
}

func (o *output) Write(p []byte) (int, error) {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.text.Write(p)
	if o.want != "" && strings.Contains(o.text.String(), o.want) {
		o.want = ""
		close(o.found)
	}
	return len(p), nil
}

func (o *output) String() string {
	o.mu.Lock()
	defer o.mu.Unlock()
	return o.text.String()
}

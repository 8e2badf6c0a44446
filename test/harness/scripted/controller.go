package scripted

import (
	"bufio"
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"slices"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/lib/procstat"
)

// Controller accepts the connections of scripted drivers and sends them commands.
type Controller struct {
	// Path is that of the socket.
	Path string

	ln net.Listener
	wg sync.WaitGroup

	mu        sync.Mutex
	processes []*Process
	overlaps  []string
	closed    bool
	changed   chan struct{} // closed and replaced whenever processes changes
}

// Process is one process of a scripted driver.
type Process struct {
	Name    string // of the driver, the same for all its processes
	Run     string // name of its working directory, which is that of one run of the driver
	PID     int
	Started time.Time

	done  chan struct{}
	ended time.Time // set before done is closed
	conn  net.Conn

	mu      sync.Mutex
	lines   []string
	changed chan struct{} // closed and replaced whenever lines changes
}

// NewController listens on a new socket under dir. The path must be short: the system takes 107
// bytes.
func NewController(dir string) (*Controller, error) {
	f, err := os.MkdirTemp(dir, "scripted-")
	if err != nil {
		return nil, fmt.Errorf("start a controller of scripted drivers: %w", err)
	}
	c := &Controller{Path: filepath.Join(f, "s"), changed: make(chan struct{})}
	if c.ln, err = net.Listen("unix", c.Path); err != nil {
		return nil, fmt.Errorf("start a controller of scripted drivers: %w", err)
	}
	c.wg.Go(c.accept)
	return c, nil
}

// AdmitAllAccounts lets drivers connect that run under other Unix accounts.
func (c *Controller) AdmitAllAccounts() error {
	return errors.Join(os.Chmod(filepath.Dir(c.Path), 0o755), os.Chmod(c.Path, 0o777))
}

// Close closes all connections, on which the drivers exit.
func (c *Controller) Close() error {
	err := c.ln.Close()
	c.mu.Lock()
	c.closed = true
	for _, p := range c.processes {
		p.conn.Close()
	}
	c.mu.Unlock()
	c.wg.Wait()
	return err
}

func (c *Controller) accept() {
	for {
		conn, err := c.ln.Accept()
		if err != nil {
			return // closed
		}
		c.wg.Go(func() {
			defer conn.Close()
			c.serve(conn)
		})
	}
}

// serve reads what one process says, until it ends.
func (c *Controller) serve(conn net.Conn) {
	lines := bufio.NewScanner(conn)
	if !lines.Scan() {
		return
	}
	p, err := parseHello(lines.Text())
	if err != nil {
		return
	}
	p.conn = conn
	if !c.add(p) {
		return
	}
	for lines.Scan() {
		p.mu.Lock()
		p.lines = append(p.lines, lines.Text())
		close(p.changed)
		p.changed = make(chan struct{})
		p.mu.Unlock()
	}
	p.ended = time.Now()
	close(p.done)
}

// hello is the first line of a process: the driver's name, the run and the pid.
const hello = "hello %s %s %d"

func parseHello(line string) (*Process, error) {
	words := strings.Fields(line)
	if len(words) != 4 || words[0] != "hello" {
		return nil, fmt.Errorf("the first line of a scripted driver is %q", line)
	}
	pid, err := strconv.Atoi(words[3])
	if err != nil {
		return nil, fmt.Errorf("the first line of a scripted driver is %q: %w", line, err)
	}
	return &Process{
		Name: words[1], Run: words[2], PID: pid, Started: time.Now(), done: make(chan struct{}),
		changed: make(chan struct{}),
	}, nil
}

// add records a new process, and whether another one of the same driver still runs. It reports
// whether the controller is open.
func (c *Controller) add(p *Process) bool {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.closed {
		return false
	}
	for _, o := range c.processes {
		if o.Name == p.Name && !delay.Closed(o.done) && procstat.Alive(o.PID) {
			c.overlaps = append(c.overlaps, fmt.Sprintf("%s: %v started while %v ran", p.Name, p, o))
		}
	}
	c.processes = append(c.processes, p)
	close(c.changed)
	c.changed = make(chan struct{})
	return true
}

// Overlaps describes the pairs of processes of one driver that ran at the same time. A correct
// cluster causes none.
func (c *Controller) Overlaps() []string {
	c.mu.Lock()
	defer c.mu.Unlock()
	return slices.Clone(c.overlaps)
}

// Processes returns the processes of a driver so far, in the order of their start; those of all
// drivers for "".
func (c *Controller) Processes(name string) []*Process {
	all, _ := c.processesOf(name)
	return all
}

func (c *Controller) processesOf(name string) (all []*Process, changed <-chan struct{}) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, p := range c.processes {
		if name == "" || p.Name == name {
			all = append(all, p)
		}
	}
	return all, c.changed
}

// WaitProcess waits for the n-th process of a driver, from 1.
func (c *Controller) WaitProcess(ctx context.Context, name string, n int) (*Process, error) {
	for {
		all, changed := c.processesOf(name)
		if len(all) >= n {
			return all[n-1], nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil, fmt.Errorf("wait for process %d of driver %s, which has had %v: %w", n, name, all,
				context.Cause(ctx))
		}
	}
}

// Done returns a channel that is closed when the process has ended.
func (p *Process) Done() <-chan struct{} { return p.done }

// Ended returns when the process ended, or the zero time while it runs.
func (p *Process) Ended() time.Time {
	if !delay.Closed(p.done) {
		return time.Time{}
	}
	return p.ended
}

// WaitEnded waits for the end of the process.
func (p *Process) WaitEnded(ctx context.Context) error {
	select {
	case <-p.done:
		return nil
	case <-ctx.Done():
		return fmt.Errorf("wait for the end of %v: %w", p, context.Cause(ctx))
	}
}

// ErrEnded means that the process has ended.
var ErrEnded = errors.New("the process has ended")

// Send sends a command to the process, see [Run].
func (p *Process) Send(command string) error {
	if delay.Closed(p.done) {
		return fmt.Errorf("send %q to %v: %w", command, p, ErrEnded)
	}
	if _, err := fmt.Fprintln(p.conn, command); err != nil {
		return fmt.Errorf("send %q to %v: %w: %w", command, p, ErrEnded, err)
	}
	return nil
}

// WaitLine waits until the process has sent a line that begins with a word, and returns the rest of
// the line.
func (p *Process) WaitLine(ctx context.Context, word string) (string, error) {
	for {
		p.mu.Lock()
		changed := p.changed
		for _, line := range p.lines {
			if first, rest, _ := strings.Cut(line, " "); first == word {
				p.mu.Unlock()
				return rest, nil
			}
		}
		p.mu.Unlock()
		select {
		case <-changed:
		case <-p.done:
			return "", fmt.Errorf("wait for %q of %v: %w", word, p, ErrEnded)
		case <-ctx.Done():
			return "", fmt.Errorf("wait for %q of %v: %w", word, p, context.Cause(ctx))
		}
	}
}

func (p *Process) String() string {
	s := fmt.Sprintf("run %s of %s (pid %d, started %s", p.Run, p.Name, p.PID, p.Started.Format("15:04:05.000"))
	if end := p.Ended(); !end.IsZero() {
		s += end.Format(", ended 15:04:05.000")
	}
	return s + ")"
}

package supervisor

import (
	"context"
	"errors"
	"fmt"
	"os"
	"sync"
	"syscall"

	"github.com/firesteel/firesteel/lib/logoutput"
	"github.com/firesteel/firesteel/worker/process/reaper"
)

// Client is an agent's connection to its supervisor. Its methods may be called from any goroutine.
//
// A nil Client is that of a worker without a supervisor. It has inherited nothing and stores nothing: the
// methods in client_state.go, Adopt and Ping accept it.
type Client struct {
	Hello
	conn   *conn
	events chan Event

	mu        sync.Mutex
	lastID    uint64
	requests  map[uint64]chan message
	inherited map[string]*inherited
	order     []string            // of the keys in inherited
	running   map[string]*Process // by key
	leaseEnd  reaper.Instant      // at the takeover
}

// EventType is what a supervisor asks of its agent, or tells it.
type EventType int

// Types of events. Numbers are permanent.
const (
	Stop         EventType = 1 // stop everything and exit
	Detach       EventType = 2 // exit and leave everything running: the next agent is waiting
	Drain        EventType = 3 // the drain signal has arrived
	ReloadFailed EventType = 4 // this agent keeps running
)

// Event is a message from the supervisor that an agent must act on.
type Event struct {
	Type   EventType
	Detail string // the reason for ReloadFailed
}

// Connect returns the connection to the supervisor, or nil if this process was not started as an agent.
// Call it before any child process is started. The process exits if the connection breaks.
func Connect() (*Client, error) {
	if len(os.Args) != 1 || os.Args[0] != AgentName {
		return nil, nil //nolint:nilnil // there is no supervisor
	}
	_ = os.WriteFile("/proc/self/comm", []byte(AgentName), 0) // or ps shows the number of a descriptor
	conn, err := newConn(os.NewFile(agentSocket, "supervisor"))
	if err != nil {
		return nil, fmt.Errorf("connect to the supervisor: %w; start workers with clusterd worker", err)
	}
	c, err := newClient(conn)
	if err != nil {
		return nil, err
	}
	go func() {
		err := c.receive()
		fmt.Fprintf(logoutput.Stderr, "%s: connection to the supervisor lost: %v\n", AgentName, err)
		logoutput.Exit(1)
	}()
	return c, nil
}

func newClient(conn *conn) (*Client, error) {
	m, err := conn.receive()
	if err == nil && m.Hello == nil {
		err = errors.New("unexpected message")
	}
	if err != nil {
		return nil, fmt.Errorf("connect to the supervisor: %w", err)
	}
	c := &Client{Hello: *m.Hello, conn: conn, events: make(chan Event, 64), requests: map[uint64]chan message{},
		inherited: map[string]*inherited{}, running: map[string]*Process{}}
	if c.Version < minVersion {
		err := fmt.Errorf("the running supervisor is too old (protocol version %d, need %d): drain and restart "+
			"this worker", c.Version, minVersion)
		c.Failed(err)
		return nil, err
	}
	return c, nil
}

func (c *Client) receive() error {
	for {
		m, err := c.conn.receive()
		if err != nil {
			return err
		}
		if m.Kind == kindEvent {
			c.events <- Event{Type: EventType(m.Number), Detail: m.Key}
			continue
		}
		c.handle(m)
	}
}

func (c *Client) handle(m message) {
	c.mu.Lock()
	defer c.mu.Unlock()
	switch m.Kind {
	case kindReply:
		if reply := c.requests[m.ID]; reply != nil {
			reply <- m
			delete(c.requests, m.ID)
		}
	case kindEntry, kindChild:
		e := &inherited{value: m.Value}
		for _, fd := range m.files {
			e.files = append(e.files, os.NewFile(uintptr(fd), m.Key))
		}
		if m.Kind == kindChild {
			e.process = c.newProcess(m.Key)
			e.process.pid = int(m.Number)
		}
		c.inherited[m.Key], c.order = e, append(c.order, m.Key)
	case kindExited:
		if p := c.running[m.Key]; p != nil {
			p.code = int(m.Number)
			close(p.exited)
			delete(c.running, m.Key)
		}
	}
}

// tell sends a message that has no reply. The supervisor carries it out before it starts another agent.
func (c *Client) tell(m message) {
	_ = c.conn.send(m) // if the connection is broken, this process is about to exit
}

// expectReply gives a message an ID, and returns the channel that gets its reply until forget is called.
func (c *Client) expectReply(m *message) (replies chan message, forget func()) {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.lastID++
	m.ID = c.lastID
	replies = make(chan message, 1)
	c.requests[m.ID] = replies
	return replies, func() {
		c.mu.Lock()
		defer c.mu.Unlock()
		delete(c.requests, m.ID)
	}
}

func (c *Client) request(ctx context.Context, m message) (message, error) {
	replies, forget := c.expectReply(&m)
	defer forget()
	err := c.conn.send(m)
	if err == nil {
		select {
		case reply := <-replies:
			if reply.Failure != nil {
				return reply, reply.Failure
			}
			return reply, nil
		case <-ctx.Done():
			err = context.Cause(ctx)
		}
	}
	return message{}, fmt.Errorf("send a request to the supervisor: %w", err)
}

// Events returns what the supervisor asks of this agent after Ready, in order.
func (c *Client) Events() <-chan Event { return c.events }

// TakeOver returns when the previous agent has exited, and its state has arrived. Everything that can
// fail without that state should be done first, since a failure then interrupts nothing.
func (c *Client) TakeOver(ctx context.Context) error {
	reply, err := c.request(ctx, message{Kind: kindTakeOver})
	c.mu.Lock()
	defer c.mu.Unlock()
	c.leaseEnd = reaper.Instant(reply.Number)
	return err
}

// OpenReaper starts the supervisor's reaper, unless an earlier agent has; see reaper.Config. It returns
// the tag for processes that this agent starts by itself: they are killed when it exits.
func (c *Client) OpenReaper(ctx context.Context, incarnation, records string) (reaper.Tag, error) {
	reply, err := c.request(ctx, message{Kind: kindOpenReaper, Key: incarnation, Value: []byte(records)})
	return reaper.Tag(reply.Key), err
}

// StartReaper makes sure that processes with the tag from OpenReaper are killed if the supervisor dies.
func (c *Client) StartReaper() { c.tell(message{Kind: kindReaper}) }

// Readiness is what a supervisor needs to know of an agent that is ready.
type Readiness struct {
	Listener string // the key of the listener whose connections get Greeting between agents
	Greeting []byte
	Farewell *Farewell      // may be nil
	Drain    syscall.Signal // causes a Drain event; 0 for none
	Settings []byte         // see Hello
}

// Ready reports that this agent has adopted what it needs and accepts connections. It first kills the
// processes that have not been adopted.
func (c *Client) Ready(ctx context.Context, r Readiness) error {
	c.killUnadopted()
	_, err := c.request(ctx, message{Kind: kindReady, Key: r.Listener, Value: r.Greeting, Number: int64(r.Drain),
		Settings: r.Settings, Farewell: r.Farewell})
	return err
}

// Ping returns when the supervisor has responded.
func (c *Client) Ping(ctx context.Context) error {
	if c == nil {
		return nil
	}
	_, err := c.request(ctx, message{Kind: kindPing})
	return err
}

// RenewLease extends the time until which supervised processes may run; see reaper.Reaper.RenewUntil.
func (c *Client) RenewLease(until reaper.Instant) {
	c.tell(message{Kind: kindRenew, Number: int64(until)})
}

// InheritedLease returns the end of the lease as earlier agents have left it; 0 if they had none.
func (c *Client) InheritedLease() reaper.Instant {
	c.mu.Lock()
	defer c.mu.Unlock()
	return c.leaseEnd
}

// Reload asks for this agent to be replaced by the installed binary. Detach or ReloadFailed follows.
func (c *Client) Reload() { c.tell(message{Kind: kindReload}) }

// Drained confirms a Drain event, after its effect has been saved. Without that the next agent gets it again.
func (c *Client) Drained() { c.tell(message{Kind: kindDrained}) }

// Exiting reports that this agent is stopping the worker, and must not be replaced.
func (c *Client) Exiting() { c.tell(message{Kind: kindExiting}) }

// Failed reports why this agent is about to exit.
func (c *Client) Failed(err error) { c.tell(message{Kind: kindFailed, Failure: failureOf(err)}) }

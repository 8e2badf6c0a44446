package supervisor

import (
	"context"
	"errors"
	"fmt"
	"net"
	"os"
	"strings"
	"syscall"
)

// inherited is what earlier agents have left under a key.
type inherited struct {
	value   []byte
	files   []*os.File // until they are taken
	process *Process   // until it is adopted
}

// Resumed reports whether an earlier agent has run under the same supervisor.
func (c *Client) Resumed() bool { return c != nil && c.Reason != First }

// Save stores a value for later agents, see [Encode]. Keys are paths with slashes.
func (c *Client) Save(key string, v any) {
	if c != nil {
		c.forget(func(k string) bool { return k == key })
		c.tell(message{Kind: kindPut, Key: key, Value: Encode(v)})
	}
}

// Load reads a value that an earlier agent has saved. It reports whether there is one that fits v, and
// that this agent has not replaced or deleted.
func (c *Client) Load(key string, v any) bool {
	if c == nil {
		return false
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.inherited[key]
	return e != nil && Decode(e.value, v) == nil
}

// Keys returns the inherited keys with a prefix, in the order in which they were first saved.
func (c *Client) Keys(prefix string) (keys []string) {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	for _, key := range c.order {
		if strings.HasPrefix(key, prefix) && c.inherited[key] != nil {
			keys = append(keys, key)
		}
	}
	return keys
}

// Delete removes a key and all keys below it, with their files and exited processes.
func (c *Client) Delete(root string) {
	if c != nil {
		c.forget(func(key string) bool { return isBelow(key, root) })
		c.tell(message{Kind: kindDelete, Key: root})
	}
}

// forget drops inherited entries. A process stays until it is adopted or killed.
func (c *Client) forget(matches func(key string) bool) {
	c.mu.Lock()
	defer c.mu.Unlock()
	for key, e := range c.inherited {
		if matches(key) && (e.process == nil || c.running[key] == nil) {
			for _, f := range e.files {
				f.Close()
			}
			delete(c.inherited, key)
		}
	}
}

// Hold keeps a file or socket open in the supervisor, with its locks, until its key is deleted.
func (c *Client) Hold(key string, f syscall.Conn) error {
	if c == nil {
		return nil
	}
	fd, err := duplicate(f)
	if err == nil {
		defer syscall.Close(fd)
		_, err = c.request(context.Background(), message{Kind: kindPut, Key: key, Number: 1, files: []int{fd}})
	}
	if err != nil {
		return fmt.Errorf("pass %s to the supervisor: %w", key, err)
	}
	return nil
}

// TakeFile returns the file that an earlier agent has passed to Hold, once; otherwise nil. The caller
// closes it.
func (c *Client) TakeFile(key string) *os.File {
	if c == nil {
		return nil
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	e := c.inherited[key]
	if e == nil || len(e.files) != 1 {
		return nil
	}
	delete(c.inherited, key)
	return e.files[0]
}

// Listen returns the listener that an earlier agent had under a key, or else a new one from open, which
// must be a TCP listener. Between agents, its connections wait in the backlog. It accepts none while the
// supervisor does not respond, so that a worker with a hung supervisor is detected as hung.
func (c *Client) Listen(key string, open func() (net.Listener, error)) (ln net.Listener, err error) {
	if c == nil {
		return open()
	}
	if f := c.TakeFile(key); f != nil {
		defer f.Close()
		if ln, err = net.FileListener(f); err != nil {
			return nil, fmt.Errorf("inherit %s from the supervisor: %w", key, err)
		}
	} else {
		if ln, err = open(); err != nil {
			return nil, err
		}
		socket, ok := ln.(syscall.Conn)
		if !ok {
			return nil, errors.Join(fmt.Errorf("%s is not a single socket", key), ln.Close())
		}
		if err := c.Hold(key, socket); err != nil {
			return nil, errors.Join(err, ln.Close())
		}
	}
	ctx, cancel := context.WithCancel(context.Background())
	return &heldListener{Listener: ln, client: c, open: ctx, cancel: cancel}, nil
}

// ReleaseAtExit has the supervisor free the port of a TCP listener when this agent has exited, even
// if a hung mount keeps its files open. Unlike with Listen, the next agent binds the port itself.
// Supervisors before 0.9.0 ignore it.
func (c *Client) ReleaseAtExit(ln net.Listener) error {
	if c == nil {
		return nil
	}
	if joined, ok := ln.(interface{ Listeners() []net.Listener }); ok {
		var err error
		for _, part := range joined.Listeners() {
			err = errors.Join(err, c.ReleaseAtExit(part))
		}
		return err
	}
	socket, ok := ln.(syscall.Conn)
	if !ok {
		return fmt.Errorf("the listener on %s is not a socket", ln.Addr())
	}
	fd, err := duplicate(socket)
	if err != nil {
		return fmt.Errorf("pass the listener on %s to the supervisor: %w", ln.Addr(), err)
	}
	defer syscall.Close(fd)
	c.tell(message{Kind: kindPort, files: []int{fd}})
	return nil
}

type heldListener struct {
	net.Listener
	client *Client
	open   context.Context
	cancel context.CancelFunc
}

func (l *heldListener) Accept() (net.Conn, error) {
	c, err := l.Listener.Accept()
	if err != nil {
		return nil, err
	}
	if l.client.Ping(l.open) != nil {
		c.Close()
		return nil, net.ErrClosed
	}
	return c, nil
}

func (l *heldListener) Close() error {
	l.cancel()
	return l.Listener.Close()
}

package portshare

import (
	"errors"
	"net"
	"sync"
	"time"
)

// Config of a split.
type Config struct {
	Listener net.Listener
	// Branches is the number of listeners that Split returns.
	Branches int
	// Choose returns the branch, 0 to Branches-1, of a connection by its first byte. Any other
	// number closes it.
	Choose func(first byte) int
	// ChooseByBytes, if set, replaces Choose. It gets the first byte and those that arrived with it.
	ChooseByBytes func(first []byte) int
	// Silence is how long a new connection may send nothing before it is closed.
	Silence time.Duration
	// Handover is how long a connection waits for its branch's Accept before it is closed.
	Handover time.Duration
	// Prepare, if any, is called with each connection before anything is read from it.
	Prepare func(net.Conn)
}

// Split starts to accept connections and returns the branches. When a branch is closed, the others
// stay open, and new connections for it are closed. The last branch to be closed also closes the
// listener and the connections that belong to no branch yet, and waits for the goroutines of Split.
func Split(cfg Config) []net.Listener {
	s := &splitter{cfg: cfg, open: cfg.Branches, done: make(chan struct{}), silent: map[net.Conn]struct{}{}}
	out := make([]net.Listener, cfg.Branches)
	for i := range out {
		b := &branch{s: s, conns: make(chan net.Conn), done: make(chan struct{})}
		s.branches = append(s.branches, b)
		out[i] = b
	}
	s.wg.Go(s.accept)
	return out
}

type splitter struct {
	cfg      Config
	branches []*branch
	done     chan struct{} // closed with the last branch
	wg       sync.WaitGroup

	mu     sync.Mutex
	open   int                   // branches
	silent map[net.Conn]struct{} // connections whose first byte is awaited; nil once closed
}

// acceptPause is the pause after an Accept that failed, for example because there were no file
// descriptors.
const acceptPause = 10 * time.Millisecond

func (s *splitter) accept() {
	for {
		c, err := s.cfg.Listener.Accept()
		switch {
		case err == nil:
			s.wg.Go(func() { s.assign(c) })
		case errors.Is(err, net.ErrClosed):
			return
		default:
			select {
			case <-time.After(acceptPause):
			case <-s.done:
				return
			}
		}
	}
}

// assign reads a connection's first byte and passes the connection to its branch.
func (s *splitter) assign(c net.Conn) {
	begin, ok := s.readFirst(c)
	if !ok {
		c.Close()
		return
	}
	var i int
	if s.cfg.ChooseByBytes != nil {
		i = s.cfg.ChooseByBytes(begin)
	} else {
		i = s.cfg.Choose(begin[0])
	}
	if i < 0 || i >= len(s.branches) {
		c.Close()
		return
	}
	s.branches[i].offer(&startedConn{Conn: c, begin: begin}, s.cfg.Handover)
}

// firstRead is the size of the first read: as much as most clients send at once, so that one read
// is enough.
const firstRead = 512

// readFirst waits for the first byte, and returns it with those that arrive together with it. It
// fails after the last Close.
func (s *splitter) readFirst(c net.Conn) ([]byte, bool) {
	s.mu.Lock()
	if s.silent == nil {
		s.mu.Unlock()
		return nil, false
	}
	s.silent[c] = struct{}{}
	s.mu.Unlock()
	if s.cfg.Prepare != nil {
		s.cfg.Prepare(c)
	}
	// Deadlines that cannot be set mean a closed socket, which the read reports.
	_ = c.SetReadDeadline(time.Now().Add(s.cfg.Silence))
	begin := make([]byte, firstRead)
	n, _ := c.Read(begin)
	_ = c.SetReadDeadline(time.Time{})
	s.mu.Lock()
	defer s.mu.Unlock()
	_, live := s.silent[c]
	delete(s.silent, c)
	return begin[:n], n > 0 && live
}

// leave is called once by each branch.
func (s *splitter) leave() error {
	s.mu.Lock()
	s.open--
	if s.open > 0 {
		s.mu.Unlock()
		return nil
	}
	silent := s.silent
	s.silent = nil
	s.mu.Unlock()
	close(s.done)
	err := s.cfg.Listener.Close()
	for c := range silent {
		c.Close()
	}
	s.wg.Wait()
	return err
}

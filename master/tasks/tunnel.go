package tasks

import (
	"context"
	"crypto/rand"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	// acceptTimeout is how long an executor waits for the driver's side of a tunnel.
	acceptTimeout = 10 * time.Second
	// tunnelsPerCore bounds the tunnels of an application: an executor may try several masters at once,
	// and its worker fetches the program.
	tunnelsPerCore = 8
)

// tunnel joins the stream of an executor with one of its driver. What they send is encrypted between
// them.
type tunnel struct {
	ctx      context.Context // ends with the executor's call
	accepted chan tunnelStream
}

// openTunnel asks the driver for its side, and passes data on until one side or the term ends.
func (l *Leader) openTunnel(a *fsm.App, executor tunnelStream) error {
	ctx, cancel := context.WithCancel(executor.Context())
	defer cancel()
	defer context.AfterFunc(l.ctx, cancel)()
	t := &tunnel{ctx: ctx, accepted: make(chan tunnelStream)}
	forget, err := l.requestTunnel(a, t)
	if err != nil {
		return err
	}
	defer forget()
	select {
	case driver := <-t.accepted:
		go func() { defer cancel(); copyTunnel(driver, executor) }()
		go func() { defer cancel(); copyTunnel(executor, driver) }()
		<-ctx.Done()
		return nil
	case <-ctx.Done():
	case <-time.After(acceptTimeout):
	}
	return status.Error(codes.Unavailable, "the driver has not accepted the tunnel")
}

func (l *Leader) requestTunnel(a *fsm.App, t *tunnel) (forget func(), err error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	d := l.drivers[a.Seq]
	switch {
	case d == nil || d.conn == nil:
		return nil, status.Error(codes.Unavailable, "the driver has no connection to the leader")
	case len(d.tunnels) >= tunnelsPerCore*(a.Cores+1):
		return nil, status.Errorf(codes.ResourceExhausted, "too many tunnels: the application already has %d",
			len(d.tunnels))
	case d.tunnels == nil:
		d.tunnels = map[string]*tunnel{}
	}
	id := rand.Text()
	d.tunnels[id] = t
	d.conn.notices.Put(notice{message: &clusterpb.DriverNotice{
		Message: &clusterpb.DriverNotice_Tunnel{Tunnel: &clusterpb.TunnelRequested{TunnelId: id}}}})
	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		delete(d.tunnels, id)
	}, nil
}

// acceptTunnel passes the driver's stream to the call of the executor, and returns when that does.
func (l *Leader) acceptTunnel(a *fsm.App, id string, driver tunnelStream) error {
	var t *tunnel
	l.mu.Lock()
	if d := l.drivers[a.Seq]; d != nil {
		t = d.tunnels[id]
	}
	l.mu.Unlock()
	if t != nil {
		select {
		case t.accepted <- driver:
			<-t.ctx.Done()
			return nil
		case <-t.ctx.Done():
		case <-driver.Context().Done():
		}
	}
	return status.Error(codes.Unavailable, "tunnel closed: the executor is no longer waiting for it")
}

// copyTunnel tells one side that the tunnel is open, then sends it what the other one sends.
func copyTunnel(to, from tunnelStream) {
	for m := new(clusterpb.TunnelData); to.Send(m) == nil; {
		var err error
		if m, err = from.Recv(); err != nil {
			return
		}
	}
}

// Package masterclient has the calls that a worker makes to masters outside its session.
package masterclient

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/client/filestore"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/dial"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"github.com/firesteel/firesteel/worker/uplink/logupload"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// fileStorePatience is how long the worker looks for a master that can transfer a file.
const fileStorePatience = 2 * time.Minute

var errNoMasterKnown = fmt.Errorf("%w: this worker has found no master yet", access.ErrUnchecked)

// Deps are what a Client needs of its worker.
type Deps struct {
	Masters        *discovery.MasterList
	Credentials    *authority.Credentials // nil if connections are plain
	WorkerID, Host string
}

// Client calls the masters that a worker knows.
type Client struct {
	Dial rpc.Dial  // connects to the address that a master advertises
	Pool *rpc.Pool // the owner closes it

	deps Deps
}

// New returns a Client, which connects on demand.
func New(deps Deps) *Client {
	connect := deps.Masters.Routes.Dialer(deps.Credentials.Dialer())
	return &Client{Dial: connect, Pool: rpc.NewPoolTo(connect), deps: deps}
}

// Preferred returns the masters in the order in which this worker gives them files. It differs between workers.
func (c *Client) Preferred() []*clusterpb.MasterAddress {
	return logupload.Order(c.deps.Masters.All(), c.deps.WorkerID, c.deps.Host)
}

// Identify asks the masters, one after the other, whom a credential belongs to.
func (c *Client) Identify(ctx context.Context, r *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
	err := errNoMasterKnown
	for _, m := range c.deps.Masters.All() {
		conn, failed := c.Pool.Conn(m.GetRpc())
		if failed != nil {
			return nil, failed
		}
		var p *clusterpb.Person
		p, err = clusterpb.NewAccessClient(conn).Identify(ctx, r)
		if err == nil || status.Code(err) == codes.Unauthenticated {
			return p, err
		}
	}
	return nil, err
}

// AskForKeys asks any master for the cluster's keys, or for a new certificate.
func (c *Client) AskForKeys(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
	failed := errors.New("no session with any master yet")
	// In any order: a master that is cut off from the others answers with old keys.
	masters := c.deps.Masters.All()
	for _, i := range rand.Perm(len(masters)) {
		m := masters[i]
		if m.GetRpc() == "" {
			continue
		}
		conn, err := c.Pool.Conn(m.GetRpc())
		if err != nil {
			return nil, err
		}
		reply, err := clusterpb.NewCertificatesClient(conn).Renew(ctx, r)
		if err == nil || join.IsRevoked(err) {
			return reply, err
		}
		failed = err
	}
	return nil, failed
}

// SendLogs has the master at addr keep pieces of logs.
func (c *Client) SendLogs(
	ctx context.Context, addr string, r *clusterpb.KeepLogsRequest,
) (*clusterpb.KeepLogsReply, error) {
	conn, err := c.Pool.Conn(addr)
	if err != nil {
		return nil, err
	}
	return clusterpb.NewLogsClient(conn).KeepLogs(ctx, r)
}

// Describe returns how native programs reach the masters.
func (c *Client) Describe() dial.Masters {
	var addresses []string
	for _, m := range c.deps.Masters.All() {
		if m.GetRpc() != "" {
			addresses = append(addresses, m.GetRpc())
		}
	}
	return c.DescribeAt(addresses)
}

// DescribeAt is Describe for the masters that advertise these gRPC addresses.
func (c *Client) DescribeAt(addresses []string) (masters dial.Masters) {
	masters.Addresses = c.deps.Masters.Routes.RPCAddresses(addresses)
	masters.Resolved = resolve.Export(masters.Addresses)
	if c.deps.Credentials != nil {
		for _, a := range c.deps.Credentials.Authorities() {
			masters.Authorities = append(masters.Authorities, a.Fingerprint)
		}
	}
	return masters
}

// Files returns a client of the file store on the current masters. It uses the worker's connections, so it is
// not closed.
func (c *Client) Files() filestore.Client {
	var addresses []string
	for _, m := range c.Preferred() {
		addresses = append(addresses, m.GetRpc())
	}
	return filestore.Client{Masters: client.New(client.Config{Addresses: addresses, Open: c.Pool.Conn,
		Timeout: fileStorePatience})}
}

// ReadUpload implements fetch.Config.ReadUpload.
func (c *Client) ReadUpload(ctx context.Context, runID, digest string, to io.Writer) error {
	return c.Files().ReadUpload(ctx, runID, digest, to)
}

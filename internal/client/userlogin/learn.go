package userlogin

import (
	"cmp"
	"context"
	"maps"
	"net"
	"os"
	"reflect"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"github.com/firesteel/firesteel/lib/hostport"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
)

// Master identifies the master behind a stored address.
type Master struct {
	ID string `json:"id"`
	// Advertised is the gRPC address that the master advertises. If the user has given another one, such
	// as that of a port forwarder, this is the fallback.
	Advertised string `json:"advertised"`
	// Spark is the address in the master's spark:// URL.
	Spark string `json:"spark,omitempty"`
}

// Learn updates the addresses from the status that masters have returned, by the address at which
// each was asked. Afterwards every member has an address. Members that were removed are forgotten and
// advertised addresses that have changed are replaced, unless the cluster has no leader.
func (l *Login) Learn(replies map[string]*clusterpb.ClusterStatusReply) {
	known := map[string]Master{}
	maps.Copy(known, l.Known)
	var newest *clusterpb.ClusterStatusReply
	for addr, s := range replies {
		known[addr] = Master{ID: s.GetAnsweredBy()}
		if newest == nil || s.GetIndex() > newest.GetIndex() {
			newest = s
		}
	}
	members := slices.DeleteFunc(slices.Clone(newest.GetMasters()), func(m *clusterpb.MasterView) bool {
		return !m.GetMember() || m.GetRpc() == ""
	})
	current := newest.GetLeaderId() != "" && len(members) > 0
	var kept []string
	l.Known = map[string]Master{}
	for _, addr := range l.Masters {
		was, identified := known[addr]
		_, answered := replies[addr]
		learned := !answered && (!identified || was.Advertised == addr) // so it belongs to whoever advertises it
		i := slices.IndexFunc(members, func(m *clusterpb.MasterView) bool {
			return learned && m.GetRpc() == addr || !learned && m.GetId() == was.ID
		})
		switch {
		case i >= 0:
			l.Known[addr] = Master{ID: members[i].GetId(), Advertised: members[i].GetRpc(),
				Spark: members[i].GetSpark()}
		case identified && current && !answered:
			continue
		case identified:
			l.Known[addr] = was
		}
		kept = append(kept, addr)
	}
	for _, m := range members {
		if !slices.ContainsFunc(kept, func(addr string) bool { return l.Known[addr].Advertised == m.GetRpc() }) {
			kept = append(kept, m.GetRpc())
			l.Known[m.GetRpc()] = Master{ID: m.GetId(), Advertised: m.GetRpc(), Spark: m.GetSpark()}
		}
	}
	l.Masters, l.Cluster = kept, cmp.Or(newest.GetClusterId(), l.Cluster)
	if name := newest.GetDnsName(); name != "" && current {
		_, port, _ := net.SplitHostPort(members[0].GetRpc())
		l.DNSAddress = net.JoinHostPort(hostport.Unbracket(name), port)
	}
}

// followDNSName learns the masters through the cluster's DNS name if none of the stored ones responds. The first
// request then stores them.
func (l *Login) followDNSName() {
	if l.DNSAddress == "" {
		return
	}
	dial, err := dialWith(l.Token)
	if err != nil || firstMaster(dial, append(slices.Clone(l.Masters), l.DNSAddress)) != l.DNSAddress {
		return
	}
	if open, err := WithToken(l.Token); err == nil {
		l.learnFrom(open, l.DNSAddress)
	}
}

// searchTimeout bounds firstMaster.
const searchTimeout = 5 * time.Second

// firstMaster returns the first address at which dial verifies a master of its cluster, or "".
func firstMaster(dial rpc.Dial, addrs []string) string {
	ctx, cancel := context.WithTimeout(context.Background(), searchTimeout)
	defer cancel()
	conn, reached, err := rpc.DialFirst(ctx, dial, addrs...)
	if err != nil {
		return ""
	}
	conn.Close()
	return reached
}

// learnFrom is Learn with the status of one master. After an error, the login stays as it is.
func (l *Login) learnFrom(open Open, addr string) {
	if s, err := statusAt(context.Background(), open, addr); err == nil {
		l.Learn(map[string]*clusterpb.ClusterStatusReply{addr: s})
	}
}

// has reports whether an address is that of one of the login's masters.
func (l *Login) has(addr string) bool {
	return addr == l.DNSAddress || slices.ContainsFunc(l.Masters, func(m string) bool {
		known := l.Known[m]
		host, _, _ := net.SplitHostPort(m)
		_, sparkPort, _ := net.SplitHostPort(known.Spark)
		return slices.Contains([]string{m, known.Advertised, known.Spark, net.JoinHostPort(host, sparkPort)}, addr)
	})
}

// statusTimeout bounds the request by which a login learns addresses.
const statusTimeout = 2 * time.Second

// status returns a master's view of the cluster, which needs no leader.
func status(ctx context.Context, conn *grpc.ClientConn) (*clusterpb.ClusterStatusReply, error) {
	ctx, cancel := context.WithTimeout(ctx, statusTimeout)
	defer cancel()
	return clusterpb.NewAdminClient(conn).Status(ctx, &clusterpb.ClusterStatusRequest{Stale: true})
}

// statusAt is status on a new connection.
func statusAt(ctx context.Context, open Open, addr string) (*clusterpb.ClusterStatusReply, error) {
	conn, err := open(addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	return status(ctx, conn)
}

// Discover asks all masters of a new login, and learns from those that respond.
func (l *Login) Discover(ctx context.Context, open Open) {
	var mu sync.Mutex
	var all sync.WaitGroup
	replies := map[string]*clusterpb.ClusterStatusReply{}
	for _, addr := range l.Masters {
		all.Go(func() {
			if s, err := statusAt(ctx, open, addr); err == nil {
				mu.Lock()
				defer mu.Unlock()
				replies[addr] = s
			}
		})
	}
	all.Wait()
	l.Learn(replies)
}

// open returns a function that opens connections with the stored token. The first connection that
// works refreshes the stored addresses, so that every program which uses the login keeps it current.
func (l *Login) open() (Open, error) {
	dial, err := dialWith(l.Token)
	if err != nil {
		return nil, err
	}
	var refreshed atomic.Bool
	return func(addr string) (*grpc.ClientConn, error) {
		addrs := []string{addr}
		if fallback := l.Known[addr].Advertised; fallback != "" && fallback != addr {
			addrs = append(addrs, fallback)
		}
		used := func(ctx context.Context, conn *grpc.ClientConn, err error) {
			if err == nil && refreshed.CompareAndSwap(false, true) {
				refresh(context.WithoutCancel(ctx), conn, addr, l.Token)
			}
		}
		return rpc.NewConnTo(func(ctx context.Context, _ string) (net.Conn, error) {
			conn, _, err := rpc.DialFirst(ctx, dial, addrs...)
			return conn, err
		}, addr, append(afterCalls(used), tokenOptions(l.Token)...)...)
	}, nil
}

// afterCalls returns options by which f is called when a call has returned or a stream has been opened.
func afterCalls(f func(ctx context.Context, conn *grpc.ClientConn, err error)) []grpc.DialOption {
	return []grpc.DialOption{
		grpc.WithChainUnaryInterceptor(func(ctx context.Context, method string, req, reply any, conn *grpc.ClientConn,
			call grpc.UnaryInvoker, options ...grpc.CallOption) error {
			err := call(ctx, method, req, reply, conn, options...)
			f(ctx, conn, err)
			return err
		}),
		grpc.WithChainStreamInterceptor(func(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn,
			method string, open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
			stream, err := open(ctx, desc, conn, method, options...)
			f(ctx, conn, err)
			return stream, err
		}),
	}
}

// refresh updates the stored login from the master at addr. Failures are ignored: the login stays as
// it is, and the next program tries again.
func refresh(ctx context.Context, conn *grpc.ClientConn, addr, token string) {
	s, err := status(ctx, conn)
	if err != nil {
		return
	}
	all, err := readAll() // the user may have logged out or in meanwhile
	i := slices.IndexFunc(all, func(l Login) bool { return l.Token == token })
	if err != nil || i < 0 || !ownFile() {
		return
	}
	stored := all[i]
	all[i].Learn(map[string]*clusterpb.ClusterStatusReply{addr: s})
	if !reflect.DeepEqual(all[i], stored) {
		_, _ = writeAll(all)
	}
}

// ownFile reports whether the login is a regular file of this user. Replacing it under sudo would lock
// its owner out, and a symbolic link is managed by somebody else.
func ownFile() bool {
	path, err := Path()
	if err != nil {
		return false
	}
	info, err := os.Lstat(path)
	return err == nil && info.Mode().IsRegular() && trusted.Owner(info) == os.Geteuid()
}

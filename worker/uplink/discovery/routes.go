package discovery

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"maps"
	"net"
	"slices"
	"sync"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc"
)

// Routes remembers the addresses at which masters have answered this worker. They are the fallback
// for advertised addresses that the worker cannot use, as behind a Kubernetes Service or a port
// forwarder. The zero value is ready for use.
type Routes struct {
	// PreferConfigured tries the addresses in the worker's master URL before the advertised ones.
	PreferConfigured bool
	Log              *slog.Logger // nil: slog.Default()

	mu     sync.Mutex
	routes map[string]*route // by advertised gRPC address
}

// route leads to one master. All addresses are host:port.
type route struct {
	master           string // its ID
	spark            string // as advertised
	viaSpark, viaRPC string // where it has answered
	viaFirst         bool   // viaRPC is tried before the advertised address
	indirect         bool   // the last connection went to viaRPC
}

// RequestView is the function of that name, and learns a route from every response. Slow masters
// may still respond after it has returned.
func (r *Routes) RequestView(ctx context.Context, configured, learned []string, cluster string) (ClusterView, error) {
	return requestView(ctx, configured, learned, cluster, func(addr string, v answer) {
		r.learn(addr, slices.Contains(configured, addr), v)
	})
}

// learn records that the master which sent a view has answered at addr.
func (r *Routes) learn(addr string, configured bool, v answer) {
	for _, m := range v.Masters {
		_, rpcPort, err := net.SplitHostPort(m.RPC)
		if m.ID != v.AnsweredBy || err != nil {
			continue
		}
		next := route{master: m.ID, spark: m.Spark, viaSpark: addr, viaRPC: addr}
		if !v.RPCOnSparkPort {
			host, _, _ := net.SplitHostPort(addr)
			next.viaRPC = net.JoinHostPort(host, rpcPort)
		}
		next.viaFirst = configured && m.Spark != addr && (r.PreferConfigured || leadsElsewhere(m.Spark, addr))
		r.mu.Lock()
		if old, known := r.routes[m.RPC]; !known || configured {
			next.indirect = known && old.indirect
			if r.routes == nil {
				r.routes = map[string]*route{}
			}
			maps.DeleteFunc(r.routes, func(_ string, old *route) bool { return old.master == m.ID })
			r.routes[m.RPC] = &next
		}
		r.mu.Unlock()
	}
}

// leadsElsewhere reports whether an advertised address means this machine although the master has
// answered at another host or port. Another cluster may be listening there.
func leadsElsewhere(advertised, answered string) bool {
	host, port, _ := net.SplitHostPort(advertised)
	viaHost, viaPort, _ := net.SplitHostPort(answered)
	return isLocal(host) && (!isLocal(viaHost) || port != viaPort)
}

func isLocal(host string) bool {
	return host == "localhost" || config.IsWildcard(host) || net.ParseIP(host).IsLoopback()
}

// Dialer returns a function that connects to a master by its advertised gRPC address, and falls back
// to the master's route. dial may be nil.
func (r *Routes) Dialer(dial rpc.Dial) rpc.Dial {
	return func(ctx context.Context, advertised string) (net.Conn, error) {
		addrs, master := r.candidates(advertised)
		conn, reached, err := rpc.DialFirst(ctx, dial, addrs...)
		if err != nil && master != "" {
			return nil, fmt.Errorf("%w (master %s advertises %s; if that is wrong, set its --host)", err, master,
				advertised)
		}
		if err == nil {
			r.connected(advertised, reached)
		}
		return conn, err
	}
}

// candidates returns the addresses to try for an advertised one, and the master's ID if it is known.
func (r *Routes) candidates(advertised string) (addrs []string, master string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	switch to, ok := r.routes[advertised]; {
	case !ok:
		return []string{advertised}, ""
	case to.viaFirst:
		return slices.Compact([]string{to.viaRPC, advertised}), to.master
	default:
		return slices.Compact([]string{advertised, to.viaRPC}), to.master
	}
}

func (r *Routes) connected(advertised, reached string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	to, ok := r.routes[advertised]
	if !ok {
		return
	}
	if reached != advertised && !to.indirect {
		cmp.Or(r.Log, slog.Default()).Info("master reached at another address than it advertises", "master", to.master,
			"advertised", advertised, "address", reached)
	}
	to.indirect = reached != advertised
}

// indirect returns the routes if any is in use. Masters that were not dialed yet are then assumed to
// be behind the same kind of network. The caller holds mu.
func (r *Routes) indirect() map[string]*route {
	for _, to := range r.routes {
		if to.indirect {
			return r.routes
		}
	}
	return nil
}

// SparkAddresses maps the advertised Spark addresses of masters to those that drivers on this worker
// must use. It is empty while the advertised addresses work.
func (r *Routes) SparkAddresses() map[string]string {
	r.mu.Lock()
	defer r.mu.Unlock()
	via := map[string]string{}
	for _, to := range r.indirect() {
		via[to.spark] = to.viaSpark
	}
	return via
}

// RPCAddresses returns the gRPC addresses that processes on this worker should try: the routes in
// use, then the advertised addresses.
func (r *Routes) RPCAddresses(advertised []string) (addrs []string) {
	r.mu.Lock()
	defer r.mu.Unlock()
	routes := r.indirect()
	for _, addr := range advertised {
		if to, ok := routes[addr]; ok && !slices.Contains(addrs, to.viaRPC) && !slices.Contains(advertised, to.viaRPC) {
			addrs = append(addrs, to.viaRPC)
		}
	}
	return append(addrs, advertised...)
}

package discovery

import (
	"context"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/worker/workertest"
)

// network returns a dial function that reaches some addresses. Attempts at others fail, or hang.
func network(hang bool, reachable ...string) func(context.Context, string) (net.Conn, error) {
	return func(ctx context.Context, addr string) (net.Conn, error) {
		if slices.Contains(reachable, addr) {
			conn, _ := net.Pipe()
			return conn, nil
		}
		if hang {
			<-ctx.Done()
		}
		return nil, errors.New("no route to " + addr)
	}
}

func TestRoutes(t *testing.T) {
	t.Parallel()
	const shared = `"answeredBy":"m1","rpcOnSparkPort":true,`
	for _, c := range []struct {
		what, keys, host string
		prefer, hang     bool
		reachable        []string // SPARK is the configured address
		via              string   // "" if the advertised address is used
	}{
		{what: "advertised address works", keys: shared, host: "box", reachable: []string{"box:7078", "SPARK"}},
		{what: "name does not resolve", keys: shared, host: "box", reachable: []string{"SPARK"}, via: "SPARK"},
		{what: "packets are dropped", keys: shared, host: "box", hang: true, reachable: []string{"SPARK"},
			via: "SPARK"},
		{what: "gRPC only on its own port", keys: `"answeredBy":"m1",`, host: "box",
			reachable: []string{"127.0.0.1:7078"}, via: "127.0.0.1:7078"},
		{what: "configured address is preferred", keys: shared, host: "box", prefer: true,
			reachable: []string{"box:7078", "SPARK"}, via: "SPARK"},
		{what: "another master on this machine", keys: shared, host: "localhost",
			reachable: []string{"localhost:7078", "SPARK"}, via: "SPARK"},
	} {
		configured := workertest.Serve(t, saying(fmt.Sprintf(
			`{%s"masters":[{"id":"m1","spark":"%[2]s:7077","rpc":"%[2]s:7078"}]}`, c.keys, c.host)))
		fill := func(s string) string { return strings.ReplaceAll(s, "SPARK", configured) }
		r := &Routes{PreferConfigured: c.prefer, Log: workertest.Silent()}
		if _, err := r.RequestView(t.Context(), []string{configured}, nil, ""); err != nil {
			t.Fatal(err)
		}
		advertised := c.host + ":7078"
		_, err := r.Dialer(network(false))(t.Context(), advertised)
		if err == nil || !strings.Contains(err.Error(), "master m1 advertises "+advertised) {
			t.Errorf("%s: without any connection: %v", c.what, err)
		}
		reachable := strings.Fields(fill(strings.Join(c.reachable, " ")))
		conn, err := r.Dialer(network(c.hang, reachable...))(t.Context(), advertised)
		if err != nil {
			t.Fatalf("%s: %v", c.what, err)
		}
		conn.Close()
		wantRPC, wantSpark := []string{advertised}, ""
		if c.via != "" {
			wantRPC, wantSpark = []string{fill(c.via), advertised}, configured
		}
		if got := r.RPCAddresses([]string{advertised}); !slices.Equal(got, wantRPC) {
			t.Errorf("%s: programs get %v, want %v", c.what, got, wantRPC)
		}
		if got := r.SparkAddresses()[c.host+":7077"]; got != wantSpark {
			t.Errorf("%s: drivers get %q, want %q", c.what, got, wantSpark)
		}
	}
}

func TestOwnClusterIsPreferred(t *testing.T) {
	t.Parallel()
	var masters []string
	for _, cluster := range []string{"new", "new", "own"} {
		masters = append(masters, workertest.Serve(t, saying(`{"clusterId":"`+cluster+`","masters":[{"id":"m"}]}`)))
	}
	for want, configured := range map[string][]string{"own": masters, "new": masters[:2]} {
		if view, err := RequestView(t.Context(), configured, nil, "own"); err != nil || view.ClusterID != want {
			t.Errorf("got %+v, %v; want cluster %s", view, err, want)
		}
	}
}

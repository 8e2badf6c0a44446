package gateway

import (
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
)

func TestProbeReportsTheLeaderAndStartsNoServer(t *testing.T) {
	c := newTestCluster(t, nil)
	client := c.client()
	for noLeader, want := range map[bool]string{
		false: `{"cluster":"","hasLeader":true,"gateways":["m1:15002"]}`,
		true:  `{"cluster":"","hasLeader":false}`,
	} {
		c.noLeader.Store(noLeader)
		var request, reply []byte
		if err := client.conn.Invoke(t.Context(), probePath, &request, &reply); err != nil || string(reply) != want {
			t.Errorf("probe = %s, %v, want %s", reply, err, want)
		}
	}
	if started := len(c.all()); started != 0 {
		t.Errorf("%d servers were started, want 0", started)
	}
}

func TestOutageIsMarked(t *testing.T) {
	c := newTestCluster(t, nil)
	c.noLeader.Store(true)
	var request, reply []byte
	var trailer metadata.MD
	err := c.client().conn.Invoke(t.Context(), servicePath+executePlan, &request, &reply, grpc.Trailer(&trailer))
	if len(trailer.Get(outageTrailer)) != 1 {
		t.Errorf("the trailers of %v are %v, want %s", err, trailer, outageTrailer)
	}
}

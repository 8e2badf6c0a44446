package gateway

import (
	"context"
	"encoding/json"
	"net/http"
	"time"
)

const (
	// probePath is the gRPC method with which firesteel.session() chooses a gateway. Its request is empty, and its
	// response is a probeReply in JSON, so that the Python module needs no generated code.
	probePath   = "/firesteel.Gateway/" + probeMethod
	probeMethod = "Probe"
	// probePatience is how long a probe waits for a leader. It is longer than a failover.
	probePatience = 2 * time.Second
)

type probeReply struct {
	Cluster   string `json:"cluster"`
	HasLeader bool   `json:"hasLeader"`
	// Gateways is omitted without a leader, because it may be outdated.
	Gateways []string `json:"gateways,omitempty"`
}

// serveProbe reports whether this gateway can serve new calls. It neither starts a server nor keeps one alive.
func (g *Gateway) serveProbe(out *response, r *http.Request) error {
	if _, _, err := g.admit(r.Context(), r, probeMethod, func(error) {}); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(r.Context(), probePatience)
	defer cancel()
	reply := probeReply{HasLeader: g.deps.ReadBarrier(ctx) == nil}
	reply.Cluster = g.deps.State().ClusterID()
	if reply.HasLeader {
		reply.Gateways = g.deps.Gateways()
	}
	encoded, err := json.Marshal(reply)
	if err != nil {
		return err
	}
	return out.send(encoded)
}

package discovery

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/lib/resolve"
)

// ErrMasterURL is returned for an invalid master URL.
var ErrMasterURL = errors.New("invalid master URL")

// ParseMasterURL parses spark://host:port[,host:port…]. Like Spark's Worker it accepts the list
// without the prefix.
func ParseMasterURL(url string) ([]string, error) {
	rest, ok := strings.CutPrefix(url, "spark://")
	if !ok && strings.Contains(url, "://") {
		return nil, fmt.Errorf("%w: %q: expected spark://host:7077[,host:7077…]", ErrMasterURL, url)
	}
	var out []string
	for addr := range strings.SplitSeq(rest, ",") {
		addr = strings.TrimPrefix(strings.TrimSpace(addr), "spark://")
		host, port, err := net.SplitHostPort(addr)
		if n, bad := strconv.ParseUint(port, 10, 16); err != nil || host == "" || bad != nil || n == 0 {
			return nil, fmt.Errorf("%w: %q in %q: expected spark://host:7077[,host:7077…]", ErrMasterURL, addr, url)
		}
		out = append(out, addr)
	}
	return out, nil
}

// ClusterView is the part of GET /v1/cluster that a worker uses.
type ClusterView struct {
	ClusterID string `json:"clusterId"`
	Leader    string `json:"leader"`
	Term      uint64 `json:"term"`
	GossipKey bool   `json:"gossipKey"`
	Masters   []struct {
		ID     string `json:"id"`
		RPC    string `json:"rpc"`
		Gossip string `json:"gossip"`
		Leader bool   `json:"leader"`
	} `json:"masters"`
}

// answer is a master's response to GET /v1/cluster.
type answer struct {
	ClusterView
	Masters []struct {
		ID    string `json:"id"`
		Spark string `json:"spark"`
		RPC   string `json:"rpc"`
	} `json:"masters"`
	AnsweredBy     string `json:"answeredBy"`     // a master ID
	RPCOnSparkPort bool   `json:"rpcOnSparkPort"` // that master accepts gRPC on its Spark port
}

var errEmptyView = errors.New("the response contains no masters")

// viewTimeout bounds the dial and the request to one master, so that a dead host costs no more.
const viewTimeout = 2 * time.Second

// maxViewBytes bounds the response.
const maxViewBytes = 1 << 20

var errOtherCluster = errors.New("the address now belongs to a master of another cluster")

// RequestView asks all masters at once and returns the first response that contains masters. A
// response from a learned address counts only if it is from the same cluster.
// A configured address of another cluster counts only if no master of the same cluster responds.
func RequestView(ctx context.Context, configured, learned []string, cluster string) (ClusterView, error) {
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	return requestView(ctx, configured, learned, cluster, func(string, answer) {})
}

// requestView is RequestView that passes every response to answered, also those that arrive later.
func requestView(
	ctx context.Context, configured, learned []string, cluster string, answered func(addr string, a answer),
) (ClusterView, error) {
	masters := slices.Concat(configured, learned)
	transport := &http.Transport{DisableKeepAlives: true, DialContext: new(resolve.Dialer).DialContext}
	client := &http.Client{Transport: transport}
	type result struct {
		view ClusterView
		err  error
	}
	results := make(chan result, len(masters))
	for i, addr := range masters {
		go func() {
			ctx, cancel := resolve.WithStepTimeout(ctx, viewTimeout)
			defer cancel()
			v, err := requestViewFrom(ctx, client, addr)
			if err == nil && i >= len(configured) && v.ClusterID != cluster {
				err = fmt.Errorf("query %s: %w", addr, errOtherCluster)
			}
			if err == nil {
				answered(addr, v)
			}
			results <- result{v.ClusterView, err}
		}()
	}
	var errs []error
	var foreign *ClusterView
	for range masters {
		switch r := <-results; {
		case r.err != nil || len(r.view.Masters) == 0:
			errs = append(errs, cmp.Or(r.err, errEmptyView))
		case cluster == "" || r.view.ClusterID == cluster:
			return r.view, nil
		case foreign == nil || foreign.Leader == "":
			foreign = &r.view
		}
	}
	if foreign != nil {
		return *foreign, nil
	}
	return ClusterView{}, fmt.Errorf("no usable response from the masters %s: %w", strings.Join(masters, ","),
		errors.Join(errs...))
}

func requestViewFrom(ctx context.Context, client *http.Client, addr string) (answer, error) {
	var v answer
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, "http://"+addr+"/v1/cluster?workers=false", nil)
	if err != nil {
		return v, fmt.Errorf("query %s: %w", addr, err)
	}
	req.Host = "localhost" // a master on this machine refuses unknown host names, to stop browsers
	resp, err := client.Do(req)
	if err != nil {
		return v, fmt.Errorf("query %s: %w", addr, err)
	}
	defer resp.Body.Close()
	if resp.StatusCode == http.StatusMisdirectedRequest { // a master's gRPC port, which names the right one
		text, _ := io.ReadAll(io.LimitReader(resp.Body, 1000))
		return v, fmt.Errorf("query %s: %s", addr, strings.TrimSpace(string(text)))
	}
	if resp.StatusCode != http.StatusOK {
		return v, fmt.Errorf("query %s: %s: not a Firesteel master", addr, resp.Status)
	}
	body, err := io.ReadAll(io.LimitReader(resp.Body, maxViewBytes))
	if err == nil {
		err = cmp.Or(json.Unmarshal(body, &v), json.Unmarshal(body, &v.ClusterView)) // each has its own Masters
	}
	if err != nil {
		return v, fmt.Errorf("query %s: %w", addr, err)
	}
	return v, nil
}

package discovery

import (
	"context"
	"errors"
	"net/http"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/worker/workertest"
)

func TestParseMasterURL(t *testing.T) {
	t.Parallel()
	for _, tt := range []struct {
		url  string
		want []string // nil: refused
	}{
		{"spark://m1:7077", []string{"m1:7077"}},
		{"m1:7077", []string{"m1:7077"}},
		{"spark://m1:7077,m2:7077,m3:7078", []string{"m1:7077", "m2:7077", "m3:7078"}},
		{"spark://m1:7077, spark://m2:7077", []string{"m1:7077", "m2:7077"}},
		{"spark://[::1]:7077,10.0.0.1:1", []string{"[::1]:7077", "10.0.0.1:1"}},
		{"", nil},
		{"spark://", nil},
		{"spark://m1", nil},
		{"spark://m1:", nil},
		{"spark://:7077", nil},
		{"spark://m1:0", nil},
		{"spark://m1:70777", nil},
		{"spark://m1:http", nil},
		{"spark://m1:-1", nil},
		{"spark://m1:7077,", nil},
		{"http://m1:8080", nil},
		{"local[2]", nil},
		{"::1:7077", nil},
	} {
		got, err := ParseMasterURL(tt.url)
		if !reflect.DeepEqual(got, tt.want) || (err == nil) != (tt.want != nil) {
			t.Errorf("%q: %v, %v; want %v", tt.url, got, err, tt.want)
		}
		if err != nil && (!errors.Is(err, ErrMasterURL) || !strings.Contains(err.Error(), "spark://host:7077")) {
			t.Errorf("%q: %v", tt.url, err)
		}
	}
}

func saying(text string) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		if r.URL.RequestURI() != "/v1/cluster?workers=false" {
			http.NotFound(w, r)
			return
		}
		_, _ = w.Write([]byte(text))
	}
}

func TestRequestViewTakesFirstUsefulAnswer(t *testing.T) {
	t.Parallel()
	good := workertest.Serve(t, saying(`{"clusterId":"c","leader":"m2","gossipKey":true,
		"masters":[{"id":"m1","rpc":"h1:1","gossip":"h1:2"},{"id":"m3"},{"id":"m2","rpc":"h2:1","leader":true,"new":[1]}]}`))
	silent := make(chan struct{})
	defer close(silent)
	hung := workertest.Serve(t, func(_ http.ResponseWriter, r *http.Request) {
		select {
		case <-r.Context().Done():
		case <-silent:
		}
	})
	empty := workertest.Serve(t, saying(`{"masters":[]}`))
	spark := workertest.Serve(t, http.NotFound)
	view, err := RequestView(t.Context(), []string{hung, workertest.ClosedPort(t), empty, spark, good}, nil, "")
	if err != nil {
		t.Fatal(err)
	}
	if got, want := LeaderFirst(view), []string{"h2:1", "h1:1"}; view.ClusterID != "c" || !view.GossipKey ||
		!reflect.DeepEqual(got, want) {
		t.Errorf("%+v, order %v", view, got)
	}
}

func TestRequestViewErrors(t *testing.T) {
	t.Parallel()
	down := workertest.ClosedPort(t)
	wrongPort := workertest.Serve(t, func(w http.ResponseWriter, _ *http.Request) {
		http.Error(w, "use spark://m1:7077", http.StatusMisdirectedRequest)
	})
	_, err := RequestView(t.Context(), []string{wrongPort, workertest.Serve(t, saying(`{"masters":[]}`)),
		workertest.Serve(t, http.NotFound), workertest.Serve(t, saying(`<html>`)), down}, nil, "")
	if err == nil {
		t.Fatal("no error")
	}
	for _, want := range []string{wrongPort + ": use spark://m1:7077", "contains no masters",
		"404 Not Found: not a Firesteel master", "invalid character", "connection refused", down} {
		if !strings.Contains(err.Error(), want) {
			t.Errorf("%v: nothing of %q", err, want)
		}
	}
	if strings.Contains(err.Error(), "%!") {
		t.Error(err)
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	if _, err := RequestView(ctx, []string{down}, nil, ""); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}

// A worker may reach a master of its own machine by a name that this master refuses in requests
// from browsers.
func TestMasterIsReachedByAnyName(t *testing.T) {
	t.Parallel()
	addr := workertest.Serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.Host != "localhost" {
			http.Error(w, r.Host, http.StatusForbidden)
			return
		}
		saying(`{"masters":[{"id":"m1"}]}`)(w, r)
	})
	if _, err := RequestView(t.Context(), []string{addr}, nil, ""); err != nil {
		t.Error(err)
	}
}

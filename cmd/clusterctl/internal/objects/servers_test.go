package objects

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func TestFindServer(t *testing.T) {
	t.Parallel()
	reply := &clusterpb.ListDriversReply{Drivers: []*clusterpb.DriverView{{Id: "plain"}}}
	for _, line := range []string{"d1,connect,ana,etl,STOPPING", "d2,connect,ana,etl,READY", "d3,connect,bob,etl,READY",
		"d4,connect,bob,ml,READY", "d5,connect,ana,,SPARE", "d6,history,ana,logs,READY"} {
		f := strings.Split(line, ",")
		reply.Drivers = append(reply.Drivers, &clusterpb.DriverView{Id: f[0],
			Service: &clusterpb.ServiceView{Kind: f[1], User: f[2], Name: f[3], State: f[4]}})
	}
	list := view.ConnectServersOf(reply, view.Filter{})
	for name, want := range map[string]string{"etl": "d2", "d3": "d3", "d5": "d5", "ml": "", "": "", "logs": "",
		"plain": ""} {
		if id, err := FindServer(list, "ana", name); id != want || want == "" && exit.Code(err) != exit.NotFound {
			t.Errorf("%q: %q, %v", name, id, err)
		}
	}
	if got := view.ConnectServersOf(reply, view.Filter{User: "bob"}); len(got.Servers) != 2 {
		t.Errorf("servers of bob: %+v", got)
	}
}

func TestAmbiguousServerNameListsItsVariants(t *testing.T) {
	t.Parallel()
	reply := &clusterpb.ListDriversReply{}
	for _, name := range []string{"etl@sales", "etl@ads"} {
		reply.Drivers = append(reply.Drivers, &clusterpb.DriverView{Id: "driver of " + name,
			Service: &clusterpb.ServiceView{Kind: "connect", User: "ana", Name: name, State: "READY"}})
	}
	list := view.ConnectServersOf(reply, view.Filter{})
	_, findErr := FindServer(list, "ana", "etl")
	_, latestErr := latestServer(list, "ana/etl")
	for _, err := range []error{findErr, latestErr} {
		if err == nil || !strings.Contains(err.Error(), "one of etl@ads, etl@sales") {
			t.Errorf("error = %v, want both variants", err)
		}
	}
	if id, err := FindServer(list, "ana", "etl@ads"); id != "driver of etl@ads" {
		t.Errorf("server = %q, %v; want the driver of etl@ads", id, err)
	}
}

func TestLatestServer(t *testing.T) {
	t.Parallel()
	server := func(id, user, name, state string, ended int64) *clusterpb.DriverView {
		return &clusterpb.DriverView{Id: id, EndedMs: ended,
			Service: &clusterpb.ServiceView{Kind: "connect", User: user, Name: name, State: state}}
	}
	list := view.ConnectServersOf(&clusterpb.ListDriversReply{Drivers: []*clusterpb.DriverView{
		server("d1", "ana", "default", "STOPPED", 9), server("d2", "ana", "default", "STOPPING", 0),
		server("d3", "ana", "default", "READY", 0), server("d4", "bob", "default", "STOPPED", 7),
		server("d5", "bob", "default", "STOPPED", 5), server("d6", "ana", "", "SPARE", 0),
		server("d7", "ana", "etl", "STOPPING", 0), server("d8", "ana", "etl", "STOPPED", 9),
	}}, view.Filter{All: true})
	for name, want := range map[string]string{"ana/default": "d3", "bob/default": "d4", "ana/etl": "d7", "ana/": "",
		"bob/etl": ""} {
		if id, err := latestServer(list, name); id != want || want == "" && exit.Code(err) != exit.NotFound {
			t.Errorf("%q: %q, %v", name, id, err)
		}
	}
}

func TestPlainNameMeansTheServerOfNotebooks(t *testing.T) {
	t.Parallel()
	server := func(name, purpose string, ended int64) *clusterpb.DriverView {
		return &clusterpb.DriverView{Id: name, EndedMs: ended, Service: &clusterpb.ServiceView{Kind: "connect",
			User: "ana", Name: name, RequestedName: "default", Purpose: purpose}}
	}
	// Each is the result until the next one is added.
	var servers []*clusterpb.DriverView
	for _, next := range []*clusterpb.DriverView{
		server("default@team+job-1", "run", 8),
		server("default@team+job-2", "run", 9),
		server("default@team+job-3", "run", 0),
		server("default", "sessions", 5),
		server("default@team", "sessions", 0),
	} {
		servers = append(servers, next)
		list := view.ConnectServersOf(&clusterpb.ListDriversReply{Drivers: servers}, view.Filter{All: true})
		if id, err := latestServer(list, "ana/default"); id != next.GetId() {
			t.Errorf("server = %q, %v; want %s", id, err, next.GetId())
		}
	}
}

package master

import (
	"context"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/task/cluster"
	"google.golang.org/protobuf/proto"
)

// nativeHello is helloOf a worker that runs task executors.
func nativeHello(side *sparkSide, id string) *clusterpb.Hello {
	h := helloOf(side, id)
	h.Homes = append(h.Homes, &clusterpb.SparkHome{Build: releases.Tasks})
	return h
}

// registerNative registers an application through a master.
func registerNative(t *testing.T, via []*Master, a cluster.Application) cluster.Session {
	t.Helper()
	var addresses []string
	for _, m := range via {
		addresses = append(addresses, m.RPCAddr())
	}
	source := cluster.NewMasters(cluster.MastersConfig{Addresses: addresses, Timeout: patience})
	t.Cleanup(source.Close)
	s, err := source.Register(t.Context(), a)
	if err != nil {
		t.Fatal(err)
	}
	return s
}

// nextEvent waits for an event of a type.
func nextEvent[E cluster.Event](t *testing.T, s cluster.Session) E {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), patience)
	defer cancel()
	for {
		e, err := s.Next(ctx)
		if err != nil {
			t.Fatal(err)
		}
		if e, ok := e.(E); ok {
			return e
		}
		t.Logf("skipped %+v", e)
	}
}

// A task driver registers with a follower, gets executors of a Firesteel worker, keeps them when the leader
// changes, and unregisters.
func TestNativeApplication(t *testing.T) {
	t.Parallel()
	masters := openThree(t)
	side := workerSide(t)
	w := session(t, leaderOf(t, masters), side, nativeHello(side, "w1"))
	w.welcome()
	s := registerNative(t, []*Master{follower(t, masters)}, cluster.Application{Name: "job", User: "ana", Cores: 1,
		MemoryMiB: 256, Executors: 2, Addresses: []string{"127.0.0.1:7"}, Certificate: []byte("sum")})
	l := w.next().GetLaunchExecutor()
	var d clusterpb.NativeDescription
	if err := proto.Unmarshal(l.GetApplicationDescription(), &d); err != nil {
		t.Fatal(err)
	}
	if l.GetAppId() != s.ID() || l.GetCores() != 1 || l.GetMemoryMb() != 256 || l.GetBuild() != releases.Tasks ||
		string(l.GetSecret()) != string(s.Secret()) || len(s.Secret()) != 32 ||
		d.GetDriver()[0] != "127.0.0.1:7" || string(d.GetCertificateSha256()) != "sum" {
		t.Errorf("%v for the application %s, description %v", l, s.ID(), &d)
	}
	timeout := s.(interface{ WorkerTimeout() time.Duration }).WorkerTimeout()
	if timeout != masters[0].cfg.Spark.WorkerTimeout {
		t.Errorf("the driver knows the worker timeout %v", timeout)
	}
	if e := nextEvent[cluster.ExecutorAdded](t, s); e.ID != 0 || e.Worker != "w1" || e.Host != side.addr.Host ||
		e.Cores != 1 || e.MemoryMiB != 256 {
		t.Errorf("%+v", e)
	}
	w.next()
	nextEvent[cluster.ExecutorAdded](t, s)

	leader := moveLead(t, masters)
	w = session(t, leader, side, func() *clusterpb.Hello {
		h := nativeHello(side, "w1")
		for id := range int32(2) {
			h.Executors = append(h.Executors, &clusterpb.ExecutorReport{AppId: s.ID(), ExecutorId: id,
				State: clusterpb.ExecutorState_EXECUTOR_STATE_RUNNING})
		}
		return h
	}())
	w.welcome()
	exit := int32(3)
	w.report(&clusterpb.ExecutorReport{AppId: s.ID(), ExecutorId: 1, ExitStatus: &exit,
		State: clusterpb.ExecutorState_EXECUTOR_STATE_EXITED, Message: "code 3"})
	for ended, replaced := false, false; !ended || !replaced; { // the order depends on when the driver reconnects
		switch e := nextEvent[cluster.Event](t, s).(type) {
		case cluster.ExecutorEnded:
			if ended = true; e.ID != 1 || *e.ExitCode != 3 || e.WorkerFault {
				t.Errorf("%+v", e)
			}
		case cluster.ExecutorAdded:
			if replaced = true; e.ID != 2 {
				t.Errorf("in place of the executor that has ended: %+v", e)
			}
		}
	}
	s.Kill(0)
	if e := nextEvent[cluster.ExecutorEnded](t, s); e.ID != 0 ||
		e.State != clusterpb.ExecutorState_EXECUTOR_STATE_KILLED {
		t.Errorf("%+v", e)
	}
	if err := s.Close(false, ""); err != nil {
		t.Error(err)
	}
	if a := endOf(t, leader, s.ID()); a.State != fsm.AppFinished || a.User != "ana" || a.Name != "job" {
		t.Errorf("%+v", a)
	}
}

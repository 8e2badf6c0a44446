package master

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"path/filepath"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/machine"
	"github.com/firesteel/firesteel/internal/utilization"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/lib/limits"
	"github.com/firesteel/firesteel/master/admin"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/master/quorum/replay"
	"github.com/firesteel/firesteel/master/sparkrpc"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/master/web/httpapi"
	"github.com/firesteel/firesteel/master/workers"
	"github.com/firesteel/firesteel/master/workers/machines"
	"github.com/firesteel/firesteel/master/workers/reachability"
	"github.com/firesteel/firesteel/master/workers/telemetry"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// parts lists the parts of a master in start order. Each function opens one part, may use those before
// it, and returns its lifecycle. The parts of a leader term are in leader.parts.
func (m *Master) parts(p *ports) []func() component {
	return []func() component{
		m.quorumMember,
		m.openProgressCheck,
		m.followSettings,
		m.openGuard,
		m.openReplies,
		m.openLogs,
		m.openJobs,
		m.openAdmin,
		m.openUsers,
		m.openTelemetry,
		m.openServers,
		m.openHistoryServers,
		func() component { return m.serveSpark(p) },
		m.openCertificates,
		func() component { return m.serveGRPC(p) },
		func() component { return m.serveHTTP(p) },
		func() component { return m.serveConnect(p.connect) },
		func() component { return component{run: m.awaitRestore} },
	}
}

// quorumMember returns the lifecycle of the member that joinQuorum has opened. It hands over the
// leadership while the ports are still served.
func (m *Master) quorumMember() component {
	return component{
		start: func(*fsm.State) { m.quorum.Run() },
		leave: func() error { return m.quorum.Close(m.allEnd.Load()) },
		close: infallible(m.quorum.Wait),
	}
}

// openReplies opens the store that makes retries safe.
func (m *Master) openReplies() component {
	m.replies = &replay.Store{Log: m.log, Keys: m.cfg.Credentials, Replica: m.quorum, Status: m.quorum.Status}
	return component{}
}

// openAdmin opens the service for operators.
func (m *Master) openAdmin() component {
	examiner := m.machines()
	m.drivers = machines.NewDrivers(m.ctx, machines.DriverDeps{State: m.fsm.State, Examine: examiner.ExamineMachine,
		Log: m.log})
	var dnsName *string
	if m.cfg.Connect != nil {
		dnsName = new(m.dnsName())
	}
	m.admin = admin.New(admin.Deps{
		Log: m.log, MasterID: m.cfg.ID, Settings: m.cfg.Spark, Replica: m.quorum, NewestState: m.quorum.NewestState,
		SavedState: m.quorum.SavedState, ProposeOnce: m.quorum.ProposeOnce, Scheduling: m.scheduling,
		DNSName:   dnsName,
		HasLeader: func() bool { return m.node.LeaderID() != "" },
		TransferLeadership: func(ctx context.Context, id string) error {
			_, err := replay.Do(ctx, m.quorum.Server().TransferLeadership,
				&clusterpb.TransferLeadershipRequest{Id: id})
			return err
		},
		Cluster: webMaster{m}.Masters, Outsiders: m.quorum.Outsiders, RefusedWorkers: m.quorum.RefusedWorkers,
		Status: m.quorum.Status, Submission: m.submission, KeptLog: m.logs.Newest, Machines: examiner,
		Drivers: m.drivers, PageSession: m.workerSession(), BackupFiles: m.backupFiles, Replies: m.replies,
		StoredFiles: m.quorum.StoredFiles, NewSpool: m.jobs.NewSpool, RestoreFiles: m.jobs.RestoreFiles,
		Usage: func(ctx context.Context) *utilization.Snapshot { return m.usage.Snapshot(ctx) },
	})
	return component{wait: m.drivers.Wait}
}

// machines returns the examiner of this cluster's machines.
func (m *Master) machines() *machines.Examiner {
	return &machines.Examiner{Deps: machines.Deps{
		MasterID: m.cfg.ID, Machine: machine.Config{Dirs: []machine.Dir{{Purpose: "data directory",
			Path: m.cfg.DataDir}}, ServesConnect: m.cfg.Connect != nil, Ports: m.portConnections},
		State: m.fsm.State, Leader: m.workers, LeaderID: m.node.LeaderID, Master: m.pool.Admin,
		NotLeader: func() error { return m.quorum.NotLeader().GRPCStatus().Err() },
	}}
}

// openTelemetry opens the measurements of workers and their history.
func (m *Master) openTelemetry() component {
	m.history = telemetry.OpenHistory(telemetry.HistoryDeps{
		Log: m.log, File: filepath.Join(m.cfg.DataDir, backup.UsageFile), Sample: m.sample,
		QueueFile:    filepath.Join(m.cfg.DataDir, backup.QueueFile),
		OtherMasters: m.quorum.OtherMasters, Ask: m.askHistory,
	})
	m.usage = telemetry.NewReader(telemetry.Deps{
		Table: m.usageTable, Ask: m.askUsage, NotLeader: func() error { return m.quorum.NotLeader() },
		History: m.history,
	})
	return component{run: m.history.Run}
}

// serveSpark serves Spark's RPC.
func (m *Master) serveSpark(p *ports) component {
	m.endpoint = sparkrpc.New(m.ctx, sparkrpc.Deps{
		Log: m.log, Settings: m.cfg.Spark, Health: m.health, Replica: m.limiter.Wrap(m.quorum),
		OtherLeader: m.quorum.OtherLeader, ForwardDelay: m.cfg.forwardDelay, Peers: m.peers, Identifier: m.identifier,
		AppIDs:     m.appIDs,
		Submission: m.submission, Workers: m.workers, Relayed: m.relayedGone, BoundPorts: m.boundPorts, URL: m.URL,
		Received: m.metrics.Received, Ready: m.submission.Ready,
	})
	m.env = rpcenv.New(rpcenv.Config{
		Address: wire.Address{Host: m.cfg.Spark.Host, Port: m.sparkPort}, Memory: m.memory, Logger: m.log,
		Endpoints: map[string]rpcenv.Endpoint{"Master": m.endpoint}, Auth: auth.New(m.cfg.Spark.Auth),
		Refused: func() { m.metrics.Refused("spark") }, Bulk: sparkrpc.BulkMessages(),
	})
	m.env.Serve(p.spark)
	m.prober = &workers.Prober{Log: m.log,
		Dial: func(ctx context.Context, worker wire.Address, d rpcenv.Dialect) (*rpcenv.Peer, error) {
			return m.env.Dial(auth.ForUser(ctx, ""), worker, d) // workers have the cluster's own secret
		}}
	return component{run: func(context.Context) { m.endpoint.Run() }, close: m.env.Close}
}

// serveGRPC serves all gRPC services.
func (m *Master) serveGRPC(p *ports) component {
	services := rpc.ServerConfig{
		Quorum: m.certificates.RevokeRemoved(m.quorum.Server()), Admin: adminService{m.admin, m},
		Reachability: &reachability.Server{State: m.fsm.State, Probe: m.prober.Probe},
		Peers:        &peers.Server{Registry: m.peers, Gone: func(addr wire.Address) { m.endRelay(addr) }},
		Usage:        m.usage, Logs: m.logs, Jobs: m.jobs,
		Workers: &workers.Server{Leader: m.workers,
			NotLeader: func() error { return m.quorum.NotLeader().GRPCStatus().Err() }},
		Certificates: m.certificates.Server(), Guard: m.guard, Access: m.accessServer(), Applications: m.applications(),
		SparkURL: m.URL(), Memory: limits.NewMemory(messageMemory, m.log),
		Interceptor: m.replies,
	}
	m.serveFeatures(&services)
	server := rpc.NewServer(services)
	server.Serve(p.grpc, m.node.MemberListener())
	return component{close: server.Close}
}

// serveHTTP serves the web UI, the HTTP API and Spark's REST API.
func (m *Master) serveHTTP(p *ports) component {
	encrypted := m.cfg.Spark.UI.TLS
	pages, rest := m.protectPages(m.metrics.Handler(m.webHandler())), m.rest
	if encrypted.Server != nil {
		pages = httpserver.RequireTLS(pages)
	}
	if encrypted.RESTRequired && rest != nil {
		rest = httpserver.RequireTLS(rest)
	}
	m.serveOn(m.env.HTTP(), nil, m.httpServer(m.submissions("spark", web.RPCPortHandler(webMaster{m}, rest))))
	ui := m.httpServer(pages)
	ui.Handler = layout.ErrorPages(httpapi.JSONErrors(ui.Handler))
	m.serveOn(p.web, m.cfg.Credentials.ForHTTP(encrypted.Server), ui)
	if p.https != nil {
		m.log.Info("web UI also served on the HTTPS port", "address", p.https.Addr().String())
		m.serveOn(p.https, m.cfg.Credentials.ForHTTP(encrypted.Server), ui)
	}
	if p.rest != nil {
		m.serveOn(p.rest, encrypted.Server, m.httpServer(m.submissions("rest", rest)))
	}
	return component{drain: m.drainHTTP, close: m.closeHTTP}
}

// httpServer returns a server that closeHTTP closes.
func (m *Master) httpServer(h http.Handler) *http.Server {
	s := httpserver.New(httpserver.Config{Handler: m.replies.Handler(h), Hosts: []string{m.cfg.Spark.Host,
		m.cfg.Spark.PublicHost, m.cfg.Spark.UI.Hosts, m.dnsName()}, Memory: m.memory, Logger: m.log, UI: m.cfg.Spark.UI,
		Authenticated: !m.guard.Open()})
	m.pages = append(m.pages, s)
	return s
}

func (m *Master) serveOn(ln net.Listener, encrypted *tls.Config, s *http.Server) {
	m.tasks.Go(func() { _ = httpserver.Serve(s, ln, encrypted) }) // ends with Close
}

// drainTimeout bounds how long streams, and requests that wait for a leader, delay a graceful stop.
const drainTimeout = 2 * time.Second

// drainHTTP stops accepting HTTP connections, and waits for the requests in progress. Clients of gRPC and
// Spark's RPC need no such step, because they send their requests to another master.
func (m *Master) drainHTTP() {
	ctx, cancel := context.WithTimeout(m.ctx, cmp.Or(m.cfg.drainTimeout, drainTimeout))
	defer cancel()
	var servers sync.WaitGroup
	for _, s := range m.pages {
		servers.Go(func() { _ = s.Shutdown(ctx) }) // closeHTTP ends what is left
	}
	servers.Wait()
}

func (m *Master) closeHTTP() error {
	var errs []error
	for _, s := range m.pages {
		errs = append(errs, s.Close())
	}
	m.proxy.Close()
	return errors.Join(errs...)
}

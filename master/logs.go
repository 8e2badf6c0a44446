package master

import (
	"cmp"
	"context"
	"path/filepath"

	"github.com/firesteel/firesteel/lib/diskspace"
	"github.com/firesteel/firesteel/master/logs/logstore"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

const (
	defaultKeptLogs = 1 << 30
	// keptLogsShare limits the default to one part in so many of a small disk.
	keptLogsShare = 16
	// keptLogsFree is the free space that is left to Raft, in bytes: more than it needs to go on, see
	// raftnode.Config.Reserve.
	keptLogsFree = 256 << 20
)

// openLogs opens the store for the ends of workers' logs. If that fails, the master runs without
// it.
func (m *Master) openLogs() component {
	deps := logstore.Deps{Log: m.log, Ran: m.ranOn, OtherMasters: m.quorum.OtherMasters, Ask: m.askKeptLog}
	cfg := logstore.Config{Dir: filepath.Join(m.cfg.DataDir, "logs"), Log: m.log, MaxBytes: m.cfg.KeptLogs}
	share := int64(defaultKeptLogs)
	if disk, err := diskspace.Of(m.cfg.DataDir); err == nil {
		share = disk.Size / keptLogsShare
	}
	cfg.MinFree = max(min(keptLogsFree, share), 2*m.cfg.DiskReserve)
	cfg.MaxBytes = cmp.Or(cfg.MaxBytes, min(defaultKeptLogs, share))
	if cfg.MaxBytes > 0 {
		store, err := logstore.Open(cfg)
		if err != nil {
			m.log.Warn("logs of workers not kept", "error", err)
		} else {
			deps.Store = store
		}
	}
	m.logs = logstore.New(deps)
	return component{}
}

// askKeptLog asks another master what it keeps of a log.
func (m *Master) askKeptLog(
	ctx context.Context, master string, n *clusterpb.LogName,
) (*clusterpb.ReadKeptLogReply, error) {
	c, err := m.pool.Conn(master)
	if err != nil {
		return nil, err
	}
	return clusterpb.NewLogsClient(c).ReadKeptLog(ctx, &clusterpb.ReadKeptLogRequest{Name: n})
}

// ranOn reports whether the state has an executor on a worker, or a run of a driver on any: it does
// not know the workers of all earlier runs.
func (m *Master) ranOn(workerID string, n *clusterpb.LogName) bool {
	s := m.fsm.State()
	if run := n.GetRunId(); run != "" {
		if _, live := s.Driver(run); live {
			return true
		}
		_, completed := s.CompletedDriver(run)
		return completed
	}
	id := int(n.GetExecutorId())
	if app, live := s.App(n.GetAppId()); live {
		e, ok := s.Executor(app, id)
		return ok && e.WorkerID == workerID
	}
	for c := range s.CompletedApps() {
		if c.App.ID == n.GetAppId() {
			for _, e := range c.Executors {
				if e.ID == id && e.WorkerID == workerID {
					return true
				}
			}
		}
	}
	return false
}

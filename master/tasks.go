package master

import (
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/filestore"
	"github.com/firesteel/firesteel/master/tasks"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// applications returns the service for the drivers of task applications.
func (m *Master) applications() *tasks.Server {
	return &tasks.Server{
		MasterID: m.cfg.ID, State: m.fsm.State, Secrets: m.secrets(),
		Leader: func() *tasks.Leader {
			if d := m.leader.Load(); d != nil {
				return d.taskApps
			}
			return nil
		},
		OtherLeader: func() (clusterpb.ApplicationsClient, error) {
			leader := m.node.LeaderID()
			if leader == "" || leader == m.cfg.ID {
				return nil, m.quorum.NotLeader().GRPCStatus().Err()
			}
			c, err := m.pool.Conn(leader)
			if err != nil {
				return nil, err
			}
			return clusterpb.NewApplicationsClient(c), nil
		},
	}
}

// openJobs starts the service for the detached jobs of clusterctl run, uploads and event logs.
func (m *Master) openJobs() component {
	m.jobs = filestore.New(filestore.Deps{
		Log: m.log, Dir: filepath.Join(m.cfg.DataDir, backup.JobsDir), Limits: m.cfg.Spark.Files,
		MinFree:      4*m.cfg.DiskReserve + m.cfg.filesMinFree,
		Replica:      m.limiter.Wrap(m.quorum),
		NextDriverID: func() (fsm.IDPattern, error) { return m.driverIDs.At(time.Now()) },
		WaitsFor: func(d *fsm.Driver) string {
			return view.NewReader(m.fsm.State(), m.scheduling, time.Now()).DriverWait(d).Reason
		},
		Masters: m.quorum.MasterAddresses, OtherMasters: m.quorum.OtherMasters, Conn: m.pool.Conn,
		MasterID: m.cfg.ID, Servers: m.node.Servers, Secrets: m.secrets(), Auth: m.cfg.Spark.Auth,
		ConfirmClock: m.quorum.Clock().Confirm, CheckClock: m.quorum.Clock().Check,
	})
	return component{run: m.jobs.Run}
}

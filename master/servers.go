package master

import (
	"context"

	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// serverLogTail is how much of a failed server's log is searched for the cause, in bytes.
const serverLogTail = 32 << 10

// openServers opens the manager of on-demand servers.
func (m *Master) openServers() component {
	m.servers = servers.New(servers.Deps{
		Log: m.log, Settings: m.cfg.Spark, Scheduling: m.scheduling, Secrets: m.secrets(), Submission: m.submission,
		Replica: m.limiter.Wrap(m.quorum),
		Stderr: func(ctx context.Context, driverID string) (string, error) {
			reply, err := m.admin.ReadLogHere(ctx, &clusterpb.ReadLogRequest{DriverId: driverID, LogType: "stderr",
				Offset: -1, Length: serverLogTail})
			return string(reply.GetText()), err
		},
	})
	return component{}
}

// serverParts returns the parts of a term that keep spares, close the sessions of completed jobs, and stop servers.
func (d *leader) serverParts() components {
	manager := d.m.servers
	spares := manager.NewSpares(d.excluded)
	sessions := manager.NewReleases()
	return components{
		{handle: spares.Handle, run: spares.Run},
		{handle: sessions.Handle, run: sessions.Run},
		{run: manager.WithdrawUnplaced},
		{run: manager.StopFormerMembers},
		{run: manager.StopDrained},
	}
}

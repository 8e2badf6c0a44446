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
		State: m.fsm.State, Subscribe: m.fsm.Subscribe, Propose: m.limiter.Wrap(m.quorum.Propose),
		Stderr: func(ctx context.Context, driverID string) (string, error) {
			reply, err := m.admin.ReadLogHere(ctx, &clusterpb.ReadLogRequest{DriverId: driverID, LogType: "stderr",
				Offset: -1, Length: serverLogTail})
			return string(reply.GetText()), err
		},
	})
	return component{}
}

// spareServers returns the part of a term that keeps spare Connect servers warm.
func (d *leader) spareServers() component {
	spares := d.m.servers.NewSpares(d.excluded)
	return component{handle: spares.Handle, run: spares.Run}
}

// jobSessions returns the part of a term that closes the sessions of completed Connect jobs.
func (d *leader) jobSessions() component {
	releases := d.m.servers.NewReleases()
	return component{handle: releases.Handle, run: releases.Run}
}

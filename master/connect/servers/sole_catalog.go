package servers

import (
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/delay"
)

// Servers take turns at a private catalog. A server keeps an embedded catalog for itself only if the site has put that
// outside the server's directory or has given it an attribute for a single boot. Only a running server knows,
// because the setting may be in its worker's hive-site.xml. A job therefore waits for such a catalog after its server
// has started.

// AwaitCatalog returns when no other server keeps a job's own server from opening its catalog.
func (m *Manager) AwaitCatalog(ctx context.Context, server Server, job ConnectJob) error {
	if server.Role.Purpose != fsm.ForOneRun {
		return nil
	}
	holder, err := m.claimCatalog(ctx, server, job)
	if holder == nil || err != nil {
		return err
	}
	ctx, cancel := m.whileRunning(ctx, server, configureTimeout)
	defer cancel()
	return m.inSession(ctx, server, func(c *session) error {
		if err := c.set(serverjar.HoldProperty, c.id); err != nil { // or the waiting server would become idle
			return err
		}
		var named string
		var asked time.Time
		for ; holder != nil && err == nil; holder, err = m.claimCatalog(ctx, server, job) {
			if named != holder.ID {
				named, asked = holder.ID, time.Time{}
				m.tell(ctx, job, fmt.Sprintf("Waiting for its catalog: %s. That is %s, which clusterctl connect stop "+
					"%[2]s would stop.", view.CatalogWaitText, holder.ID))
			}
			if time.Since(asked) >= surplusInterval {
				asked = time.Now()
				m.stopIfUnused(ctx, holder)
			}
			if !delay.For(ctx, recheck) {
				return ctx.Err()
			}
		}
		return err
	})
}

// stopIfUnused stops a server that a job is waiting for, if jobs may do that.
func (m *Manager) stopIfUnused(ctx context.Context, d *fsm.Driver) {
	if s := m.deps.State(); yieldsToJobs(s, d) && m.unused(ctx, s, d) {
		if err := m.withdraw(ctx, d, fsm.WithdrawnReplaced); err != nil {
			m.deps.Log.Warn("server not withdrawn", "driver", d.ID, "error", err)
		}
	}
}

// claimCatalog returns a server that a job must wait for, or nil, and records whether the job is waiting. Other jobs
// rely on that record, also after a failover.
func (m *Manager) claimCatalog(ctx context.Context, server Server, job ConnectJob) (holder *fsm.Driver, err error) {
	own, live := m.deps.State().Driver(server.ID)
	if !live {
		return nil, ErrNotReady
	}
	started := m.startOf(own)
	if _, embedded := embeddedCatalog(started.properties); !embedded || started.hasCatalog.Load() {
		return nil, nil
	}
	takesTurns, err := m.hasTrait(ctx, server, storage.TakesTurnsProperty)
	if err != nil {
		return nil, err
	}
	if takesTurns {
		holder = m.serverWithoutTurns(ctx, own, job)
	}

	m.turns.starting.Lock()
	defer m.turns.starting.Unlock()
	s := m.deps.State()
	if others := m.competingServers(s, own, job); !takesTurns && len(others) > 0 {
		holder = others[0]
	}
	var wait fsm.ServerWait
	if holder != nil {
		wait = fsm.WaitsAtLimit // the limit of one server for the catalog, see view.CatalogWaitText
	}
	if run, live := s.Driver(job.Run.ID); live && run.Client.Wait != wait {
		if err := m.commit(ctx, &fsm.NoteServerWait{Run: job.Run.RunID, Wait: wait}); err != nil {
			return nil, err
		}
	}
	if holder == nil {
		started.hasCatalog.Store(true)
	}
	return holder, nil
}

// serverWithoutTurns returns a competing server that has stated that it keeps the catalog for itself, or nil. If one
// does not respond, the job's server finds out at its first use of a table.
func (m *Manager) serverWithoutTurns(ctx context.Context, own *fsm.Driver, job ConnectJob) *fsm.Driver {
	s := m.deps.State()
	for _, d := range m.competingServers(s, own, job) {
		if takesTurns, err := m.hasTrait(ctx, m.serverOf(s, d), storage.TakesTurnsProperty); err == nil && !takesTurns {
			return d
		}
	}
	return nil
}

// competingServers returns those that may have opened the embedded catalog of a job's server, or will do so before
// it. They include those that are being stopped.
func (m *Manager) competingServers(s *fsm.State, own *fsm.Driver, job ConnectJob) (others []*fsm.Driver) {
	url, _ := embeddedCatalog(m.startOf(own).properties)
	for d := range s.Servers() {
		hasServed := d.Server.Key.Kind == fsm.ConnectServer && !d.Server.Key.Spare() && d.Server.Port != 0
		if !hasServed || job.hasStarted(d.Server.Role()) || isQueuedAfter(s, d, job) {
			continue
		}
		otherURL, embedded := embeddedCatalog(m.startOf(d).properties)
		sameDirectory := d.Server.RequestedKey() == own.Server.RequestedKey()
		samePlace := sameDirectory || storage.SharedDerby(url) != ""
		if embedded && otherURL == url && samePlace {
			others = append(others, d)
		}
	}
	return others
}

// isQueuedAfter reports whether the job of a server is waiting for its catalog, and leaves that to another job. A job
// that is not waiting may already have the catalog, which a new leader cannot tell, so it precedes all that are.
func isQueuedAfter(s *fsm.State, d *fsm.Driver, job ConnectJob) bool {
	role := d.Server.Role()
	other, live := s.Driver(role.StartedFor.Run)
	if role.Purpose != fsm.ForOneRun || !live || other.Client.Wait == 0 {
		return false
	}
	own, live := s.Driver(job.Run.ID)
	isWaiting := live && own.Client.Wait != 0
	return !isWaiting || other.Seq > job.Run.Seq
}

// embeddedCatalog returns the JDBC URL in a server's properties, and reports whether they select a database that the
// server opens itself. The URL is empty for the default.
func embeddedCatalog(properties map[string]string) (url string, embedded bool) {
	embedded = !hasExternalCatalog(properties) && !hasCatalogInMemory(properties)
	return properties["spark.hadoop."+storage.MetastoreURL], embedded
}

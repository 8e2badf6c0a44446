package workers

import (
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/spark/wire"
)

// Dialed records the address at which a stock Spark worker has reached this master. Behind a
// Kubernetes Service or a port forwarder it is the only one that works for the worker and its drivers.
// The worker reconnects to it if spark.worker.preferConfiguredMasterAddress is set.
func (m *Manager) Dialed(workerID string, addr wire.Address) {
	if addr.Host != "" {
		m.dialed.Store(workerID, addr)
	}
}

// dialedBy returns the address that Dialed has recorded, else the advertised one.
func (m *Manager) dialedBy(workerID string) wire.Address {
	if addr, ok := m.dialed.Load(workerID); ok {
		return addr.(wire.Address)
	}
	return m.deps.Master.Ref.Address()
}

// routeOf maps this master's advertised address to the one that a worker has dialed.
func (m *Manager) routeOf(workerID string) map[string]string {
	own, dialed := m.deps.Master.Ref.Address(), m.dialedBy(workerID)
	return map[string]string{config.HostPort(own.Host, own.Port): config.HostPort(dialed.Host, dialed.Port)}
}

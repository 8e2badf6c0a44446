package master

import "github.com/firesteel/firesteel/rpc"

// feature joins a package below this one to the master.
type feature struct {
	// serve adds its gRPC service. It may be nil.
	serve func(*rpc.ServerConfig)
	// lead returns its parts of a leader term. It may be nil.
	lead func(*leader) components
}

// features lists the master's resources and on-demand servers; parts.go and leader.go list its other parts. The
// features' parts of a term start, and receive events, in this order.
func (m *Master) features() []feature {
	return []feature{
		{serve: func(c *rpc.ServerConfig) { c.Users = m.users }},
		{serve: func(c *rpc.ServerConfig) { c.Secrets = m.secretsServer() }},
		{serve: func(c *rpc.ServerConfig) { c.Catalogs = m.catalogsServer() }},
		{serve: func(c *rpc.ServerConfig) { c.Queues = m.queuesServer() }, lead: (*leader).queueParts},
		{lead: (*leader).serverParts},
		{serve: func(c *rpc.ServerConfig) { c.Pools = m.poolsServer() }, lead: (*leader).poolParts},
		{serve: func(c *rpc.ServerConfig) { c.Schedules = m.schedulesServer() }, lead: (*leader).scheduleParts},
	}
}

// serveFeatures adds the gRPC services of all features.
func (m *Master) serveFeatures(c *rpc.ServerConfig) {
	for _, f := range m.features() {
		if f.serve != nil {
			f.serve(c)
		}
	}
}

// featureParts returns the parts of all features for this term.
func (d *leader) featureParts() (all components) {
	for _, f := range d.m.features() {
		if f.lead != nil {
			all = append(all, f.lead(d)...)
		}
	}
	return all
}

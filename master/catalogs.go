package master

import (
	"context"

	"github.com/firesteel/firesteel/master/catalogs"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// catalogSelector returns what decides the team catalog of a submission.
func (m *Master) catalogSelector() *catalogs.Selector {
	return &catalogs.Selector{Replica: lateReplica{m},
		ListStorage: func(ctx context.Context, r *clusterpb.StorageRequest) (*clusterpb.StorageReply, error) {
			return m.admin.ListStorage(ctx, r)
		}}
}

// catalogsServer returns the service that stores team catalogs.
func (m *Master) catalogsServer() *catalogs.Server {
	return &catalogs.Server{Selector: m.catalogSelector(), Status: m.quorum.Status, Submit: m.submission.Submit,
		WebURL: m.webURL, Keys: m.cfg.Credentials, Master: &m.cfg.Spark}
}

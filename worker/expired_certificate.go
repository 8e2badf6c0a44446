package worker

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/worker/uplink/discovery"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// renew implements join.Renew. If the masters do not renew an expired certificate, the worker exits as
// soon as it is idle.
func (w *Worker) renew(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error) {
	expires := w.cfg.Credentials.Expires()
	if time.Now().Before(expires) {
		return w.client.AskForKeys(ctx, r)
	}
	reply, err := renewAtLeader(ctx, w.masters, w.client.Pool, r)
	if status.Code(err) == codes.Unauthenticated && !join.IsRevoked(err) {
		w.refused(fmt.Errorf("certificate expired at %s: start this worker with a new token (--token, or %s) from "+
			"clusterctl tokens create --role worker: %w", expires.UTC().Format(time.RFC3339), token.Variable, err))
	}
	return reply, err
}

// CanRenew reports whether the masters accept the certificate of a worker that is not open yet for a
// renewal. It uses only Masters, DataDir and Credentials.
func CanRenew(ctx context.Context, cfg Config) bool {
	list := discovery.NewMasterList(cfg.Masters)
	if cfg.DataDir != "" {
		_ = list.Load(filepath.Join(cfg.DataDir, mastersFile)) // Open logs the error
	}
	pool := rpc.NewPoolTo(list.Routes.Dialer(cfg.Credentials.Dialer()))
	defer pool.Close()
	_, err := renewAtLeader(ctx, list, pool, &clusterpb.RenewRequest{})
	return err == nil
}

// renewAtLeader needs no session, and so also works if the masters have moved since the last one.
func renewAtLeader(
	ctx context.Context, list *discovery.MasterList, pool *rpc.Pool, r *clusterpb.RenewRequest,
) (*clusterpb.CertificateReply, error) {
	configured, learned, cluster := list.Addresses()
	view, err := list.Routes.RequestView(ctx, configured, learned, cluster)
	if err = cmp.Or(err, list.CheckCluster(view.ClusterID)); err != nil {
		return nil, err
	}
	masters := discovery.LeaderFirst(view)
	if len(masters) == 0 {
		return nil, errors.New("no master is reachable")
	}
	conn, err := pool.Conn(masters[0])
	if err != nil {
		return nil, err
	}
	return clusterpb.NewCertificatesClient(conn).Renew(ctx, r)
}

package worker

import (
	"context"
	"fmt"
	"net/http"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/access"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// protectPages puts the guard in front of the pages. A master says who a visitor is.
func (w *Worker) protectPages(pages http.Handler) http.Handler {
	deps := access.Deps{Log: w.log}
	if w.cfg.Credentials != nil {
		deps.Identify = (&access.Remote{Ask: w.identify}).Identify
	}
	return access.New(deps).HTTP(access.Port{Name: "worker", Routes: access.WorkerPages()}, w.metrics.Handler(pages))
}

var errNoMasterKnown = fmt.Errorf("%w: this worker has found no master yet", access.ErrUnchecked)

// identify asks the masters, one after the other, whom a credential belongs to.
func (w *Worker) identify(ctx context.Context, r *clusterpb.IdentifyRequest) (*clusterpb.Person, error) {
	err := errNoMasterKnown
	for _, m := range w.masters.All() {
		conn, failed := w.pool.Conn(m.GetRpc())
		if failed != nil {
			return nil, failed
		}
		var p *clusterpb.Person
		p, err = clusterpb.NewAccessClient(conn).Identify(ctx, r)
		if err == nil || status.Code(err) == codes.Unauthenticated {
			return p, err
		}
	}
	return nil, err
}

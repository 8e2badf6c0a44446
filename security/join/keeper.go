package join

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"time"

	"github.com/firesteel/firesteel/internal/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/security/authority"
)

// expiresSoon is how long before the end of a certificate that cannot be renewed the log says so.
const expiresSoon = 7 * 24 * time.Hour

// Keeper keeps the credentials of a machine valid: it gets a new certificate long before the old one
// ends, and the cluster's keys when they change.
type Keeper struct {
	Log         *slog.Logger
	Credentials *authority.Credentials
	// Renew asks a master: another one, or this machine itself if it leads.
	Renew Renew
}

// Renew calls that method of a master's service Certificates.
type Renew func(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error)

// Run returns when ctx ends.
func (k *Keeper) Run(ctx context.Context) {
	for pause := firstPause; ; {
		before := k.Credentials.Bundle().Revision
		began := time.Now()
		err := k.update(ctx)
		if err != nil && ctx.Err() == nil {
			k.logFailure(err)
		}
		if k.Credentials.Bundle().Revision != before || time.Since(began) > minWait {
			pause = firstPause
		}
		// Not all machines at the same moment.
		if !delay.For(ctx, pause/2+mathrand.N(pause/2)) {
			return
		}
		pause = min(2*pause, maxKeeperPause)
	}
}

const (
	// Requests that end within minWait without new keys are repeated less and less often, at least
	// after maxKeeperPause.
	minWait        = time.Second
	maxKeeperPause = 30 * time.Second
)

func (k *Keeper) logFailure(err error) {
	if left := time.Until(k.Credentials.Expires()); left < expiresSoon {
		k.Log.Error("certificate not renewed", "error", err, "expires_in", left.Round(time.Minute).String())
	} else {
		k.Log.Debug("keys of the cluster not asked for", "error", err)
	}
}

// Exchange adopts the keys of a master if they are newer. A master sends its own, too. If after is not
// 0, it waits some minutes for keys that are newer than that revision.
func (k *Keeper) Exchange(ctx context.Context, after int64) error {
	request := &clusterpb.RenewRequest{AfterRevision: after}
	if k.Credentials.Identity().Role == authority.Master {
		text, err := json.Marshal(k.Credentials.Bundle())
		if err != nil {
			return fmt.Errorf("write the cluster's keys: %w", err)
		}
		request.Bundle = text
	}
	bundle, _, err := k.ask(ctx, request)
	if err != nil {
		return err
	}
	if err := k.Credentials.Adopt(bundle); err != nil {
		return fmt.Errorf("adopt the cluster's keys: %w", err)
	}
	return nil
}

// update waits for newer keys of the cluster, and asks for a certificate if it is time.
func (k *Keeper) update(ctx context.Context) error {
	after := k.Credentials.Bundle().Revision
	if k.Credentials.Outdated() {
		after = 0
	}
	if err := k.Exchange(ctx, after); err != nil || !k.Credentials.Outdated() {
		return err
	}
	key, der, err := authority.NewRequest()
	if err != nil {
		return err
	}
	bundle, certificate, err := k.ask(ctx, &clusterpb.RenewRequest{CertificateRequest: der})
	if err != nil {
		return err
	}
	if err := k.Credentials.Renew(key, certificate, bundle); err != nil {
		return fmt.Errorf("use the new certificate: %w", err)
	}
	k.Log.Info("certificate renewed", "expires", k.Credentials.Expires().UTC().Format(time.RFC3339))
	return nil
}

func (k *Keeper) ask(
	ctx context.Context, r *clusterpb.RenewRequest,
) (b authority.Bundle, certificate []byte, err error) {
	timeout := callTimeout
	if r.GetAfterRevision() != 0 {
		timeout += authority.PollInterval
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	reply, err := k.Renew(ctx, r)
	if err != nil {
		return b, nil, err
	}
	if err := json.Unmarshal(reply.GetBundle(), &b); err != nil {
		return b, nil, fmt.Errorf("read the cluster's keys: %w", err)
	}
	return b, reply.GetCertificate(), nil
}

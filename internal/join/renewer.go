package join

import (
	"context"
	"encoding/json"
	"fmt"
	"log/slog"
	mathrand "math/rand/v2"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// expiresSoon is how long before the end of a certificate that cannot be renewed the log says so.
const expiresSoon = 7 * 24 * time.Hour

// Renewer keeps the credentials of a machine valid: it gets a new certificate long before the old one
// ends, and the cluster's keys when they change.
type Renewer struct {
	Log         *slog.Logger
	Credentials *authority.Credentials
	// Renew asks a master: another one, or this machine itself if it leads.
	Renew Renew
	// Revoked is called when a master reports that the certificate was revoked; may be nil.
	Revoked func(error)
}

// Renew calls that method of a master's service Certificates.
type Renew func(ctx context.Context, r *clusterpb.RenewRequest) (*clusterpb.CertificateReply, error)

// Run returns when ctx ends.
func (n *Renewer) Run(ctx context.Context) {
	for backoff := (delay.Backoff{First: firstPause, Max: maxRenewPause}); ; {
		before := n.Credentials.Bundle().Revision
		began := time.Now()
		err := n.update(ctx)
		if n.Revoked != nil && IsRevoked(err) {
			n.Revoked(err)
			return
		}
		if err != nil && ctx.Err() == nil {
			n.logFailure(err)
		}
		if n.Credentials.Bundle().Revision != before || time.Since(began) > minWait {
			backoff.Reset()
		}
		// Not all machines at the same moment.
		if pause := backoff.Next(); !delay.For(ctx, pause/2+mathrand.N(pause/2)) {
			return
		}
	}
}

const (
	// Requests that end within minWait without new keys are repeated less and less often, at least
	// after maxRenewPause.
	minWait       = time.Second
	maxRenewPause = 30 * time.Second
)

func (n *Renewer) logFailure(err error) {
	if left := time.Until(n.Credentials.Expires()); left < expiresSoon {
		n.Log.Error("certificate not renewed", "error", err, "expires_in", left.Round(time.Minute).String())
	} else {
		n.Log.Debug("request for the cluster's keys failed", "error", err)
	}
}

// Exchange adopts the keys of a master if they are newer. A master sends its own, too. If after is not
// 0, it waits some minutes for keys that are newer than that revision.
func (n *Renewer) Exchange(ctx context.Context, after int64) error {
	request := &clusterpb.RenewRequest{AfterRevision: after}
	if n.Credentials.Identity().Role == authority.Master {
		text, err := json.Marshal(n.Credentials.Bundle())
		if err != nil {
			return fmt.Errorf("write the cluster's keys: %w", err)
		}
		request.Bundle = text
	}
	bundle, _, err := n.ask(ctx, request)
	if err != nil {
		return err
	}
	if err := n.Credentials.Adopt(bundle); err != nil {
		return fmt.Errorf("adopt the cluster's keys: %w", err)
	}
	return nil
}

// update waits for newer keys of the cluster, and asks for a certificate if it is time.
func (n *Renewer) update(ctx context.Context) error {
	after := n.Credentials.Bundle().Revision
	if n.Credentials.Outdated() {
		after = 0
	}
	if err := n.Exchange(ctx, after); err != nil || !n.Credentials.Outdated() {
		return err
	}
	key, der, err := authority.NewRequest()
	if err != nil {
		return err
	}
	bundle, certificate, err := n.ask(ctx, &clusterpb.RenewRequest{CertificateRequest: der})
	if err != nil {
		return err
	}
	if err := n.Credentials.Renew(key, certificate, bundle); err != nil {
		return fmt.Errorf("use the new certificate: %w", err)
	}
	n.Log.Info("certificate renewed", "expires", n.Credentials.Expires().UTC().Format(time.RFC3339))
	return nil
}

func (n *Renewer) ask(
	ctx context.Context, r *clusterpb.RenewRequest,
) (b authority.Bundle, certificate []byte, err error) {
	timeout := callTimeout
	if r.GetAfterRevision() != 0 {
		timeout += authority.PollInterval
	}
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	reply, err := n.Renew(ctx, r)
	if err != nil {
		return b, nil, err
	}
	if err := json.Unmarshal(reply.GetBundle(), &b); err != nil {
		return b, nil, fmt.Errorf("read the cluster's keys: %w", err)
	}
	return b, reply.GetCertificate(), nil
}

// RenewLocally calls [authority.Credentials.RenewLocally], and logs the outcome.
func RenewLocally(log *slog.Logger, c *authority.Credentials) {
	before := c.Expires()
	if renewed, err := c.RenewLocally(); err != nil {
		log.Error("certificate not renewed", "error", err)
	} else if renewed {
		log.Warn("certificate was not valid at this date, renewed with the local CA key", "old_expires", before.UTC(),
			"expires", c.Expires().UTC())
	}
}

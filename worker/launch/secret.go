package launch

import (
	"context"
	"net"

	"github.com/firesteel/firesteel/lib/resolve"
)

// findSecret finds the secret of Spark's RPC. That of an executor is the one that its driver accepts.
func findSecret(p *preparation) (err error) {
	switch {
	case p.cfg.Auth.Enabled() && p.ownerSecret != "":
		p.secret = p.ownerSecret
	case p.driver != nil:
		p.secret, err = p.cfg.Auth.SecretOf(p.ctx, p.owner, "", nil)
	default:
		driver, _ := driverAddress(p.command.Arguments)
		p.secret, err = p.cfg.Auth.SecretOf(p.ctx, p.owner, driver, func(ctx context.Context) (net.Conn, error) {
			return (&resolve.Dialer{Timeout: driverDialTimeout}).DialContext(ctx, "tcp", driver)
		})
	}
	return err
}

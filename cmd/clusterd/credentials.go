package main

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"path/filepath"
	"time"

	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/backup"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/join"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/membership"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/firesteel/firesteel/worker"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
	grpcstatus "google.golang.org/grpc/status"
)

// credentialsDir returns where a machine's credentials are, in its data directory.
func credentialsDir(dataDir string) string { return filepath.Join(dataDir, backup.CredentialsDir) }

func tokenFlag() cli.Flag {
	return &cli.StringFlag{Name: "token",
		Usage: "join the cluster with `TOKEN@HOST`: a join token from clusterd init or clusterctl tokens create,\n" +
			"and a master's host; not needed again once the certificate is stored in --data-dir",
		EnvVars: []string{token.Variable}}
}

// credentialsFor returns the credentials of this machine: those in its data directory, else new ones
// by --token. It returns nil if there are neither, for a cluster without authentication.
func credentialsFor(
	ctx context.Context, c *cli.Context, role authority.Role, id string,
) (*authority.Credentials, error) {
	dataDir, text := c.String("data-dir"), c.String("token")
	if dataDir == "" {
		if text != "" {
			return nil, cliflags.Errorf(c, "--token needs --data-dir, where this host's certificate is stored")
		}
		return nil, nil
	}
	dir := credentialsDir(dataDir)
	credentials, err := authority.Load(dir)
	if errors.Is(err, authority.ErrNone) && text != "" {
		credentials, err = joinBy(ctx, c, text, dir, role, id)
	} else if err == nil && role == authority.Worker && credentials.Identity().Role == role {
		credentials, err = rejoinIfNeeded(ctx, c, text, dir, credentials)
	} else if err == nil && credentials.Identity().Role == role && credentials.Identity().ID == id {
		credentials = rejoinMaster(ctx, c, text, dir, credentials)
	}
	if errors.Is(err, authority.ErrNone) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	if own := credentials.Identity(); own.Role != role || role == authority.Master && own.ID != id {
		return nil, fmt.Errorf("the certificate in %s belongs to %s, not to %s %s: use that --id, or delete the "+
			"directory and join with a new token; for disaster recovery, use clusterd restore", dir, own, role, id)
	}
	return credentials, nil
}

// rejoinIfNeeded returns a worker's credentials, or new ones by the token if the masters no longer accept
// them. The worker keeps its name, so that a token from before a revocation stays useless.
// Without a valid token it keeps an expired certificate, which the masters renew after an outage.
func rejoinIfNeeded(
	ctx context.Context, c *cli.Context, text, dir string, own *authority.Credentials,
) (*authority.Credentials, error) {
	problem := "certificate rejected by the masters"
	expired := time.Now().After(own.Expires())
	if expired {
		problem = "certificate expired at " + own.Expires().UTC().Format(time.RFC3339)
		if text == "" {
			return own, nil
		}
	} else if invitation, err := join.ParseInvitation(text, authority.Worker); err != nil ||
		!invitation.Rejects(ctx, own) {
		return own, nil
	}
	slog.Warn("joining the cluster again", "reason", problem)
	ctx, stop := context.WithCancelCause(ctx)
	defer stop(nil)
	if expired {
		masters, _ := workerMasters(c) // workerConfig has checked them
		go stopIfRenewable(ctx, stop, worker.Config{Masters: masters, DataDir: c.String("data-dir"), Credentials: own})
	}
	renewed, err := joinBy(ctx, c, text, dir, authority.Worker, own.Identity().ID)
	if err == nil {
		return renewed, nil
	}
	if expired && (grpcstatus.Code(err) == codes.PermissionDenied || errors.Is(context.Cause(ctx), errRenewable)) {
		slog.Warn("not joined again, starting with the old certificate", "error", err)
		return own, nil
	}
	if err = fmt.Errorf("%s: %w", problem, err); !expired {
		err = revokedError{err}
	}
	return nil, err
}

var errRenewable = errors.New("the masters renew the expired certificate")

// stopIfRenewable stops a worker's attempts to join once the masters accept its expired certificate.
// A token from the first start never gets a response if its master is gone or its CA was rotated.
func stopIfRenewable(ctx context.Context, stop context.CancelCauseFunc, cfg worker.Config) {
	const timeout = 10 * time.Second
	for backoff := (delay.Backoff{First: time.Second, Max: timeout}); backoff.Wait(ctx); {
		attempt, cancel := context.WithTimeout(ctx, timeout)
		if worker.CanRenew(attempt, cfg) {
			stop(errRenewable)
		}
		cancel()
	}
}

// These bound how long a token delays the start of a master that has a certificate. The quorum may need it.
const (
	masterCheckTimeout  = time.Second
	masterRejoinTimeout = 10 * time.Second
)

// rejoinMaster returns a master's credentials, or new ones by the token if the other masters reject them:
// after a revocation, or a CA rotation that it has missed.
func rejoinMaster(
	ctx context.Context, c *cli.Context, text, dir string, own *authority.Credentials,
) *authority.Credentials {
	invitation, err := join.ParseInvitation(text, authority.Master)
	if err != nil {
		return own
	}
	join.RenewLocally(slog.Default(), own) // an expiry alone must not use up the token
	check, cancel := context.WithTimeout(ctx, masterCheckTimeout)
	defer cancel()
	if !invitation.Rejects(check, own) {
		return own
	}
	slog.Warn("joining the cluster again", "reason", "certificate rejected by the masters")
	ctx, cancel = context.WithTimeout(ctx, masterRejoinTimeout)
	defer cancel()
	renewed, err := joinBy(ctx, c, text, dir, authority.Master, own.Identity().ID)
	if err != nil {
		slog.Error("not joined again, starting with the old certificate", "error", err)
		return own
	}
	return renewed
}

func joinBy(
	ctx context.Context, c *cli.Context, text, dir string, role authority.Role, id string,
) (*authority.Credentials, error) {
	invitation, err := join.ParseInvitation(text, role)
	if err != nil {
		return nil, cliflags.Errorf(c, "--token: %v", err)
	}
	credentials, err := invitation.Join(ctx, id, func(err error) {
		slog.Warn("not joined yet, trying again", "error", err)
	})
	if err != nil {
		return nil, err
	}
	if err := credentials.Store(dir); err != nil {
		return nil, err
	}
	own := credentials.Identity()
	slog.Info("joined the cluster", "cluster", own.Cluster, "identity", own.String())
	// The daemon also learns the settings later, but a master then needs a restart.
	cluster, err := join.CheckMember(ctx, credentials, invitation.Masters, "")
	if err == nil {
		err = config.SaveStored(c.String("data-dir"), cluster.GetSettings().GetValues())
	}
	if err != nil {
		slog.Info("starting without the settings of the cluster", "error", err)
	}
	return credentials, nil
}

// gossipKeyOf returns the key of --gossip-key-file, else that of the credentials, which may be nil.
func gossipKeyOf(c *cli.Context, credentials *authority.Credentials) ([]byte, error) {
	key, err := gossipKey(c)
	if err != nil || key != nil || credentials == nil {
		return key, err
	}
	keys := credentials.Bundle().GossipKeys
	if len(keys) == 0 {
		return nil, nil
	}
	return membership.ParseKey([]byte(keys[0]))
}

// keyringOf returns a function that reads the secrets of Spark's programs from the credentials; nil
// without credentials or secrets.
func keyringOf(credentials *authority.Credentials) func() []string {
	if credentials == nil || credentials.Bundle().SparkSecret == "" {
		return nil
	}
	return func() []string { return credentials.Bundle().SparkSecrets() }
}

// bundleOf returns nil without credentials.
func bundleOf(credentials *authority.Credentials) *authority.Bundle {
	if credentials == nil {
		return nil
	}
	return new(credentials.Bundle())
}

// hadNoDriverFiles returns config.MasterFlags.HadNoDriverFiles. bundle may be nil.
func hadNoDriverFiles(bundle *authority.Bundle) bool {
	if bundle == nil {
		return true
	}
	return bundle.Generation == 0 && !bundle.NewCluster
}

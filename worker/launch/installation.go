package launch

import (
	"cmp"
	"errors"
	"log/slog"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/worker/installation"
)

// Watch makes the homes follow changes of their directories and JDKs. Call it before they are shared. env is
// the environment of homes without a setup.
func (h *SparkHomes) Watch(
	env config.Env, setups map[string]config.HomeSetup, log *slog.Logger, onChange func(*clusterpb.Installations),
) *installation.Set {
	h.watched = installation.New(installation.Deps{Log: log, Homes: h.list, FindJava: FindJava, OnChange: onChange,
		Env: func(dir string) config.Env { return CommandConfig{Env: env, Homes: setups}.forHome(dir).inherited() }})
	return h.watched
}

// selectInstallation chooses the Spark home of a process by its build label. Without a label, the process keeps
// the home of its spec.
func (p *preparation) selectInstallation(build string) error {
	if build == "" {
		return nil
	}
	app := releases.AppOf(build)
	app.JavaOpts, app.Wish = p.command.JavaOpts, cmp.Or(p.command.Environment[releases.HomeWish], app.Wish)
	app.Preferred = p.command.Environment[releases.PreferredVersion]
	in, found, err := p.cfg.Homes.watched.Select(p.ctx, build, app)
	if !found {
		return cmp.Or(err, p.cfg.Homes.noMatch(app))
	}
	p.home, p.sparkHome, p.installationID = in.Home, in.Target, in.ID()
	return nil
}

// verifyInstallation returns installation.ErrUnavailable if the selected installation is broken or was replaced.
func (p *preparation) verifyInstallation() error {
	if p.installationID == "" {
		return nil
	}
	usesWorkerJava := p.kind != connectClient && p.command.Environment["JAVA_HOME"] == ""
	return p.cfg.Homes.watched.Verify(p.ctx, p.installationID, usesWorkerJava)
}

func installationFault(err error) bool { return errors.Is(err, installation.ErrUnavailable) }

// throughLink returns the configuration for processes that use the Spark home dir by the path target.
func (c CommandConfig) throughLink(dir, target string) CommandConfig {
	if setup, ok := c.Homes[dir]; ok {
		c.Homes = map[string]config.HomeSetup{target: setup}
	}
	return c
}

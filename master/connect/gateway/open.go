package gateway

import (
	"context"
	"maps"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/master/connect/servers"
)

// opened is what this gateway has given a session.
type opened struct {
	settings bool
	// python is separate, because a long message has the client's version after the prefix that the gateway reads.
	python bool
}

// covers reports whether a request has nothing to add.
func (o opened) covers(r request) bool {
	addsPython := r.python != "" && !o.python
	return o.settings && !addsPython
}

// open gives a session what the cluster knows about it, before the first call that this gateway forwards: the
// settings and files of its job, and its Python version. Simultaneous calls of the session wait for that.
func (g *Gateway) open(ctx context.Context, r request, server servers.Server, notices []string) error {
	key := sessionKey{server.RequestedKey(), r.session}
	for !methods[r.method].continues && !r.cleanup && !g.sessions.get(key).opened.covers(r) {
		isOwn := false
		_, err, _ := g.openings.Do(server.ID+"/"+r.session, func() (any, error) {
			isOwn = true
			return struct{}{}, g.openNow(ctx, r, server, notices)
		})
		if isOwn { // another call's attempt may have been canceled, or may have known less
			return err
		}
	}
	return nil
}

func (g *Gateway) openNow(ctx context.Context, r request, server servers.Server, notices []string) error {
	key := sessionKey{server.RequestedKey(), r.session}
	o := servers.Opening{Spec: specOf(ctx, r), User: r.user, Session: r.session, Parent: r.url.parent,
		Settings: r.openingSettings(), Python: r.python,
		Resumed: r.observed || g.sessions.get(key).opened.settings}
	if r.builder {
		o.OfBuilder = r.settings
	}
	if r.run != nil {
		if err := g.hold(ctx, r, server); err != nil {
			return err
		}
	}
	if r.run != nil && !o.Resumed {
		if err := g.awaitCatalog(ctx, server, *r.job()); err != nil {
			return err
		}
	}
	ofSpark, err := g.configure(ctx, server, o)
	if err != nil {
		return err
	}
	g.sessions.update(key, func(s *session) { s.opened = opened{settings: true, python: r.python != ""} })
	if r.run != nil && r.url.workerPort != 0 && !o.Resumed {
		submission := request{settings: o.Settings}
		warnings := reviseWarnings(ofSpark, submission, g.settingsOf(server), server)
		g.warnJob(ctx, *r.job(), append(warnings, g.sessions.untold(key, notices)...))
	}
	return nil
}

// openingSettings returns the settings that a new session has before its client sets any.
func (r request) openingSettings() map[string]string {
	settings := map[string]string{}
	for key, value := range r.submitted {
		_, overridden := r.settings[key]
		if !overridden || !r.builder {
			settings[key] = value
		}
	}
	delete(settings, storage.CatalogProperty) // the server has it, unless the script has selected another
	if hasFormerFormat(settings) {
		delete(settings, appconf.SQLSourcesDefaultKey)
	}
	maps.Copy(settings, appconf.PythonSettings(r.url.settings))
	return settings
}

// hasFormerFormat reports whether a job has the default format of 0.10.0. Only a starting driver can tell what that
// name means on its worker, so the job's server gets the setting, and the session inherits it.
func hasFormerFormat(submitted map[string]string) bool {
	return submitted[appconf.SQLSourcesDefaultKey] == teamcatalog.FormerDefaultFormat
}

// configure repeats an Opening while the server, or the worker of its job, is unreachable.
func (g *Gateway) configure(ctx context.Context, server servers.Server, o servers.Opening) ([]string, error) {
	for deadline := time.Now().Add(g.patience); ; {
		warnings, err := g.deps.Servers.Configure(ctx, server, o)
		current, _ := g.deps.Servers.Find(server.Key)
		switch {
		case err == nil:
			return warnings, nil
		case fsm.IsRefusal(err):
			return nil, startFailure(err)
		case current.ID != server.ID, !delay.For(ctx, retryPause):
			return nil, err // the client's next attempt is routed again
		case time.Now().After(deadline):
			g.deps.Log.Warn("session not configured", "driver", server.ID, "error", err)
			return nil, outage("Spark Connect server %s is unreachable from this master: %v", server.ID, err)
		}
	}
}

func (g *Gateway) warnJob(ctx context.Context, job servers.ConnectJob, warnings []string) {
	if len(warnings) == 0 {
		return
	}
	if err := g.deps.Runs.Warn(ctx, job, warnings); err != nil {
		g.deps.Log.Warn("warnings not sent to driver", "driver", job.Run.ID, "error", err)
	}
}

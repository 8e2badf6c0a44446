package servers

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/lib/redact"
)

// configureTimeout bounds the configuration of a session, including the transfer of a job's files.
const configureTimeout = 30 * time.Minute

// Opening is what a session gets from the cluster before a gateway forwards its first call.
type Opening struct {
	Spec          Spec
	User, Session string // Spark's key of the session
	// Parent is the session from which its client has created it, with which it shares a cache; "" for none.
	Parent string
	// Settings are those of its job's submission or of its URL.
	Settings map[string]string
	// OfBuilder has the settings of its first call, if that comes from its client's builder.
	OfBuilder map[string]string
	// Python is the minor Python version of its client; "" if that is unknown.
	Python string
	// Resumed is set if a server has responded in the session, so that another gateway has configured it.
	Resumed bool
}

// Configure applies an Opening, and returns Spark's warnings. It can be repeated on any master, and never replaces a
// value that a job's script has set. An error is an *fsm.Refusal unless a later attempt may succeed.
func (m *Manager) Configure(ctx context.Context, server Server, o Opening) (warnings []string, err error) {
	settings := map[string]string{}
	if !o.Resumed {
		maps.Copy(settings, o.Settings)
	}
	if o.Python != "" {
		settings[serverjar.ClientPythonProperty] = o.Python
	}
	if len(settings) == 0 && o.Spec.Job == nil && o.Resumed {
		return nil, nil
	}
	ctx, cancel := m.whileRunning(ctx, server, configureTimeout)
	defer cancel()
	c, err := m.openSession(ctx, server, o.User, o.Session)
	if err != nil {
		return nil, err
	}
	defer c.conn.Close()
	c.failFast = true
	if !o.Resumed {
		err = m.separate(c, server, o)
	}
	if err == nil && o.Spec.Job == nil {
		warnings, err = c.setAll(settings)
	} else if err == nil {
		warnings, err = m.configureJob(c, server, o, settings)
	}
	if err == nil {
		_, _ = c.get(serverjar.RetainPythonProperty) // without it, only a session that is reset loses its Python
	}
	if isUnknownSession(err) {
		return nil, nil // the client's own call gets that error
	}
	return warnings, err
}

// separate gives a new session the cache and the global temporary views of its client, see SessionStates.java. A
// server that cannot do that has no other client.
func (m *Manager) separate(c *session, server Server, o Opening) error {
	separates, err := m.separatesSessions(c.ctx, server)
	if !separates || err != nil {
		return err
	}
	client := cmp.Or(o.Parent, o.Session)
	if o.Spec.Job != nil {
		process := o.Spec.Job.Run.Process()
		client = fmt.Sprintf("%s/%d", process.Run, process.Start)
	}
	return c.set(serverjar.ClientProperty, c.id+" "+client)
}

// configureJob sets serverjar.HoldProperty last, so that the property marks a session that has everything. A clone
// inherits it, together with the settings and files.
func (m *Manager) configureJob(c *session, server Server, o Opening, settings map[string]string) ([]string, error) {
	d, live := m.deps.State().Driver(server.ID)
	if !live {
		return nil, ErrNotReady
	}
	mark, err := c.getOption(serverjar.HoldProperty)
	if err != nil {
		return nil, err
	}
	isNew := !o.Resumed && mark == ""
	if !isNew {
		maps.DeleteFunc(settings, func(key, _ string) bool { return key != serverjar.ClientPythonProperty })
	} else {
		if err := m.dropInherited(c, m.startOf(d)); err != nil {
			return nil, err
		}
		if err := m.addFiles(c, *o.Spec.Job); err != nil {
			return nil, err
		}
	}
	warnings, err := c.setAll(settings)
	if err != nil {
		return nil, err
	}
	for _, warning := range warnings { // see SessionPython.install
		if strings.HasPrefix(warning, "Failed to set spark.firesteel.") {
			_, cause, _ := strings.Cut(warning, " due to ")
			return nil, reject("cannot apply the Python settings of the job: %s", redact.URLs(cause))
		}
	}
	if isNew {
		if err := m.enterJobDir(c, server, o.OfBuilder); err != nil {
			return nil, err
		}
	}
	return warnings, c.set(serverjar.HoldProperty, c.id)
}

// dropInherited removes the defaults from a session that came from the session that started the server.
func (m *Manager) dropInherited(c *session, started *start) (err error) {
	site := m.request(Spec{Kind: fsm.ConnectServer}).Properties
	for key, given := range started.given {
		// Only the server has translated the default format of 0.10.0, so a session must inherit it.
		isFormerFormat := key == appconf.SQLSourcesDefaultKey && given == teamcatalog.FormerDefaultFormat
		if !appconf.ScopeOf(key).Inherited() || isFormerFormat {
			continue
		}
		if value, hasDefault := site[key]; hasDefault {
			err = c.set(key, value)
		} else {
			err = c.unset(key)
		}
		if err != nil && !isRejection(err) { // Spark rejects those of its own properties that no session reads
			return err
		}
	}
	return nil
}

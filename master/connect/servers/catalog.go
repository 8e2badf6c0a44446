package servers

import (
	"cmp"
	"context"
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/master/catalogs"
)

// Complete returns the spec of a new session with what the session has left open: its team catalog and, if it only
// names a server, the settings of that server. It needs a leader only at a user's first use of a default catalog.
func (m *Manager) Complete(ctx context.Context, spec Spec) (Spec, error) {
	spec, err := m.withDefaultCatalog(ctx, spec)
	onlyNames := spec.Name != "" && len(spec.Properties) == 0 && spec.Job == nil
	if err != nil || !onlyNames {
		return spec, err
	}
	spec.Properties = m.settingsOfNamed(spec)
	return m.withDefaultCatalog(ctx, spec) // those settings may say where tables are
}

// settingsOfNamed returns the settings of the oldest running server for notebooks that has the name of a spec, or nil
// if one has none. It ignores servers for which a session has selected another catalog.
func (m *Manager) settingsOfNamed(spec Spec) (settings map[string]string) {
	catalog := catalogOf(m.request(spec).Properties)
	variants := variantsOf(m.deps.State(), spec.Key())
	slices.SortFunc(variants, func(a, b *fsm.Driver) int { return cmp.Compare(b.Seq, a.Seq) })
	for _, d := range variants {
		started := m.startOf(d)
		_, selectsCatalog := started.given[storage.CatalogProperty]
		if !servesNotebooks(d) || selectsCatalog && started.catalog != catalog {
			continue
		}
		if len(started.given) == 0 {
			return nil
		}
		settings = started.given
	}
	return settings
}

// withDefaultCatalog returns the spec of a Connect server with the team catalog that it gets unless a property selects
// one. A job's session gets the catalog that the job had at its admission.
func (m *Manager) withDefaultCatalog(ctx context.Context, spec Spec) (Spec, error) {
	w := m.workOf(spec)
	w.User = spec.By.User
	if spec.Job != nil && m.hasAdmittedDefault(spec.Job.Run) {
		w.Fixed = jobconf.FixedForDriver(spec.Job.Run, m.startOf(spec.Job.Run).properties)
	}
	r, err := m.deps.Submission.Resolve(ctx, w)
	spec.catalog = r.Catalog.Fixed()
	return spec, err
}

// hasAdmittedDefault reports whether the admission of a job has looked up its default catalog. In the stored
// record of a job from before 0.8.0, it has not if a setting of its sessions says where tables are.
func (m *Manager) hasAdmittedDefault(run *fsm.Driver) bool {
	return run.Client.FixedDefault || run.Admission.Catalog != "" || !appconf.LocateTables(m.startOf(run).properties)
}

// defaultOfSpare is withDefaultCatalog for a spare. It leaves an open decision to the user's first session. fixed is
// the catalog of a schedule, or nil.
func (m *Manager) defaultOfSpare(s *fsm.State, w wish, fixed *jobconf.Fixed) string {
	work := m.workOf(w.spec())
	work.User, work.Fixed = w.owner, fixed
	if c := m.resolve(s, work).Catalog; c.Setting == "" {
		return c.Name
	}
	return ""
}

// catalogNotices tells the sessions of a server that it lacks a default catalog, or the latest settings of its own.
func catalogNotices(s *fsm.State, server Server) []Notice {
	d, live := s.Driver(server.ID)
	if !live {
		return nil
	}
	if dependents.CatalogChanged(s, d) {
		text := "Team catalog changed: this session has the previous settings and secrets of " + d.Admission.Catalog +
			". Call spark.stop(), and open a new session."
		return []Notice{{Text: text, Explains: "Status Code: 403", Except: "[STREAM_FAILED]", Quiet: true}}
	}
	if name := catalogs.Withheld(s, d.Owner); name != "" && server.Role.Catalog == "" && !endsWithRun(d) {
		return []Notice{{Text: "Default team catalog not selected: you have private tables. To switch, run " +
			"clusterctl catalog use " + name + "; to keep them without this warning, " +
			"clusterctl catalog use --private."}}
	}
	return nil
}

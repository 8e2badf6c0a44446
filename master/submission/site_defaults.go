package submission

import (
	"context"
	"fmt"
	"maps"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/job/jobconf"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/internal/teamcatalog"
	"github.com/firesteel/firesteel/master/submission/admission"
)

// Resolve is jobconf.Resolve for work that is about to be admitted. It decides the user's default catalog if the work
// needs it, and returns an error if the work cannot have the catalog that it keeps. The result then still has the
// properties. A catalog that a property selects is left to Catalog.
func (s *Server) Resolve(ctx context.Context, w jobconf.Work) (jobconf.Result, error) {
	r, by := s.resolveNow(w), admission.Submitter{User: w.User}
	switch {
	case r.Catalog.Setting != "":
		return r, nil
	case w.Fixed == nil:
		name, err := s.Catalog(ctx, by, nil)
		if err == nil && (r.Catalog.Undecided || name != r.Catalog.Name) {
			w.Fixed = &jobconf.Fixed{Name: name, Source: jobconf.FromAdmission}
			r = s.resolveNow(w)
		}
		return r, err
	}
	name, err := s.Catalog(ctx, by, map[string]string{storage.CatalogProperty: w.Fixed.Name})
	if err == nil && name != w.Fixed.Name {
		return r, &fsm.Refusal{Code: fsm.CodeInvalid, Message: fmt.Sprintf("team catalog %s was removed: create it "+
			"again, or select another with %s", w.Fixed.Name, storage.CatalogProperty)}
	}
	return r, err
}

func (s *Server) resolveNow(w jobconf.Work) jobconf.Result {
	state := s.deps.State()
	return jobconf.Resolve(state, jobconf.SiteOf(state, &s.deps.Settings), w)
}

// resolved is the result of Resolve for a driver. The admission reports err, unless the submission is a repetition.
type resolved struct {
	jobconf.Result
	err error
}

// resolveRequest returns a request with the properties that its driver gets. user is "" unless it is authenticated.
func (s *Server) resolveRequest(ctx context.Context, r *driverspec.Request, user string) (
	*driverspec.Request, resolved) {
	result, err := s.Resolve(ctx, jobconf.Work{User: user, NoSite: r.Description != nil, Resource: r.AppResource,
		Properties: r.Properties, Fixed: jobconf.FixedOf(ctx)})
	complete := *r
	complete.Properties = result.Properties
	if _, isClient := r.Properties[appconf.ConnectClientKey]; isClient { // its server gets the site's defaults
		complete.Properties = maps.Clone(r.Properties)
		delete(complete.Properties, teamcatalog.KeptProperty)
		if name, isKept := result.Properties[teamcatalog.KeptProperty]; isKept {
			complete.Properties[teamcatalog.KeptProperty] = name
		}
	}
	return &complete, resolved{Result: result, err: err}
}

// storedCatalog returns the catalog for the admission of a driver. properties are those of its command, in which
// placeholders have been replaced.
func (s *Server) storedCatalog(ctx context.Context, by admission.Submitter, r resolved,
	properties map[string]string) (string, error) {
	if r.err != nil || r.Catalog.Setting != storage.CatalogProperty {
		return r.Catalog.Name, r.err
	}
	name, isOwn := properties[storage.CatalogProperty]
	if !isOwn { // the site selects the catalog of a Connect job's server
		name = r.Catalog.Name
	}
	return s.Catalog(ctx, by, map[string]string{storage.CatalogProperty: name})
}

// awaitSettings returns when the state has the current stored settings. A follower that lags would otherwise give a
// driver the values from before a change that has succeeded.
func (s *Server) awaitSettings(ctx context.Context) error {
	if err := s.awaitCaughtUp(ctx); err != nil {
		return err
	}
	return s.readBarrier(ctx)
}

package master

import (
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/master/connect/servers"
	"github.com/firesteel/firesteel/master/submission/admission"
)

func TestSessionsOfARunKeepTheCatalogOfItsAdmission(t *testing.T) {
	t.Parallel()
	for _, test := range []struct{ admitted, later string }{{admitted: "sales"}, {later: "sales"}} {
		c := newChangeSite(t, changedKind{prepare: (*changeSite).createCatalog})
		c.followDefault()
		c.useCatalog(test.admitted)
		id := c.mustLaunch(c.run("connect"))
		run, _ := c.fsm.State().Driver(id)
		session := servers.Spec{Kind: fsm.ConnectServer, Name: "step", By: admission.Submitter{User: c.owner},
			Job: &servers.ConnectJob{Run: run}}
		c.useCatalog(test.later)

		spec, err := c.servers.Complete(c.Context(), session)
		c.must(nil, err)
		server, err := c.servers.Start(c.Context(), spec)
		c.must(nil, err)
		if d, _ := c.fsm.State().Driver(server.ID); d.Admission.Catalog != test.admitted {
			t.Errorf("catalog of a later session = %q, want %q", d.Admission.Catalog, test.admitted)
		}
		if test.admitted == "" {
			continue
		}
		c.leaveGroup()
		_, err = c.servers.Complete(c.Context(), session)
		c.wantErrorWith(err, "permission denied for team catalog sales")
		c.removeCatalog()
		_, err = c.servers.Complete(c.Context(), session)
		c.wantErrorWith(err, "team catalog sales was removed")
	}
}

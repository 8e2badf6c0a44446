package view

import (
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/job/dependents"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Dependents returns the work that relies on a record. Of work that the caller may not see, it has only the kind.
func (r *Reader) Dependents(record dependents.Record) *clusterpb.ListDependentsReply {
	reply := &clusterpb.ListDependentsReply{}
	for _, d := range dependents.Of(r.state, r.site(), record) {
		v, readable := r.dependent(d)
		v.Owner, v.Uncertain = d.Owner, d.Uncertain
		if !readable && !access.MayView(r.ctx) {
			v.Id, v.Name, v.Owner = "", "", ""
		}
		reply.Dependents = append(reply.Dependents, v)
	}
	return reply
}

func (r *Reader) dependent(d dependents.Dependent) (v *clusterpb.Dependent, readable bool) {
	if sc := d.Schedule; sc != nil {
		keeps := !dependents.FollowsDefault(dependents.NextCatalog(r.state, r.site(), sc))
		return &clusterpb.Dependent{Kind: "schedule", Id: sc.Key.String(), KeepsCatalog: keeps}, r.seesSchedule(sc)
	}
	if a := d.App; a != nil {
		return &clusterpb.Dependent{Kind: "application", Id: a.ID, Name: a.Name, Running: true}, r.MayReadApp(a)
	}
	v = &clusterpb.Dependent{Kind: "driver", Id: d.Driver.ID, Name: d.Driver.AppName,
		Running: d.Driver.State == fsm.DriverRunning}
	if service := d.Driver.Server; service != nil {
		v.Kind, v.Name = "server", service.Key.Name
	}
	return v, r.MayReadDriver(d.Driver)
}

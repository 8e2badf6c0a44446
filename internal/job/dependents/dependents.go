// Package dependents finds the work that relies on a record of the state, and the running drivers that have an
// earlier version of one.
//
// Dependents are not stored. They are derived from the admissions of schedules and live work, so
// they cannot become stale. A driver is outdated if a record is newer than its start, or if its
// worker reports that its jars have changed, which the masters cannot see.
package dependents

import (
	"slices"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/config/secretref"
	"github.com/firesteel/firesteel/internal/job/jobconf"
)

// Kind is a kind of record that work can rely on.
type Kind string

// The kinds. A user's record has their role and groups.
const (
	Catalog Kind = "catalog"
	Queue   Kind = "queue"
	Secret  Kind = "secret"
	Token   Kind = "token"
	User    Kind = "user"
	Webhook Kind = "webhook"
	// GroupDefault is a group's choice of its default catalog. Its name is that of the group.
	GroupDefault Kind = "default"
)

// Kinds lists all kinds.
var Kinds = []Kind{Catalog, GroupDefault, Queue, Secret, Token, User, Webhook}

// Record identifies a record, which need not exist.
type Record struct {
	Kind Kind
	Name string // the ID of a token; GROUP/NAME for a secret of a group
	User string // only for a user's own secret
}

// SecretRecord returns the secret that a reference, NAME or GROUP/NAME, means for a user.
func SecretRecord(user, reference string) Record {
	if group, _ := secretref.Split(reference); group != "" {
		return Record{Kind: Secret, Name: reference}
	}
	return Record{Kind: Secret, Name: reference, User: user}
}

// Dependent is work that relies on a record. Exactly one of Schedule, Driver and App is set.
type Dependent struct {
	Schedule *fsm.Schedule
	Driver   *fsm.Driver // may be a server
	App      *fsm.App    // has no driver on a worker
	Owner    string
	// Uncertain is set if only its code can select the catalog, which the masters do not see.
	Uncertain bool
}

// Of returns the schedules, and the live drivers and applications, that rely on a record. Spare servers are left out,
// because the leader replaces them.
func Of(s *fsm.State, site jobconf.Site, r Record) (found []Dependent) {
	add := func(d Dependent, u uses) {
		if certain, used := u[r]; used {
			d.Uncertain = !certain
			found = append(found, d)
		}
	}
	for sc := range s.Schedules() {
		if !s.OwnerRemoved(sc) {
			add(Dependent{Schedule: sc, Owner: sc.Admission.Principal}, usesOfSchedule(s, site, sc))
		}
	}
	for d := range s.Drivers() {
		if !d.IsSpare() {
			add(Dependent{Driver: d, Owner: d.Admission.Principal}, usesOf(s, d.Admission, GetsAllCatalogs(d)))
		}
	}
	for a := range s.Apps() {
		if a.DriverID == "" {
			add(Dependent{App: a, Owner: a.Admission.Principal}, usesOf(s, a.Admission, false))
		}
	}
	return found
}

// GetsAllCatalogs reports whether a driver is launched with every catalog of its owner. A classic application can
// select one in its code, and a History Server reads from any.
func GetsAllCatalogs(d *fsm.Driver) bool {
	return d.Workload().RunsSpark() && !d.Serves(fsm.ConnectServer)
}

// uses has the records that one piece of work relies on, and for each whether that is certain.
type uses map[Record]bool

func usesOf(s *fsm.State, a fsm.Admission, allCatalogs bool) uses {
	u := uses{{Kind: User, Name: a.Principal}: true, {Kind: Queue, Name: a.Queue}: true}
	for c := range s.Catalogs() {
		if allCatalogs && slices.Contains(a.Groups, c.Group) {
			u.addCatalog(s, c.Name, false)
		}
	}
	if a.Catalog != "" {
		u.addCatalog(s, a.Catalog, true)
	}
	for _, binding := range a.Secrets {
		b, _ := secretref.Parse(binding) // the admission has checked it
		u[SecretRecord(a.Principal, b.Reference())] = true
	}
	return u
}

func (u uses) addCatalog(s *fsm.State, name string, certain bool) {
	u[Record{Kind: Catalog, Name: name}] = certain
	if c, found := s.Catalog(name); found {
		for _, secret := range c.Secrets {
			u[Record{Kind: Secret, Name: c.Group + "/" + secret}] = certain
		}
	}
}

// usesOfSchedule returns what the next run would rely on. Each run is admitted anew.
func usesOfSchedule(s *fsm.State, site jobconf.Site, sc *fsm.Schedule) uses {
	a, properties := sc.Admission, jobconf.Resolve(s, site, jobconf.OfSchedule(sc)).Properties
	catalog := NextCatalog(s, site, sc)
	a.Catalog = catalog.Name
	owner, managed := s.User(sc.Key.Owner)
	if managed {
		a.Groups = owner.Groups()
	}
	a.Queue = queueOf(s, a, properties)
	u := usesOf(s, a, properties[appconf.ConnectClientKey] == "")
	for _, group := range followedGroups(s, sc, catalog) {
		u[Record{Kind: GroupDefault, Name: group}] = true
	}
	for _, run := range sc.Runs {
		if !run.State.Ends() && run.Catalog != nil && run.Catalog.Name != "" {
			u.addCatalog(s, run.Catalog.Name, true)
		}
	}
	for _, name := range sc.Spec.Notify {
		u[Record{Kind: Webhook, Name: name}] = true
	}
	if !managed { // see access.OwnerOfSchedule
		for token := range s.TokensOf(sc.Key.Owner) {
			u[Record{Kind: Token, Name: token.ID}] = true
		}
	}
	return u
}

// queueOf returns the queue that the properties of a schedule's run name, or else its owner's default.
func queueOf(s *fsm.State, a fsm.Admission, properties map[string]string) string {
	if name := appconf.Queue(func(key string) string { return properties[key] }); name != "" {
		return name
	}
	admitted, _ := s.Admit(fsm.Admission{Principal: a.Principal, Groups: a.Groups}) // it may have none
	return admitted.Queue
}

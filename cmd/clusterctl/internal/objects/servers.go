package objects

import (
	"cmp"
	"context"
	"maps"
	"math"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/exit"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/units"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// ListConnectServers fetches the Spark Connect servers that a filter selects.
func ListConnectServers(ctx context.Context, cl *client.Client, stale bool, f view.Filter) (*view.ServerList, error) {
	reply, err := cl.Admin().ListDrivers(ctx, &clusterpb.ListDriversRequest{Stale: stale})
	return view.ConnectServersOf(reply, f), err
}

// ServerTable renders a list of on-demand servers.
func ServerTable(t *output.Table, list *view.ServerList) {
	var rows [][]string
	for _, d := range list.Servers {
		note := cmp.Or(driverNote(d), d.Service.Step)
		if d.Service.Idle() {
			note = "idle for " + t.Age(d.Service.IdleSince)
		} else if len(d.Service.Jobs) > 0 {
			note = cmp.Or(note, "running "+strings.Join(d.Service.Jobs, ", "))
		}
		if len(d.Outdated) > 0 {
			note = strings.TrimSuffix("outdated "+strings.Join(d.Outdated, ", ")+"; "+note, "; ")
		}
		rows = append(rows, []string{d.Service.User, d.Service.Label(), d.Service.State, t.Age(d.Submitted), d.ID,
			d.Worker, d.Placement(), note, d.Release, output.Itoa(d.Cores), units.MiB(d.MemoryMB),
			strings.Join(d.Apps, ",")})
	}
	admissionRows(t, []string{"USER", "NAME", "STATE", "AGE", "DRIVER", "WORKER", "QUEUE", "NOTE", "|", "RELEASE",
		"CORES", "MEMORY", "APPLICATION"}, rows)
	notListed(t, list.NotListed, "connect list")
}

// variantRank orders the variants of a server by how likely its plain name means them; the lowest is the likeliest.
// The server of a job has another handle, which is the job's ID.
func variantRank(d view.Driver) int {
	rank := 0
	if d.Service.OfJobs() {
		rank += 2
	}
	if d.Ended != 0 {
		rank++
	}
	return rank
}

// likeliestVariants returns the variants of a user's server that have the lowest rank. Of stopped servers, it returns
// only the last.
func likeliestVariants(list *view.ServerList, user, name string) []view.Driver {
	all := slices.DeleteFunc(slices.Clone(list.Servers), func(d view.Driver) bool {
		return d.Service.User != user || d.Service.RequestedName != name
	})
	if len(all) == 0 {
		return nil
	}
	order := func(a, b view.Driver) int {
		return cmp.Or(cmp.Compare(variantRank(a), variantRank(b)), cmp.Compare(b.Ended, a.Ended))
	}
	best := slices.MinFunc(all, order)
	return slices.DeleteFunc(all, func(d view.Driver) bool { return order(d, best) != 0 })
}

// soleVariant returns the name of the likeliest variant that a user has of a server, such as etl@sales for etl, and
// otherwise the name itself. It is an error if there are several, and none has exactly that name.
func soleVariant(list *view.ServerList, user, name string) (string, error) {
	variants := map[string]bool{}
	for _, d := range likeliestVariants(list, user, name) {
		variants[d.Service.Name] = true
	}
	all := slices.Sorted(maps.Keys(variants))
	switch {
	case len(all) == 0 || variants[name]:
		return name, nil
	case len(all) == 1:
		return all[0], nil
	}
	return "", exit.Errorf(exit.NotFound, "Spark Connect server %q of user %q is ambiguous; specify one of %s", name,
		user, strings.Join(all, ", "))
}

// FindServer returns the driver ID of the server that a user calls name. name may also be a driver ID.
func FindServer(list *view.ServerList, user, name string) (id string, err error) {
	name, err = soleVariant(list, user, name)
	if err != nil {
		return "", err
	}
	var others []string
	for _, d := range list.Servers {
		switch s := d.Service; {
		case d.ID == name:
			return d.ID, nil
		case s.Name != name || name == "":
		case s.User != user:
			others = append(others, s.User)
		case id == "" || s.State != view.ServerStopping:
			id = d.ID
		}
	}
	switch {
	case id != "":
		return id, nil
	case others != nil:
		return "", exit.Errorf(exit.NotFound, "Spark Connect server %q of user %q not found; did you mean --user %q?",
			name, user, others[0])
	}
	return "", exit.Errorf(exit.NotFound, "Spark Connect server %q of user %q not found; see clusterctl connect list",
		name, user)
}

// ResolveServer returns the driver ID of the Spark Connect server USER/NAME. An argument without a slash is
// returned unchanged.
func ResolveServer(ctx context.Context, cl *client.Client, arg string, stale bool) (string, error) {
	if !strings.Contains(arg, "/") {
		return arg, nil
	}
	list, err := ListConnectServers(ctx, cl, stale, view.Filter{All: true})
	if err != nil {
		return "", err
	}
	return latestServer(list, arg)
}

// latestServer returns the driver ID of the server USER/NAME: the active one, else the one that stopped last.
func latestServer(list *view.ServerList, name string) (id string, err error) {
	if i := strings.LastIndexByte(name, '/'); i >= 0 {
		variant, err := soleVariant(list, name[:i], name[i+1:])
		if err != nil {
			return "", err
		}
		name = name[:i+1] + variant
	}
	var ended view.Time
	for _, d := range list.Servers {
		switch s := d.Service; {
		case s.Name == "" || s.User+"/"+s.Name != name:
		case d.Ended == 0 && s.State != view.ServerStopping:
			return d.ID, nil
		case d.Ended == 0:
			id, ended = d.ID, math.MaxInt64
		case d.Ended > ended:
			id, ended = d.ID, d.Ended
		}
	}
	if id == "" {
		err = exit.Errorf(exit.NotFound, "Spark Connect server %q not found; see clusterctl connect list --all", name)
	}
	return id, err
}

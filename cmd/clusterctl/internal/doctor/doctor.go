// Package doctor checks the health of a cluster. To add a check, write a method of doctor that returns
// findings in rules.go, and call it in Examine.
package doctor

import (
	"context"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/objects"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/overview"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/settings"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// Options control Examine.
type Options struct {
	Progress func(format string, args ...any)
	// CanaryTimeout limits the test job. If it is 0, no job is run.
	CanaryTimeout time.Duration
	SparkVersion  string // of the test job; "": the newest
}

// Examine checks the masters, the workers and their hosts, and runs a test job. It skips the checks that the
// user's role does not permit.
func Examine(ctx context.Context, cl *client.Client, o Options) (*Report, error) {
	s, err := overview.Fetch(ctx, cl, false)
	if err != nil {
		return nil, err
	}
	cl.Discover(ctx)
	d := &doctor{cl: cl, status: s, say: o.Progress}
	out := &Report{Findings: []findingJSON{}, Machines: []machineJSON{}, Storage: []storageJSON{}, Leader: s.Leader}
	out.add(d.quorum()...)
	out.add(d.storedFiles()...)
	if state, advice := s.UpgradeAdvice(ctx, cl); state != "" {
		out.add(diagnose.Finding{Check: "upgrade", Level: diagnose.Warning, Text: state, Advice: advice})
	}
	out.add(d.clients(ctx)...)
	if s.SettingsProblem != "" {
		out.add(diagnose.Finding{Check: "settings", Level: diagnose.Problem, Text: s.SettingsProblem,
			Advice: settings.Advice(ctx, cl)})
	}
	if s.LoginWarning != "" {
		out.add(diagnose.Finding{Check: "logins", Level: diagnose.Warning, Text: s.LoginWarning})
	}
	if s.Leader != "" {
		list, err := objects.ListWorkers(ctx, cl, false)
		if err != nil {
			return nil, err
		}
		d.workers = list.Workers
		pools, canGrow := d.poolStates(ctx)
		out.add(append(d.workerStates(canGrow), pools...)...)
		if warning := d.status.IsolationWarning; warning != "" {
			out.add(diagnose.Finding{Check: "isolation", Level: diagnose.Warning, Text: warning,
				Advice: "see docs/operations/security.md#if-a-worker-cannot-isolate-users"})
		}
	}
	role := roleOf(ctx, cl)
	if s.Leader != "" && role >= fsm.RoleSubmitter {
		list, _ := clusterpb.NewCatalogsClient(cl).ListCatalogs(ctx, &clusterpb.ListCatalogsRequest{})
		d.catalogs = list.GetCatalogs()
		out.add(d.drivers(ctx)...)
	}
	if role < fsm.RoleOperator {
		out.add(skipped("machines", fsm.RoleOperator))
	} else {
		if s.Leader != "" {
			out.add(d.singleSignOn(ctx)...)
			out.add(d.storedSettings(ctx)...)
		}
		d.examineMachines(ctx, out)
	}
	switch {
	case o.CanaryTimeout == 0:
	case role < fsm.RoleSubmitter:
		out.add(skipped("canary", fsm.RoleSubmitter))
	case s.Leader != "" && s.Workers.Alive > 0:
		run := canaryRun{doctor: d, version: o.SparkVersion, limit: o.CanaryTimeout}
		var found diagnose.Finding
		out.Canary, found = run.run(ctx)
		out.add(found)
		if found.Level == diagnose.OK && out.Canary != nil {
			out.add(d.checkCatalogs(ctx, o)...)
		}
	}
	return out, ctx.Err()
}

func skipped(check string, requires fsm.Role) diagnose.Finding {
	return diagnose.Finding{Check: check, Level: diagnose.Warning,
		Text: "skipped: requires the " + requires.String() + " role", Advice: "run doctor with an operator's token"}
}

// doctor examines a cluster.
type doctor struct {
	cl       *client.Client
	status   *overview.Status
	workers  []view.Worker
	catalogs []*clusterpb.TeamCatalog
	say      func(format string, args ...any)

	forwarded []*diagnose.Machine // workers that reach the masters through a forwarder
}

// roleOf returns the user's role. If that is unknown, it returns the highest: a request that is denied will
// report the failure.
func roleOf(ctx context.Context, cl *client.Client) fsm.Role {
	who, _ := clusterpb.NewAccessClient(cl).WhoAmI(ctx, &clusterpb.WhoAmIRequest{})
	if role, err := fsm.ParseRole(who.GetRole()); err == nil && role.Person() {
		return role
	}
	return fsm.RoleAdministrator
}

package main

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/spec/dependents"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// affected is the work that relies on a record. Read it before a change that removes the record.
type affected struct {
	record string
	work   []*clusterpb.Dependent
	err    error
}

func affectedBy(ctx context.Context, cl *client.Client, kind dependents.Kind, name string) affected {
	reply, err := cl.Admin().ListDependents(ctx, &clusterpb.ListDependentsRequest{Kind: string(kind), Name: name})
	return affected{record: string(kind) + " " + name, work: reply.GetDependents(), err: err}
}

// schedules leaves out the live work.
func (a affected) schedules() affected {
	a.work = slices.DeleteFunc(slices.Clone(a.work), func(d *clusterpb.Dependent) bool {
		return d.GetKind() != "schedule"
	})
	return a
}

// print writes to standard error. effect says what the change means for the work.
func (a affected) print(c *cli.Context, effect string) {
	if a.err != nil && status.Code(a.err) != codes.PermissionDenied && !client.Unsupported(a.err) {
		warn(c, "warning: the work that depends on %s is unknown: %v", a.record, a.err)
	}
	if len(a.work) == 0 {
		return
	}
	warn(c, "this work depends on %s. %s", a.record, effect)
	for _, d := range a.work {
		warn(c, "  %s", describeDependent(d))
	}
}

func describeDependent(d *clusterpb.Dependent) string {
	text := d.GetKind() + " " + d.GetId()
	if d.GetId() == "" {
		text = d.GetKind() + " of another user"
	} else if d.GetKind() != "schedule" {
		text += fmt.Sprintf(" (%.60q of %s)", d.GetName(), d.GetOwner())
	}
	if d.GetUncertain() {
		text += ", if its code selects the catalog"
	}
	return text
}

// printDifference reports on standard error that a change has replaced a value.
func printDifference(c *cli.Context, key, before, after string) {
	if before != after {
		progress(c)("%s: %s -> %s", key, cmp.Or(before, "(none)"), cmp.Or(after, "(none)"))
	}
}

// maxUpdateAttempts is how many simultaneous updates of one record all succeed.
const maxUpdateAttempts = 20

// retryUpdate calls update, which reads a record and stores a changed copy, until no other update has come between
// those steps.
func retryUpdate(update func() error) error {
	for attempt := 1; ; attempt++ {
		err := update()
		conflict := status.Code(err) == codes.FailedPrecondition && strings.Contains(err.Error(), view.ChangedMeanwhile)
		if !conflict || attempt == maxUpdateAttempts {
			return err
		}
	}
}

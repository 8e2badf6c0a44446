package bench

import (
	"context"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

const (
	dueSchedules = 1000
	dueLimit     = 2 * time.Second
)

func scheduleRows() []Row {
	return []Row{{Name: "schedules", Title: "1,000 schedules that are due in the same minute, until all are submitted",
		Goal: "<= 2 s", Limit: 15 * time.Minute, Run: schedulesRow}}
}

// schedulesRow uses a new cluster for each sample. It has no workers, so the drivers stay pending.
func schedulesRow(ctx context.Context, b *Bench) ([]Line, error) {
	var samples Samples
	for range min(b.Jobs, 3) {
		if err := b.withCluster(ctx, cluster.Config{}, func(c *cluster.Cluster) error {
			took, err := submitDueSchedules(ctx, c)
			samples = append(samples, took)
			return err
		}); err != nil {
			return nil, err
		}
	}
	return []Line{samples.Line("Firesteel, three masters, due time -> all drivers listed", Bounds{P99: dueLimit})}, nil
}

func submitDueSchedules(ctx context.Context, c *cluster.Cluster) (time.Duration, error) {
	masters := client.New(client.Config{Addresses: []string{c.Masters[0].RPC()}, Timeout: time.Minute})
	defer masters.Close()
	due := time.Now().UTC().Add(10 * time.Second).Truncate(time.Minute).Add(time.Minute)
	request := &clusterpb.PutSchedulesRequest{}
	for i := range dueSchedules {
		request.Schedules = append(request.Schedules, &clusterpb.ScheduleDefinition{Name: fmt.Sprint("s", i),
			Cron:   fmt.Sprintf("%d %d * * *", due.Minute(), due.Hour()),
			Driver: &clusterpb.SubmitDriverRequest{AppResource: "local:/etl.py", Args: []string{"--date", "{{date}}"}}})
	}
	if _, err := clusterpb.NewSchedulesClient(masters).PutSchedules(ctx, request); err != nil {
		return 0, err
	}
	for wait := time.Until(due); delay.For(ctx, wait); wait = 50 * time.Millisecond {
		reply, err := masters.Admin().ListDrivers(ctx, &clusterpb.ListDriversRequest{})
		if err != nil || len(reply.GetDrivers()) == dueSchedules {
			return time.Since(due), err
		}
	}
	return 0, ctx.Err()
}

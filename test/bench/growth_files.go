package bench

import (
	"context"
	"encoding/json"
	"fmt"
	"net/http"
	"time"

	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/test/harness/cluster"
	"github.com/firesteel/firesteel/test/harness/original"
)

const (
	usualStoredFiles = 200
	// measuredUploads is the number of uploads that are measured at each size, and measuredReads that of reads.
	measuredUploads, measuredReads = 100, 200
	idleCPUSeconds                 = 2
	// idleSettling lets the work before an idle period end.
	idleSettling = 3 * time.Second
)

// storedFilesRow gives each two uploads to a schedule, so that the masters count their copies.
func storedFilesRow(ctx context.Context, b *Bench) (lines []Line, err error) {
	err = b.withUser(ctx, cluster.Config{Workers: 1}, func(u *user) error {
		leader := u.at.Process().PID()
		empty, err := b.idleLine(ctx, "Firesteel, idle leader, empty", leader, idleCPUSeconds)
		if err != nil {
			return err
		}
		var uploads []cost
		stored := 0
		for _, files := range []int{usualStoredFiles, growthFactor * usualStoredFiles} {
			err := fill(stored/2, files/2, func(i int) error { return u.addScheduleWithUploads(ctx, i) })
			if err != nil {
				return err
			}
			stored = files
			count := 0
			one, err := costOf(measuredUploads, u.masterPIDs(), func() error {
				count++
				_, err := u.upload(ctx, fmt.Sprint("measured-", files, "-", count))
				return err
			})
			if err != nil {
				return err
			}
			uploads = append(uploads, one)
		}
		full, err := b.idleLine(ctx, "Firesteel, idle leader, 2,000 files", leader, idleCPUSeconds)
		if err != nil {
			return err
		}
		reads, err := u.followerReads(ctx)
		lines = []Line{costLine("an upload beside 200 and 2,000 files, all masters", uploads, 1.5, measuredUploads),
			empty, full, reads.Line("a follower's read directly after a change", Bounds{})}
		return err
	})
	if err != nil || !b.Original {
		return lines, err
	}
	err = b.withOriginal(ctx, original.Config{Workers: 1}, func(o *original.Cluster) error {
		stock, err := b.idleLine(ctx, b.Release.String()+", idle Master", o.Master.Process().PID(), 0)
		lines = append(lines, stock)
		return err
	})
	return lines, err
}

// idleLine measures the CPU time of an idle process. In a full run, that includes one maintenance of the stored files.
func (b *Bench) idleLine(ctx context.Context, subject string, pid int, limit float64) (Line, error) {
	if err := sleep(ctx, idleSettling); err != nil {
		return Line{}, err
	}
	idle, err := costOf(1, []int{pid}, func() error { return sleep(ctx, 2*b.Measure) })
	return Most(subject, "cpu_s_per_min", "CPU s/min", idle.cpu.Seconds()/idle.wall.Minutes(), limit, 1), err
}

// upload stores a file of 2 KB, and returns its URL.
func (u *user) upload(ctx context.Context, name string) (string, error) {
	response, err := u.request(ctx, http.MethodPut, "/v1/uploads/"+name+".jar", fmt.Appendf(nil, "%2000s", name))
	if err != nil {
		return "", err
	}
	var stored struct{ URL string }
	err = json.Unmarshal(response, &stored)
	return stored.URL, err
}

// neverDue is a cron expression for February 29.
const neverDue = "0 3 29 2 *"

func (u *user) addScheduleWithUploads(ctx context.Context, i int) error {
	application, err := u.upload(ctx, fmt.Sprint("application", i))
	if err != nil {
		return err
	}
	library, err := u.upload(ctx, fmt.Sprint("library", i))
	if err != nil {
		return err
	}
	driver := map[string]any{"appResource": application, "mainClass": "X",
		"properties": map[string]string{"spark.jars": library}}
	_, err = u.request(ctx, http.MethodPost, "/v1/schedules",
		map[string]any{"name": fmt.Sprint("s", i), "cron": neverDue, "driver": driver})
	return err
}

// followerReads times linearizable reads that must wait until a follower has learned of a commit.
func (u *user) followerReads(ctx context.Context) (Samples, error) {
	follower := u.Masters[0]
	if follower == u.at {
		follower = u.Masters[1]
	}
	atLeader := client.New(client.Config{Addresses: []string{u.at.RPC()}, Timeout: time.Minute})
	defer atLeader.Close()
	atFollower := client.New(client.Config{Addresses: []string{follower.RPC()}, Timeout: time.Minute})
	defer atFollower.Close()
	var samples Samples
	for i := range measuredReads {
		pause := &clusterpb.PauseScheduleRequest{Name: "s0", Resume: i%2 == 1}
		if _, err := clusterpb.NewSchedulesClient(atLeader).PauseSchedule(ctx, pause); err != nil {
			return nil, err
		}
		began := time.Now()
		if _, err := atFollower.Quorum().GetAutopilot(ctx, &clusterpb.GetAutopilotRequest{}); err != nil {
			return nil, err
		}
		samples = append(samples, time.Since(began))
	}
	return samples, nil
}

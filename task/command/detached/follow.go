package detached

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/command/job"
)

// Spec returns the description of a job.
func (c Client) Spec(ctx context.Context, id string) (*job.Spec, error) {
	r := remote{c, ctx, &clusterpb.JobRef{Id: id}}
	s, err := r.status()
	if err != nil {
		return nil, err
	}
	spec, err := readSpec(r.read(clusterpb.JobFile_JOB_FILE_REQUEST, 0, 0, s.GetRequestChunks()))
	return &spec, err
}

// Follow adds the ended tasks of a job to a report; with wait also the others, as they end. The
// error says why some will not run.
func (c Client) Follow(ctx context.Context, id string, report *job.Report, wait bool) error {
	ended, total, said := 0, -1, ""
	source := remote{c, ctx, &clusterpb.JobRef{Id: id}}
	r := journalReader{chunks: source.fetch, withFiles: report.Into != ""}
	r.take = func(e entry, output, files io.Reader) error {
		switch {
		case e.Result != nil:
			ended++
			return report.Add(e.Result, output, files)
		case e.Message != "":
			report.Console.Say("%s", e.Message)
		default:
			total = e.Total
			report.Running(e.Running, total)
		}
		return nil
	}
	for begin := time.Now(); ; {
		s, err := source.status()
		if err == nil {
			err = r.readNew(s.GetJournal())
		}
		switch now := describe(id, s); {
		case err != nil:
			return err
		case s.GetEnded() && (ended == total || report.Spec.FailFast && report.ExitCode() != 0):
			return nil
		case s.GetEnded():
			return errors.New(now)
		case !wait:
			report.Console.Say("%s; showing the tasks completed so far", now)
			return nil
		case now != said && s.GetState() != fsm.DriverRunning.String() && time.Since(begin) > time.Second:
			report.Console.Say("%s", now)
			said = now
		}
		if !delay.For(ctx, pollEvery) {
			return ctx.Err()
		}
	}
}

// describe says where a job stands of which not all tasks have ended.
func describe(id string, s *clusterpb.JobStatus) string {
	text := fmt.Sprintf("job %s is %s", id, s.GetState())
	switch {
	case s.GetState() == fsm.DriverFailed.String():
		return text + ": " + cmp.Or(s.GetAfterFailed(), "not all tasks have run; see clusterctl logs --stderr "+id)
	case s.GetMessage() != "":
		return text + ": " + s.GetMessage()
	}
	return text
}

// Remove removes the files of a job that has ended.
func (c Client) Remove(ctx context.Context, id string) error {
	_, err := call(ctx, c, clusterpb.JobsClient.RemoveJob, &clusterpb.JobRef{Id: id})
	return err
}

package ui

import (
	"context"
	"sync"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/task/command/detached"
	"google.golang.org/grpc/status"
)

// Jobs is the part of the Jobs service that reads the journals of detached jobs.
type Jobs interface {
	ShowJob(context.Context, *clusterpb.JobRef) (*clusterpb.JobStatus, error)
	ReadChunk(context.Context, *clusterpb.JobChunk) (*clusterpb.ChunkData, error)
}

const (
	failedTasksPerPage = 50
	maxTaskOutput      = 16 << 10 // bytes
	maxJournals        = 32
	// journalTime bounds one read of a journal, which has the output of all tasks.
	journalTime = 5 * time.Minute
)

// journals has the failed tasks that pages have shown lately, so that each journal is read once. It reads in the
// background with the master's own rights, so a page must check its reader.
type journals struct {
	mu    sync.Mutex
	known map[journalKey]*journal
}

type journalKey struct {
	id, folder string // of the job; an ID can be reused after a restore
	skip       int    // failed tasks on earlier pages
}

type journal struct {
	failures *detached.Failures // belongs to the read in progress; nil before the first one and after an error
	found    jobFailures
	at       time.Time     // when found was read
	ready    chan struct{} // closes at the end of the read in progress; nil if there is none
}

// jobFailures is the result of a read.
type jobFailures struct {
	tasks         []detached.FailedTask
	failed, ended int
	problem       string
}

// get returns what is known of a job after at most tailWait. Live updates bring the rest.
func (c *journals) get(jobs Jobs, key journalKey) jobFailures {
	c.mu.Lock()
	defer c.mu.Unlock()
	j := c.known[key]
	if j == nil {
		if len(c.known) >= maxJournals || c.known == nil {
			c.known = map[journalKey]*journal{}
		}
		j = &journal{}
		c.known[key] = j
	}
	if j.ready != nil || time.Since(j.at) <= tailAge {
		return j.found
	}
	ready := make(chan struct{})
	j.ready = ready
	go c.read(jobs, key, j)
	c.mu.Unlock()
	select {
	case <-ready:
	case <-time.After(tailWait):
	}
	c.mu.Lock()
	return j.found
}

func (c *journals) read(jobs Jobs, key journalKey, j *journal) {
	ctx, cancel := context.WithTimeout(context.Background(), journalTime)
	defer cancel()
	if j.failures == nil {
		j.failures = &detached.Failures{Skip: key.skip, Limit: failedTasksPerPage, MaxOutput: maxTaskOutput}
	}
	f, ref := j.failures, &clusterpb.JobRef{Id: key.id}
	job, err := jobs.ShowJob(ctx, ref)
	if err == nil {
		err = f.Read(job.GetJournal(), func(name *clusterpb.ChunkName) ([]byte, error) {
			chunk, err := jobs.ReadChunk(ctx, &clusterpb.JobChunk{Job: ref, Name: name})
			return chunk.GetData(), err
		})
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	j.found = jobFailures{tasks: f.Tasks, failed: f.Failed, ended: f.Ended}
	if err != nil {
		j.failures = nil
		j.found = jobFailures{problem: "the results of its tasks cannot be read: " + status.Convert(err).Message()}
	}
	j.at = time.Now()
	close(j.ready)
	j.ready = nil
}

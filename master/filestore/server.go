package filestore

import (
	"cmp"
	"context"
	"fmt"
	"log/slog"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/internal/backup/storedfiles"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/convert"
	"github.com/firesteel/firesteel/master/submission/admission"
	"github.com/firesteel/firesteel/raftnode"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/releases"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Deps is what a Server needs of its master.
type Deps struct {
	fsm.Replica
	MasterID string
	Secrets  access.Secrets
	Auth     auth.Settings // of Spark's RPC
	Log      *slog.Logger
	Dir      string // for the files; its parent exists
	MinFree  int64  // bytes of the disk that are left to Raft at least
	Limits   config.Files

	NextDriverID func() (fsm.IDPattern, error)
	WaitsFor     func(d *fsm.Driver) string // why a driver has no worker

	Masters      func() *clusterpb.MasterList
	OtherMasters func() []string
	Servers      func() []raftnode.Server
	Conn         func(master string) (*grpc.ClientConn, error)
	// ConfirmClock reports whether a majority of the masters agrees with this master's clock. May be nil.
	ConfirmClock func(ctx context.Context) bool
	// CheckClock returns an error while this master's clock is known to be wrong; may be nil.
	CheckClock func(ctx context.Context) error
}

// Server implements clusterpb.JobsServer on every master.
type Server struct {
	clusterpb.UnimplementedJobsServer
	deps     Deps
	store    store
	complete map[file]uint32  // how many chunks from the first one on are here; only Run uses it
	sizes    map[string]int64 // of these chunks in bytes, by folder; only Run uses it
	quota    jobQuota
	files    *fileIndex
	added    chan struct{} // capacity 1: a file was added
	lacking  chan struct{} // capacity 1: a census has found a needed file incomplete here
	failures copyFailures
	checked  checkedChunks
	// unrepaired is how many files the last maintenance could not copy; only runFiles uses it.
	unrepaired int

	// mergedJobs tracks the records of completed jobs, and mergedFiles those of other files.
	mergedJobs, mergedFiles mergedVersions

	mu       sync.Mutex
	ended    map[string]record // by folder
	endedLog changeLog
	reported map[storedfiles.Key]bool // the files that a census has found incomplete here, until they are fetched
}

// New returns a Server with the jobs that are on the disk.
func New(d Deps) *Server {
	s := &Server{deps: d, store: store{d.MasterID, d.Dir, d.MinFree}, sizes: map[string]int64{},
		complete: map[file]uint32{}, ended: map[string]record{}, added: make(chan struct{}, 1),
		lacking: make(chan struct{}, 1), endedLog: newChangeLog(), reported: map[storedfiles.Key]bool{}}
	for _, folder := range s.store.folders() {
		if r, ok := s.store.readRecord(folder); ok {
			s.ended[folder] = r
		}
	}
	s.files = openFileIndex(s.store)
	return s
}

const (
	// driverMemory is the memory of a job's driver, in MiB.
	driverMemory = 128
	// maxID bounds the id of what a job waits for, in bytes.
	maxID = 256
)

// CheckJobSize implements clusterpb.JobsServer.
func (s *Server) CheckJobSize(ctx context.Context, r *clusterpb.CheckJobSizeRequest) (*clusterpb.JobReply, error) {
	s.quota.mu.Lock()
	defer s.quota.mu.Unlock()
	return &clusterpb.JobReply{}, s.quota.check(s.uploader(ctx), r.GetBytes(), s.deps.Limits.JobQuota)
}

// UploadRequest implements clusterpb.JobsServer.
func (s *Server) UploadRequest(ctx context.Context, r *clusterpb.UploadRequestChunk) (*clusterpb.JobReply, error) {
	user := s.uploader(ctx)
	folder, size := folderOf(user, r.GetUpload()), int64(len(r.GetData()))
	if err := s.quota.admit(user, folder, size, s.deps.Limits.JobQuota); err != nil {
		return nil, err
	}
	return &clusterpb.JobReply{}, s.replicate(ctx, &clusterpb.ChunkCopy{
		Folder: folder, Data: r.GetData(),
		Name: &clusterpb.ChunkName{File: clusterpb.JobFile_JOB_FILE_REQUEST, Number: r.GetNumber()},
	})
}

// SubmitJob implements clusterpb.JobsServer.
func (s *Server) SubmitJob(ctx context.Context, r *clusterpb.SubmitJobRequest) (*clusterpb.SubmitJobReply, error) {
	if r.GetChunks() == 0 || r.GetTaskMemoryMb() < 0 || len(r.GetAfter()) > maxID {
		return nil, status.Error(codes.InvalidArgument,
			"invalid job: the request is empty, the task memory is negative, or the ID of --after is too long")
	}
	requires, err := requirementsOf(r)
	if err != nil {
		return nil, err
	}
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	failed, err := s.cannotFollow(ctx, r.GetAfter())
	if err != nil {
		return nil, err
	}
	if failed != "" {
		return nil, status.Error(codes.FailedPrecondition, failed)
	}
	gate := admission.Gate{State: s.deps.State, Auth: s.deps.Auth}
	admitted, err := gate.Admit(ctx, admission.SubmitterOf(ctx, r.GetUser()), admission.FromProto(r.GetAdmission()))
	if err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	id, err := s.deps.NextDriverID()
	if err != nil {
		return nil, err
	}
	owner := access.CheckedUser(ctx)
	job := &fsm.DetachedJob{Folder: folderOf(s.uploader(ctx), r.GetUpload()), RequestChunks: r.GetChunks(),
		TaskMemoryMB: int(r.GetTaskMemoryMb()), After: r.GetAfter()}
	var done fsm.DriverSubmittedResult
	err = s.propose(ctx, &fsm.SubmitDriver{ID: id, Key: "job:" + job.Folder, KeepMS: time.Hour.Milliseconds(),
		Driver: fsm.Driver{
			MemoryMB: driverMemory, Supervise: true, Release: releases.Tasks, Submitted: time.Now().UnixMilli(),
			Program: "clusterctl run", AppName: r.GetName(), User: cmp.Or(owner, r.GetUser()), Owner: owner, Job: job,
			Admission: admitted, Requires: requires,
		}}, &done)
	return &clusterpb.SubmitJobReply{Id: done.DriverID}, err
}

// ShowJob implements clusterpb.JobsServer.
func (s *Server) ShowJob(ctx context.Context, ref *clusterpb.JobRef) (*clusterpb.JobStatus, error) {
	// Once before the barrier, so that callers without a credential cost the leader nothing.
	if _, err := s.open(ctx, ref); err != nil && status.Code(err) != codes.NotFound {
		return nil, err
	}
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	d, err := s.open(ctx, ref)
	if err != nil {
		return nil, err
	}
	out := &clusterpb.JobStatus{State: d.State.String(), Message: d.Exception, Ended: d.Ended != 0,
		RequestChunks: d.Job.RequestChunks, Masters: s.deps.Masters()}
	if d.Waiting() {
		out.Message = s.deps.WaitsFor(d)
	}
	for _, p := range d.Job.Journal {
		out.Journal = append(out.Journal, convert.ToProtoJournalPart(p))
	}
	if len(d.Job.Journal) == 0 { // it has not begun
		out.AfterFailed, err = s.cannotFollow(ctx, d.Job.After)
	}
	return out, err
}

// cannotFollow returns why a job cannot run after an application or a driver; empty if that has finished
// or still may.
func (s *Server) cannotFollow(ctx context.Context, id string) (string, error) {
	state := s.deps.State()
	if id == "" || state.Live(id) {
		return "", nil
	}
	const unknown = "not known"
	end, finished := unknown, false
	for c := range state.CompletedApps() {
		if c.App.ID == id {
			end, finished = c.App.State.String(), c.App.State == fsm.AppFinished
		}
	}
	d, _ := state.CompletedDriver(id)
	if d == nil && end == unknown {
		if err := s.learnOf(ctx, id); err != nil {
			return "", err
		}
		kept, _ := s.find(id)
		d = kept.Driver
	}
	if d != nil {
		end, finished = d.State.String(), d.State == fsm.DriverFinished
	}
	if finished {
		return "", nil
	}
	return fmt.Sprintf("--after %s: it is %s, so nothing is run", id, end), nil
}

// ReadChunk implements clusterpb.JobsServer.
func (s *Server) ReadChunk(ctx context.Context, c *clusterpb.JobChunk) (*clusterpb.ChunkData, error) {
	d, err := s.open(ctx, c.GetJob())
	if err != nil {
		return nil, err
	}
	data, err := s.fetch(ctx, d.Job.Folder, c.GetName())
	return &clusterpb.ChunkData{Data: data}, err
}

// WriteChunk implements clusterpb.JobsServer.
func (s *Server) WriteChunk(ctx context.Context, c *clusterpb.JobChunk) (*clusterpb.JobReply, error) {
	d, err := s.driverOf(c.GetJob().GetRun())
	if err != nil {
		return nil, err
	}
	return &clusterpb.JobReply{},
		s.replicate(ctx, &clusterpb.ChunkCopy{Folder: d.Job.Folder, Name: c.GetName(), Data: c.GetData()})
}

// CommitJournal implements clusterpb.JobsServer.
func (s *Server) CommitJournal(ctx context.Context, r *clusterpb.CommitJournalRequest) (*clusterpb.JobReply, error) {
	d, err := s.driverOf(r.GetRun())
	if err != nil {
		return nil, err
	}
	ctx = history.WithOrigin(ctx, nil) // no person has asked for it, so it is not in the audit trail
	return &clusterpb.JobReply{},
		s.propose(ctx, &fsm.CommitJournal{RunID: d.RunID, Part: convert.FromProtoJournalPart(r.GetPart())}, nil)
}

// RemoveJob implements clusterpb.JobsServer.
func (s *Server) RemoveJob(ctx context.Context, ref *clusterpb.JobRef) (*clusterpb.JobReply, error) {
	ref = &clusterpb.JobRef{Id: ref.GetId()}
	if err := s.barrier(ctx); err != nil {
		return nil, err
	}
	r, err := s.findOwn(ctx, ref.GetId())
	if err != nil {
		return nil, err
	}
	if r.Driver.Ended == 0 {
		return nil, status.Errorf(codes.FailedPrecondition,
			"job %[1]s is still active: wait for it, or run clusterctl driver kill %[1]s", ref.GetId())
	}
	if err := s.propose(ctx, &fsm.RecordAction{Action: "run remove", Subject: ref.GetId()}, nil); err != nil {
		return nil, err
	}
	var missed []string
	for _, id := range s.deps.OtherMasters() {
		if _, err := ask(ctx, s, id, clusterpb.JobsClient.RemoveCopies, ref); err != nil {
			missed = append(missed, id)
		}
	}
	reply, err := s.RemoveCopies(ctx, ref)
	if err == nil && len(missed) > 0 {
		err = status.Errorf(codes.FailedPrecondition, "job not removed from master %s: run this command again "+
			"when that master is reachable", strings.Join(missed, ", "))
	}
	return reply, err
}

// open returns the driver of a job that the caller may read, who may also be that driver.
func (s *Server) open(ctx context.Context, ref *clusterpb.JobRef) (*fsm.Driver, error) {
	if ref.GetRun() != nil {
		return s.driverOf(ref.GetRun())
	}
	r, err := s.findOwn(ctx, ref.GetId())
	if shared, ok := s.findShared(ctx, ref.GetId(), err); ok {
		r, err = shared, nil
	}
	if err == nil { // spark.modify.acls does not let them read
		if denied := access.CheckRead(ctx, access.ReadersOfDriver(r.Driver)); denied != nil {
			return nil, status.Error(codes.PermissionDenied, denied.Error())
		}
	}
	if err == nil && r.Removed {
		err = status.Errorf(codes.NotFound, "job %s was removed", r.Driver.ID)
	}
	return r.Driver, err
}

// findOwn returns a job if the caller owns it or operates the cluster.
func (s *Server) findOwn(ctx context.Context, id string) (record, error) {
	if err := access.CheckSubmit(ctx); err != nil {
		return record{}, err
	}
	if err := s.learnOf(ctx, id); err != nil {
		return record{}, err
	}
	r, ok := s.find(id)
	if !ok || storedfiles.JobExpired(r.Driver, time.Now()) {
		return record{}, status.Errorf(codes.NotFound, "detached job %.100s not found; jobs are retained for a week "+
			"after they complete (see clusterctl driver list)", id)
	}
	if access.CheckEndDriver(ctx, r.Driver) != nil {
		return record{}, status.Errorf(codes.PermissionDenied, "job %s belongs to another user", r.Driver.ID)
	}
	return r, nil
}

// findShared returns a job that findOwn has denied to the caller, if it is shared with them.
func (s *Server) findShared(ctx context.Context, id string, denied error) (record, bool) {
	if status.Code(denied) != codes.PermissionDenied {
		return record{}, false
	}
	r, ok := s.find(id)
	isRetained := ok && !storedfiles.JobExpired(r.Driver, time.Now())
	return r, isRetained && access.IsReader(ctx, access.ReadersOfDriver(r.Driver))
}

func (s *Server) driverOf(run *clusterpb.RunCredential) (*fsm.Driver, error) {
	return s.deps.Secrets.DriverOfRun(s.deps.State(), run.GetRunId(), run.GetSecret())
}

// find returns the newest job with an id.
func (s *Server) find(id string) (found record, ok bool) {
	state := s.deps.State()
	if d, live := state.Driver(id); live {
		return record{Driver: d}, d.Workload() == fsm.WorkloadDetachedJob
	}
	s.mu.Lock()
	defer s.mu.Unlock()
	if d, ended := state.CompletedDriver(id); ended && d.Workload() == fsm.WorkloadDetachedJob {
		return record{Driver: d, Removed: s.ended[d.Job.Folder].Removed}, true
	}
	for _, r := range s.ended {
		if r.Driver.ID == id && (!ok || r.Driver.Ended > found.Driver.Ended) {
			found, ok = r, true
		}
	}
	return found, ok
}

func (s *Server) barrier(ctx context.Context) error {
	if err := s.deps.ReadBarrier(ctx); err != nil {
		return status.Error(codes.Unavailable, err.Error())
	}
	return nil
}

func (s *Server) propose(ctx context.Context, c fsm.Command, result any) error {
	switch err := s.deps.Propose(ctx, c, result); {
	case fsm.IsRefusal(err):
		return status.Error(codes.FailedPrecondition, err.Error())
	case err != nil:
		return status.Error(codes.Unavailable, err.Error())
	}
	return nil
}

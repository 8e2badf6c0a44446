package master

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"slices"
	"sync/atomic"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/backup/snapfile"
	"github.com/firesteel/firesteel/rpc"
	pb "github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/protobuf/proto"
)

const (
	changesNothing = "it changes nothing"
	ownProtocol    = "it belongs to a session, which reconciles the two sides when it begins"
	ofMasters      = "only masters send it, and it sets a value that the request names"
	namesItsData   = "it stores or removes data under a name that the request has"
)

// notRetried has the methods and routes that changeEverything does not call, with the reason.
var notRetried = map[string]string{
	"Access/Identify": changesNothing, "Users/GetSparkSettings": changesNothing, "Usage/GetHistory": changesNothing,
	"Logs/ReadKeptLog": changesNothing, "Reachability/Reach": changesNothing, "Jobs/GetCopy": changesNothing,
	"Jobs/CheckFiles": changesNothing, "Jobs/CheckJobSize": changesNothing, "Jobs/ListJobRecords": changesNothing,
	"Jobs/ListFileRecords": changesNothing, "Quorum/ReadIndex": changesNothing, "Quorum/Membership": changesNothing,
	"Quorum/Progress": changesNothing, "Quorum/ElectionState": changesNothing,
	"Quorum/Digest": changesNothing, "Quorum/Version": changesNothing, "Certificates/CheckJoin": changesNothing,
	"Certificates/CheckMember": changesNothing,

	"Workers/Session": ownProtocol, "Applications/Drive": ownProtocol, "Applications/Tunnel": ownProtocol,
	"Peers/Relay": ownProtocol, "Peers/PeerGone": ownProtocol,

	"Quorum/Promise": ofMasters, "Quorum/Position": ofMasters, "Quorum/Discard": ofMasters, "Quorum/Invite": ofMasters,

	"Logs/KeepLogs": namesItsData, "Jobs/WriteChunk": namesItsData, "Jobs/PutCopy": namesItsData,
	"Jobs/RemoveCopies": namesItsData, "Jobs/PutEventLog": namesItsData, "Jobs/PutFileRecord": namesItsData,
	"Jobs/RenewFileRecord": namesItsData, "Jobs/DiscardFile": namesItsData, "Jobs/CommitJournal": namesItsData,
	"Admin/WriteStorage": namesItsData,

	"Quorum/Propose":             "its command has a request ID; every follower in this test sends it",
	"Certificates/Join":          "the key of the joining host is the request ID",
	"Certificates/Renew":         "it signs the caller's key, and stores nothing",
	"Admin/SaveSnapshotWithKeys": "it changes only the audit trail, which must show every copy of the keys",
	"POST /login":                "it signs a session, and stores nothing",
	"POST /logout":               "a repeated logout changes nothing",
}

// leavesNoTrace lists the requests that are not in the audit trail, or change nothing in this cluster.
var leavesNoTrace = []string{"Jobs/UploadRequest", "Jobs/Upload", "Jobs/UseUpload", "PUT /v1/uploads/{name}",
	"Admin/RemoveStorage", "Quorum/FinishUpgrade", "Pools/StopPoolWorker"}

const nightlyJSON = `{"name": "nightly", "cron": "0 0 29 2 *", "driver": {"appResource": "file:/etl.py"}}`

func nightly() *pb.PutSchedulesRequest {
	return &pb.PutSchedulesRequest{Schedules: []*pb.ScheduleDefinition{{Name: "nightly", Cron: "0 0 29 2 *",
		Driver: &pb.SubmitDriverRequest{AppResource: "file:/etl.py"}}}}
}

func (r *retrier) changeEverything() {
	r.changeSchedules()
	r.changeUsers()
	r.changeQueues()
	r.changeFiles()
	r.changeDrivers()
	r.changeWorkers()
	r.changePools()
	r.changeKeys()
	r.changeMasters()
}

// once sends a request that prepares another one.
func (r *retrier) once(method string, request proto.Message) proto.Message {
	r.Helper()
	reply, err := r.invoke(r.leader().Master, "", method, request)
	if err != nil {
		r.Fatalf("%s: %v", method, err)
	}
	return reply
}

func (r *retrier) changeSchedules() {
	const hook = "http://127.0.0.1:1/"
	r.call("Schedules/SetWebhook", &pb.SetWebhookRequest{Name: "chat", Url: hook})
	r.call("Schedules/TestWebhook", &pb.TestWebhookRequest{Name: "chat"})
	r.call("Schedules/RemoveWebhook", &pb.RemoveWebhookRequest{Name: "chat"})
	r.http("PUT /v1/webhooks/{name}", "chat", `{"url": "`+hook+`"}`)
	r.http("POST /v1/webhooks/{name}/test", "chat", "")
	r.http("DELETE /v1/webhooks/{name}", "chat", "")

	r.call("Schedules/PutSchedules", nightly())
	r.call("Schedules/PauseSchedule", &pb.PauseScheduleRequest{Name: "nightly"})
	r.once("Users/AddUser", &pb.AddUserRequest{Name: "heir", Role: "submitter"})
	r.call("Schedules/TransferSchedule", &pb.TransferScheduleRequest{Name: "nightly", Owner: "heir"})
	r.call("Schedules/RemoveSchedule", &pb.RemoveScheduleRequest{Name: "heir/nightly"})
	r.http("POST /v1/schedules", "", nightlyJSON)
	r.http("POST /v1/schedules/{name}/pause", "nightly", "")
	r.http("POST /v1/schedules/{name}/resume", "nightly", "")
	file := r.once("Schedules/ExportSchedules", &pb.ExportSchedulesRequest{}).(*pb.ExportSchedulesReply).GetFile()
	r.http("DELETE /v1/schedules/{name}", "nightly", "")
	r.http("PUT /v1/schedule-file", "", string(file))
	r.call("Admin/ChangeSettings", &pb.ChangeSettingsRequest{Set: map[string]string{"spark.sql.ansi.enabled": "false"}})
	r.call("Schedules/RunSchedule", &pb.RunScheduleRequest{Name: "nightly"})
	r.http("POST /v1/schedules/{name}/run", "nightly", "{}")
	for _, verb := range []string{"run", "pause", "resume"} {
		r.http("POST /schedule/"+verb, "", "id=nightly")
	}
	if runs := r.leader().runsOf("root"); runs != 3 {
		r.Errorf("three requests have created %d runs", runs)
	}
}

func (r *retrier) changeUsers() {
	created := r.call("Access/CreateToken", &pb.CreateTokenRequest{Role: "viewer", User: "eve"})
	r.call("Access/RevokeToken", &pb.RevokeTokenRequest{Id: created.(*pb.CreateTokenReply).GetToken().GetId()})

	r.call("Users/AddUser", &pb.AddUserRequest{Name: "ana", Role: "submitter"})
	r.call("Users/UpdateUser", &pb.UpdateUserRequest{Name: "ana", AddGroups: []string{"etl"}})
	r.call("Secrets/SetSecret", &pb.SetSecretRequest{Name: "db", Group: "etl", Value: []byte("x")})
	r.call("Catalogs/PutCatalog", &pb.PutCatalogRequest{Catalog: &pb.TeamCatalog{Name: "sales", Group: "etl",
		Properties: map[string]string{"spark.sql.warehouse.dir": "/sales"}}})
	check := r.call("Catalogs/CheckCatalog", &pb.CheckCatalogRequest{Name: "sales"}).(*pb.CheckCatalogReply)
	r.once("Admin/KillDriver", &pb.KillDriverRequest{Id: check.GetDriverId()})
	r.call("Catalogs/RemoveCatalog", &pb.RemoveCatalogRequest{Name: "sales"})
	r.call("Secrets/RemoveSecret", &pb.RemoveSecretRequest{Name: "db", Group: "etl"})
	r.http("PUT /v1/secrets/{name}?group=etl", "db", "x")
	r.http("DELETE /v1/secrets/{name}?group=etl", "db", "")
	r.call("Users/RotateUser", &pb.RotateUserRequest{Name: "ana"})
	r.call("Users/LinkUser", &pb.LinkUserRequest{Name: "ana", Issuer: "https://sso.example", Subject: "1"})
	r.call("Users/UnlinkUser", &pb.UnlinkUserRequest{Name: "ana"})
	r.call("Users/RemoveUser", &pb.RemoveUserRequest{Name: "ana", Kill: true})

	r.http("POST /v1/users", "", `{"name": "bob", "role": "submitter"}`)
	r.http("PATCH /v1/users/{name}", "bob", `{"role": "viewer"}`)
	r.http("POST /v1/users/{name}/rotate", "bob", "")
	r.http("PUT /v1/users/{name}/link", "bob", `{"issuer": "https://sso.example", "subject": "2"}`)
	r.http("DELETE /v1/users/{name}/link", "bob", "")
	r.http("DELETE /v1/users/{name}", "bob", "")

	r.once("Users/AddUser", &pb.AddUserRequest{Name: "root", Role: "administrator"})
	r.call("Catalogs/UseCatalog", &pb.UseCatalogRequest{})
}

func (r *retrier) pendingDriver() string {
	reply := r.once("Admin/SubmitDriver", &pb.SubmitDriverRequest{AppResource: "file:/etl.py"})
	return reply.(*pb.SubmitDriverReply).GetDriverId()
}

func (r *retrier) changeQueues() {
	r.call("Queues/EnableQueues", &pb.EnableQueuesRequest{})
	r.call("Queues/ApplyQueues", &pb.ApplyQueuesRequest{File: []byte("queues: [{name: default}, {name: a}]")})
	r.http("POST /v1/queues/disable", "", "")
	r.http("POST /v1/queues/enable", "", "")
	r.http("PUT /v1/queue-file", "", "queues: [{name: default}, {name: b}]")
	id := r.pendingDriver()
	r.call("Queues/MoveApp", &pb.MoveAppRequest{Id: id, Queue: "b"})
	r.call("Queues/HoldApp", &pb.HoldAppRequest{Id: id})
	r.call("Queues/ResumeApp", &pb.ResumeAppRequest{Id: id})
	for i, kind := range []string{"apps", "drivers"} {
		r.http("POST /v1/"+kind+"/{id}/move", id, fmt.Sprintf(`{"priority": %d}`, i+1))
		r.http("POST /v1/"+kind+"/{id}/hold", id, "")
		r.http("POST /v1/"+kind+"/{id}/resume", id, "")
	}
	r.http("POST /app/move", "", "queue=default&id="+id)
	r.http("POST /app/hold", "", "id="+id)
	r.http("POST /app/resume", "", "id="+id)
	r.call("Queues/DisableQueues", &pb.DisableQueuesRequest{})
}

func (r *retrier) changeFiles() {
	r.http("PUT /v1/uploads/{name}", "etl.py", "pass")
	file := &pb.StoredFile{Size: 1, Sha256: fmt.Sprintf("%x", sha256.Sum256([]byte("x")))}
	r.retry("Jobs/Upload", func(m *Master, _ string) (string, error) {
		stream, err := pb.NewJobsClient(r.conns[m]).Upload(r.Context())
		if err != nil {
			return "", err
		}
		_ = stream.Send(&pb.FilePiece{File: file}) // CloseAndRecv has the errors
		_ = stream.Send(&pb.FilePiece{Data: []byte("x")})
		stored, err := stream.CloseAndRecv()
		return stored.GetName(), err
	})
	r.retry("Jobs/UseUpload", func(m *Master, key string) (string, error) {
		stored, err := r.invoke(m, key, "Jobs/UseUpload", &pb.ReadFileRequest{Name: file.Sha256, Size: 1})
		return stored.(*pb.StoredFile).GetName(), err
	})
	r.call("Jobs/UploadRequest", &pb.UploadRequestChunk{Upload: "u", Data: []byte("x")})
	id := r.call("Jobs/SubmitJob", &pb.SubmitJobRequest{Upload: "u", Chunks: 1}).(*pb.SubmitJobReply).GetId()
	r.once("Admin/KillDriver", &pb.KillDriverRequest{Id: id})
	r.call("Jobs/RemoveJob", &pb.JobRef{Id: id})
}

func (r *retrier) changeDrivers() {
	id := r.call("Admin/SubmitDriver", &pb.SubmitDriverRequest{AppResource: "file:/etl.py"}).(*pb.SubmitDriverReply)
	r.call("Admin/KillDriver", &pb.KillDriverRequest{Id: id.GetDriverId()})
	r.http("POST /v1/drivers", "", apiSubmission("etl"))
	r.http("POST /v1/drivers/{id}/kill", r.pendingDriver(), "")
	r.http("POST /driver/kill", "", "terminate=true&id="+r.pendingDriver())
	r.http("POST /v1/submissions/create", "", `{"action": "CreateSubmissionRequest", "clientSparkVersion": "4.0.0",
		"appResource": "file:/a.jar", "mainClass": "Main", "appArgs": [], "environmentVariables": {},
		"sparkProperties": {"spark.app.name": "a"}}`)
	r.http("POST /v1/submissions/kill", r.pendingDriver(), "")
	r.once("Schedules/RemoveSchedule", &pb.RemoveScheduleRequest{Name: "nightly"})
	r.http("POST /v1/submissions/killall", "", "")
	r.http("POST /v1/submissions/clear", "", "")

	app := func() string {
		_, _, id := startJob(r.T, r.leader().Master, 0)
		return id
	}
	r.call("Admin/KillApp", &pb.KillAppRequest{Id: app()})
	r.http("POST /v1/apps/{id}/kill", app(), "")
	r.http("POST /app/kill", "", "terminate=true&id="+app())
}

func (r *retrier) changeWorkers() {
	w := r.leader().connectWorker()
	var removals atomic.Int32
	go func() {
		for message := range w.inbox {
			if c := message.GetStorage(); c != nil {
				removals.Add(1)
				w.send(&pb.WorkerMessage{Message: &pb.WorkerMessage_Storage{Storage: &pb.StorageReply{Id: c.GetId()}}})
			}
		}
	}()
	if r.interrupted { // the files are outside the state, so the worker would be asked again
		r.tried["Admin/RemoveStorage"] = true
	} else {
		r.call("Admin/RemoveStorage", &pb.StorageRequest{Path: "table"})
		if n := removals.Load(); n != 1 {
			r.Errorf("the worker has removed the path %d times", n)
		}
	}
	r.call("Admin/ReloadWorker", &pb.ReloadWorkerRequest{Id: "w1", Generation: 1, RequestId: "r"})
	r.call("Admin/DrainWorkers", &pb.DrainWorkersRequest{Ids: []string{"w1"}})
	r.call("Admin/EvictWorkers", &pb.EvictWorkersRequest{Ids: []string{"w1"}})
	r.call("Admin/UndrainWorker", &pb.UndrainWorkerRequest{Id: "w1"})
	r.http("POST /v1/workers/{id}/drain", "w1", "")
	r.http("POST /v1/workers/{id}/evict", "w1", "")
	r.http("POST /v1/workers/{id}/undrain", "w1", "")
	r.http("POST /worker/drain", "", "id=w1")
	r.http("POST /worker/undrain", "", "id=w1")
	r.http("POST /workers/kill", "", "host=127.0.0.1")
	r.call("Certificates/RevokeCertificates", &pb.RevokeCertificatesRequest{Identity: "worker w1"})
	eventually(r.T, leaderOf(r.T, r.masters), "the revoked worker is DEAD", func(s *fsm.State) bool {
		w, _ := s.Worker("w1")
		return w.State == fsm.WorkerDead
	})
	r.call("Admin/ConfirmWorkerDown", &pb.ConfirmWorkerDownRequest{Id: "w1"})
}

func (r *retrier) changePools() {
	const file = "pools: [{name: burst, provider: silent, max: %d, worker: {cores: 1, memory: 1g}}]"
	r.call("Pools/ApplyPools", &pb.ApplyPoolsRequest{File: fmt.Appendf(nil, file, 2)})
	r.http("PUT /v1/pool-file", "", fmt.Sprintf(file, 1))
	started := r.call("Pools/StartPoolWorker", &pb.StartPoolWorkerRequest{Pool: "burst", KeepMs: 3600000})
	name := started.(*pb.StartPoolWorkerReply).GetWorker()
	r.call("Pools/StopPoolWorker", &pb.StopPoolWorkerRequest{Worker: name})
	r.call("Pools/ForgetPoolWorker", &pb.ForgetPoolWorkerRequest{Worker: name})
}

func (r *retrier) changeKeys() {
	r.call("Certificates/ReplaceKey", &pb.ReplaceKeyRequest{Key: pb.ReplaceKeyRequest_KEY_AUTHORITY})
	r.call("Certificates/ReplaceKey", &pb.ReplaceKeyRequest{Key: pb.ReplaceKeyRequest_KEY_AUTHORITY, Quick: true})
	r.call("Certificates/ReplaceKey", &pb.ReplaceKeyRequest{Key: pb.ReplaceKeyRequest_KEY_GOSSIP})
	r.call("Certificates/RevokeSecrets", &pb.RevokeSecretsRequest{})
}

func (r *retrier) changeMasters() {
	r.call("Quorum/FinishUpgrade", &pb.FinishUpgradeRequest{})
	r.call("Quorum/SetAutopilot", &pb.SetAutopilotRequest{Settings: &pb.AutopilotSettings{Voters: 3}})
	r.call("Quorum/TransferLeadership", &pb.TransferLeadershipRequest{})
	r.http("POST /masters/transfer-leadership", "", "")

	var file bytes.Buffer
	s := r.leader().fsm.State()
	r.leader().must(nil, snapfile.Write(&file, snapfile.Meta{ClusterID: s.ClusterID(), Index: s.Index(),
		Term: s.Term()}, s))
	r.retry("Admin/RestoreSnapshot", func(m *Master, key string) (string, error) {
		stream, err := pb.NewAdminClient(r.conns[m]).RestoreSnapshot(rpc.WithIdempotencyKey(r.Context(), key))
		if err != nil {
			return "", err
		}
		// CloseAndRecv has the errors.
		_ = stream.Send(&pb.RestoreSnapshotRequest{Message: &pb.RestoreSnapshotRequest_Options{
			Options: &pb.RestoreOptions{Confirmed: true}}})
		_ = stream.Send(&pb.RestoreSnapshotRequest{Message: &pb.RestoreSnapshotRequest_Piece{Piece: file.Bytes()}})
		reply, err := stream.CloseAndRecv()
		return asJSON(reply), err
	})
	if id := r.leader().fsm.State().StagedRestore(); id != "" {
		r.Errorf("restore %s is still staged", id)
	}

	l, removed := r.leader(), follower(r.T, r.masters)
	eventually(r.T, l.Master, "the leader has checked the masters", func(*fsm.State) bool {
		_, err := l.quorum.Server().ListMasters(r.Context(), &pb.ListMastersRequest{})
		return err == nil
	})
	r.masters = slices.DeleteFunc(r.masters, func(m *Master) bool { return m == removed })
	r.call("Quorum/RemoveMaster", &pb.RemoveMasterRequest{Id: removed.cfg.ID, Force: true})
}

package access

import (
	"context"
	"strings"

	"github.com/firesteel/firesteel/fsm"
)

// rule says who may do something. Masters may do everything: they pass on what they have checked.
type rule struct {
	least    fsm.Role // of people; RoleNone: no person
	workers  bool
	public   bool // without a credential, too
	bySecret bool // the method checks its caller, who may show the secret of a program
	reads    bool // it changes nothing
	// own: also for users whom spark.ui.view.acls excludes. The handler calls CheckSee or CheckRead.
	own bool
	// expiredWorkers: also for workers with an expired certificate, which the method checks.
	expiredWorkers bool
}

var (
	masters        = rule{}
	workers        = rule{workers: true}
	viewers        = rule{least: fsm.RoleViewer, reads: true}
	readers        = rule{least: fsm.RoleViewer, reads: true, own: true}
	submitters     = rule{least: fsm.RoleSubmitter}
	operators      = rule{least: fsm.RoleOperator}
	administrators = rule{least: fsm.RoleAdministrator}
	public         = rule{public: true}
	bySecret       = rule{public: true, bySecret: true}
)

func (r rule) reading() rule {
	r.reads = true
	return r
}

// packageName is the protobuf package of all services.
const packageName = "firesteel.cluster.v1."

// methods has all gRPC methods of masters.
var methods = map[string]rule{
	"Admin/Status":        viewers,
	"Admin/ListWorkers":   viewers,
	"Admin/ListApps":      readers,
	"Admin/ShowApp":       readers,
	"Admin/ListDrivers":   readers,
	"Admin/ShowDriver":    readers,
	"Admin/WatchDriver":   readers,
	"Admin/ReadLog":       readers,
	"Admin/ListEvents":    viewers,
	"Admin/WatchEvents":   viewers,
	"Admin/ListFailovers": viewers,
	"Admin/Explain":       viewers,
	"Admin/SubmitDriver":  submitters,
	// Submitters may end what is theirs: see CheckEnd.
	"Admin/KillApp":       submitters,
	"Admin/KillDriver":    submitters,
	"Admin/ListStorage":   submitters.reading(), // both with the Unix account of the caller's tasks
	"Admin/RemoveStorage": submitters,
	"Admin/ReadStorage":   submitters.reading(),
	"Admin/WriteStorage":  submitters,
	"Admin/DrainWorkers":  operators,
	"Admin/EvictWorkers":  operators,
	"Admin/UndrainWorker": operators,

	"Admin/ConfirmWorkerDown": operators,

	"Admin/ListDependents": submitters.reading(),
	"Admin/CheckChange":    submitters.reading(), // the handler also requires the role for the change
	"Admin/ReloadWorker":   operators,
	"Admin/ListAudit":      operators.reading(),
	"Admin/ChangeSettings": administrators,
	"Admin/ListSettings":   operators.reading(),
	"Admin/ExamineMachine": operators.reading(),
	// A snapshot has what programs were started with, passwords included.
	"Admin/SaveSnapshot":         administrators.reading(),
	"Admin/SaveSnapshotWithKeys": administrators,
	"Admin/RestoreSnapshot":      administrators,

	"Access/WhoAmI":      readers,
	"Access/Identify":    workers,
	"Access/CreateToken": administrators,
	"Access/ListTokens":  administrators.reading(),
	"Access/RevokeToken": administrators,

	"Users/ListUsers":        operators.reading(),
	"Users/GetUser":          operators.reading(),
	"Users/AddUser":          administrators,
	"Users/UpdateUser":       administrators,
	"Users/RotateUser":       administrators,
	"Users/RemoveUser":       administrators,
	"Users/LinkUser":         administrators,
	"Users/UnlinkUser":       administrators,
	"Users/GetSparkSettings": submitters,

	"Schedules/ListSchedules": readers,
	"Schedules/ShowSchedule":  readers,
	"Schedules/PutSchedules":  submitters,
	// Submitters may control what is theirs: see CheckControlSchedule.
	"Schedules/ExportSchedules":  submitters.reading(),
	"Schedules/PauseSchedule":    submitters,
	"Schedules/RunSchedule":      submitters,
	"Schedules/RemoveSchedule":   submitters,
	"Schedules/TransferSchedule": administrators, // the program gets the account and secrets of its new owner
	"Schedules/ListWebhooks":     submitters.reading(),
	// The masters send requests to webhooks.
	"Schedules/SetWebhook":    administrators,
	"Schedules/TestWebhook":   administrators,
	"Schedules/RemoveWebhook": administrators,

	// The handlers check whose secret it is.
	"Secrets/ListSecrets":  submitters.reading(),
	"Secrets/SetSecret":    submitters,
	"Secrets/RemoveSecret": submitters,

	// The handlers check the membership. A catalog's settings can name classes, which its members then run.
	"Catalogs/ListCatalogs":  submitters.reading(),
	"Catalogs/UseCatalog":    submitters,
	"Catalogs/CheckCatalog":  submitters,
	"Catalogs/PutCatalog":    administrators,
	"Catalogs/RemoveCatalog": administrators,

	"Queues/ListQueues":    viewers,
	"Queues/ShowQueue":     viewers,
	"Queues/ExportQueues":  viewers,
	"Queues/ReportUsage":   viewers,
	"Queues/EnableQueues":  operators,
	"Queues/DisableQueues": operators,
	"Queues/ApplyQueues":   operators,
	// Submitters may change what is theirs, within the queues that admit them.
	"Queues/MoveApp":   submitters,
	"Queues/HoldApp":   submitters,
	"Queues/ResumeApp": submitters,

	"Pools/ListPools":       viewers,
	"Pools/StartPoolWorker": operators,
	"Pools/StopPoolWorker":  operators,
	// Providers run on the masters, and their options may have secrets.
	"Pools/ExportPools":      administrators.reading(),
	"Pools/ApplyPools":       administrators,
	"Pools/ForgetPoolWorker": administrators,

	"Quorum/ListMasters":        {least: fsm.RoleViewer, workers: true, reads: true},
	"Quorum/GetAutopilot":       viewers,
	"Quorum/TransferLeadership": operators,
	"Quorum/PlanUpgrade":        operators.reading(),
	"Quorum/SetAutopilot":       administrators,
	"Quorum/RemoveMaster":       administrators,
	"Quorum/FinishUpgrade":      administrators,
	"Quorum/Propose":            masters,
	"Quorum/ReadIndex":          masters,
	"Quorum/Promise":            masters,
	"Quorum/Membership":         masters,
	"Quorum/Position":           masters,
	"Quorum/Progress":           masters,
	"Quorum/ElectionState":      masters,
	"Quorum/Digest":             masters,
	"Quorum/Discard":            masters,
	"Quorum/Invite":             masters,
	"Quorum/Version":            masters,

	// For submitters (see CheckSubmit), and for drivers of cluster mode with the secret of their run.
	"Applications/Drive": bySecret,
	// The application's secret is in the first message.
	"Applications/Tunnel": bySecret,

	"Jobs/CheckJobSize":  submitters,
	"Jobs/UploadRequest": submitters,
	"Jobs/SubmitJob":     submitters,
	"Jobs/RemoveJob":     submitters,
	// For those who may end the job (see CheckEnd), and for its driver with the secret of its run.
	"Jobs/ShowJob":   bySecret.reading(),
	"Jobs/ReadChunk": bySecret.reading(),
	// For its driver alone.
	"Jobs/WriteChunk":    bySecret,
	"Jobs/CommitJournal": bySecret,
	"Jobs/PutCopy":       masters,
	"Jobs/GetCopy":       masters,
	"Jobs/RemoveCopies":  masters,

	"Jobs/Upload":          submitters,
	"Jobs/UseUpload":       submitters,
	"Jobs/ReadUpload":      workers.reading(),
	"Jobs/PutEventLog":     workers,
	"Jobs/PutFileRecord":   masters,
	"Jobs/RenewFileRecord": masters,
	"Jobs/DiscardFile":     masters,
	"Jobs/ListFileRecords": masters,
	"Jobs/ListJobRecords":  masters,
	"Jobs/CheckFiles":      masters,

	"Usage/GetUsage":     viewers,
	"Usage/GetHistory":   masters,
	"Workers/Session":    workers,
	"Logs/KeepLogs":      workers,
	"Logs/ReadKeptLog":   masters,
	"Reachability/Reach": masters,
	"Peers/Relay":        masters,
	"Peers/PeerGone":     masters,

	// The token for joining is in the request.
	"Certificates/CheckJoin":          public,
	"Certificates/CheckMember":        {workers: true},
	"Certificates/Join":               public,
	"Certificates/Renew":              {workers: true, expiredWorkers: true},
	"Certificates/ListCertificates":   viewers,
	"Certificates/RevokeCertificates": administrators,
	"Certificates/RevokeSecrets":      administrators,
	"Certificates/ReplaceKey":         administrators,
}

// ruleOf returns the rule for a gRPC method, such as "/firesteel.cluster.v1.Admin/Status". An unknown
// method is for masters only.
func ruleOf(method string) rule { return methods[strings.TrimPrefix(method, "/"+packageName)] }

// OnlyReads reports whether a gRPC method changes nothing, and so needs no Guard.CatchUp.
func OnlyReads(method string) bool { return ruleOf(method).reads }

// allows reports whether a caller may do what the rule is for.
func (r rule) allows(c *Caller) bool {
	switch {
	case r.public, c.Unrestricted, c.Role == fsm.RoleMaster:
		return true
	case c.Role == fsm.RoleWorker:
		return r.workers
	case !c.Role.Person() || r.least == fsm.RoleNone || c.Role < r.least:
		return false
	}
	return r.least != fsm.RoleViewer || !c.hidden || r.own
}

// CheckSubmit returns the status with which the caller of a context is refused who may not submit
// programs; nil for others.
func CheckSubmit(ctx context.Context) error {
	c := CallerOf(ctx)
	if c == nil || submitters.allows(c) {
		return nil
	}
	return submitters.status(c)
}

// CheckCall returns the status with which the caller of a context is denied the gRPC method
// "SERVICE/NAME"; nil if they may call it.
func CheckCall(ctx context.Context, method string) error {
	c := CallerOf(ctx)
	if c == nil || methods[method].allows(c) {
		return nil
	}
	return methods[method].status(c)
}

// MayView reports whether the caller of a context may look at the cluster.
func MayView(ctx context.Context) bool {
	c := CallerOf(ctx)
	return c == nil || viewers.allows(c)
}

// MayCall reports whether the gRPC method "SERVICE/NAME" is open to a role, RoleNone being
// unauthenticated clients.
func MayCall(method string, role fsm.Role) bool { return methods[method].allows(&Caller{Role: role}) }

package overview

import (
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

type Status struct {
	Cluster          string            `json:"clusterId"`
	Leader           string            `json:"leader"` // "": none
	Term             uint64            `json:"term"`
	Index            uint64            `json:"index"`
	AnsweredBy       string            `json:"answeredBy"`
	Stale            bool              `json:"stale"` // may be behind
	StaleReason      string            `json:"staleReason"`
	Problem          string            `json:"problem"` // why there is no leader, or what was lost; "": nothing
	Healthy          bool              `json:"healthy"`
	FailureTolerance int32             `json:"failureTolerance"`
	Voters           int32             `json:"voters"`
	Masters          []Master          `json:"masters"`
	Unreachable      []unreachableJSON `json:"unreachable"` // addresses that gave no answer
	Workers          totalsJSON        `json:"workers"`
	Apps             countsJSON        `json:"apps"`
	Drivers          countsJSON        `json:"drivers"`
	Waiting          []view.Pending    `json:"waiting"`
	Unhealthy        []unhealthyJSON   `json:"unhealthyWorkers"`
	RemovalsPaused   view.Time         `json:"removalsPausedUntil"`
	Insecure         bool              `json:"insecure"` // no authentication, and reachable from other machines
	Format           int32             `json:"format"`   // of the state, in force
	WorkerVersions   []versionsJSON    `json:"workerVersions"`
	RefusedWorkers   []refusedJSON     `json:"refusedWorkers"`   // that run and are not accepted
	IsolationWarning string            `json:"isolationWarning"` // workers that cannot isolate users
	LoginWarning     string            `json:"loginWarning"`     // logins that expire soon
	SettingsProblem  string            `json:"settingsProblem"`  // masters that differ
	StoredFiles      *StoredFiles      `json:"storedFiles,omitempty"`
	Upgrade          string            `json:"upgrade,omitempty"` // an unfinished upgrade, and the next step
}

type refusedJSON struct {
	Count   int32    `json:"count"`
	Workers []string `json:"workers"` // the first few
	Reason  string   `json:"reason"`
}

type versionsJSON struct {
	Version string   `json:"version"`
	Workers []string `json:"workers"`
}

type Master struct {
	ID      string `json:"id"`
	Spark   string `json:"spark"`
	Web     string `json:"web"`
	REST    string `json:"rest"`
	RPC     string `json:"rpc"`
	Leader  bool   `json:"leader"`
	Alive   bool   `json:"alive"`
	Member  bool   `json:"member"`
	Voter   bool   `json:"voter"`
	Healthy bool   `json:"healthy"`
	Lag     uint64 `json:"lag"`
	Problem string `json:"problem"`
	Version string `json:"version"` // "": it is not seen
	Format  int32  `json:"newestFormat"`
}

type unreachableJSON struct {
	Address string `json:"address"`
	Problem string `json:"problem"`
	// OtherCluster is the cluster ID of a master that responded, but belongs to another cluster.
	OtherCluster string `json:"-"`
}

type totalsJSON struct {
	Alive          int32 `json:"alive"`
	Decommissioned int32 `json:"decommissioned"`
	Dead           int32 `json:"dead"`
	Unknown        int32 `json:"unknown"`
	Cores          int64 `json:"cores"`
	CoresUsed      int64 `json:"coresUsed"`
	MemoryMB       int64 `json:"memoryMb"`
	MemoryUsedMB   int64 `json:"memoryUsedMb"`
}

type countsJSON struct {
	Running   int32 `json:"running"`
	Waiting   int32 `json:"waiting"`
	Completed int32 `json:"completed"`
}

type unhealthyJSON struct {
	Worker      string    `json:"worker"`
	Suspected   view.Time `json:"suspectedSince"`
	Quarantined view.Time `json:"quarantinedUntil"`
	Restarting  view.Time `json:"restartingSince"`
	DiskFull    view.Time `json:"diskFullSince"`
	Broken      view.Time `json:"brokenInstallationSince"`
	Reason      string    `json:"reason"`
}

func statusOf(s *clusterpb.ClusterStatusReply) *Status {
	w := s.GetWorkers()
	out := &Status{
		Cluster: s.GetClusterId(), Leader: s.GetLeaderId(), Term: s.GetTerm(), Index: s.GetIndex(),
		AnsweredBy: s.GetAnsweredBy(),
		Stale:      s.GetStale(), StaleReason: s.GetStaleReason(), Problem: s.GetProblem(), Healthy: s.GetHealthy(),
		FailureTolerance: s.GetFailureTolerance(), Voters: s.GetVoters(),
		LoginWarning: s.GetLoginWarning(),
		Masters:      []Master{}, Unreachable: []unreachableJSON{}, Waiting: view.PendingOf(s.GetWaiting()),
		Unhealthy: []unhealthyJSON{}, RemovalsPaused: view.Time(s.GetRemovalsPausedUntilMs()),
		Workers: totalsJSON{
			Alive: w.GetAlive(), Decommissioned: w.GetDecommissioned(), Dead: w.GetDead(), Unknown: w.GetUnknown(),
			Cores: w.GetCores(), CoresUsed: w.GetCoresUsed(), MemoryMB: w.GetMemoryMb(),
			MemoryUsedMB: w.GetMemoryUsedMb(),
		},
		Apps:    countsJSON{s.GetApps().GetRunning(), s.GetApps().GetWaiting(), s.GetApps().GetCompleted()},
		Drivers: countsJSON{s.GetDrivers().GetRunning(), s.GetDrivers().GetWaiting(), s.GetDrivers().GetCompleted()},
	}
	for _, m := range s.GetMasters() {
		out.Masters = append(out.Masters, masterOf(m))
	}
	out.Insecure, out.Format, out.WorkerVersions = s.GetInsecure(), s.GetFormat(), []versionsJSON{}
	for _, v := range s.GetWorkerVersions() {
		out.WorkerVersions = append(out.WorkerVersions,
			versionsJSON{v.GetVersion(), append([]string{}, v.GetWorkerIds()...)})
	}
	out.SettingsProblem, out.StoredFiles = s.GetSettingsProblem(), storedFilesOf(s.GetStoredFiles())
	out.IsolationWarning, out.RefusedWorkers = s.GetIsolationWarning(), []refusedJSON{}
	for _, r := range s.GetRefusedWorkers() {
		out.RefusedWorkers = append(out.RefusedWorkers,
			refusedJSON{r.GetCount(), append([]string{}, r.GetWorkerIds()...),
				r.GetReason()})
	}
	for _, d := range s.GetUnhealthyWorkers() {
		out.Unhealthy = append(out.Unhealthy, unhealthyJSON{d.GetWorkerId(), view.Time(d.GetSuspectedMs()),
			view.Time(d.GetQuarantinedUntilMs()), view.Time(d.GetRestartingMs()), view.Time(d.GetDiskFullMs()),
			view.Time(d.GetBrokenInstallationMs()), d.GetReason()})
	}
	return out
}

func masterOf(m *clusterpb.MasterView) Master {
	return Master{
		ID: m.GetId(), Spark: m.GetSpark(), Web: m.GetWeb(), REST: m.GetRest(), RPC: m.GetRpc(), Leader: m.GetLeader(),
		Alive: m.GetAlive(), Member: m.GetMember(),
		Voter: m.GetVoter(), Healthy: m.GetHealthy(), Lag: m.GetLag(), Problem: m.GetProblem(), Version: m.GetVersion(),
		Format: m.GetNewestFormat(),
	}
}

type Masters struct {
	Leader  string   `json:"leader"`
	Term    uint64   `json:"term"`
	Stale   bool     `json:"stale"`
	Masters []Master `json:"masters"`
}

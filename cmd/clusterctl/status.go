package main

import (
	"context"
	"errors"
	"fmt"
	"math"
	"strconv"
	"strings"
	"sync"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func statusCommand() *cli.Command {
	return &cli.Command{
		Name: "status", Usage: "leader, masters and their lag, workers, cores, and what waits and why",
		Description: "Asks all masters of --address at once, and shows the answer of one that reaches the\n" +
			"leader. Without a leader it shows the newest state that a master has, and exits with 3.",
		Flags:  []cli.Flag{staleFlag()},
		Action: runStatus,
	}
}

// statusPatience is how long a master may take to answer: longer than it waits for a leader itself.
const statusPatience = 3 * time.Second

func runStatus(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client) error {
		best, failed := cl.overview(ctx, c.Bool("stale"))
		if best == nil {
			return noMaster(failed, false, cl.timeout)
		}
		out := statusOf(best)
		for _, f := range failed {
			out.Unreachable = append(out.Unreachable, unreachableJSON{f.addr, f.text(),
				errors.Is(f.err, errOtherCluster)})
		}
		if err := show(c, out); err != nil {
			return err
		}
		if out.Leader == "" {
			return exit(exitUnavailable, "%v", errNoLeader)
		}
		return nil
	})
}

// errOtherCluster is the failure of a master whose answer is left out.
var errOtherCluster = errors.New("another cluster")

// overview asks all masters and returns the best answer: that of one that reaches the leader, else
// the newest. Masters of another cluster than that one count as failed.
func (c *client) overview(ctx context.Context, stale bool) (best *clusterpb.ClusterStatusReply, failed []*failure) {
	ctx, cancel := context.WithTimeout(ctx, min(statusPatience, c.timeout))
	defer cancel()
	var mu sync.Mutex
	var all sync.WaitGroup
	clusters := map[string]string{} // by address
	for _, addr := range c.list() {
		all.Go(func() {
			reply, err := call(ctx, c, addr, func(
				ctx context.Context, m master,
			) (*clusterpb.ClusterStatusReply, error) {
				return m.admin.Status(ctx, &clusterpb.ClusterStatusRequest{Stale: stale})
			})
			mu.Lock()
			defer mu.Unlock()
			if err != nil {
				failed = append(failed, &failure{addr: addr, err: err})
				return
			}
			clusters[addr] = reply.GetClusterId()
			if best == nil || better(reply, best) {
				best = reply
			}
			if reply.GetLeaderId() != "" && !reply.GetStale() {
				time.AfterFunc(statusGrace, cancel) // the others are only checked for an answer
			}
		})
	}
	all.Wait()
	for _, addr := range c.list() {
		if id := clusters[addr]; id != "" && best.GetClusterId() != "" && id != best.GetClusterId() {
			failed = append(failed, &failure{addr: addr, err: fmt.Errorf("it is a master of %w, %s; name the masters "+
				"of one cluster in --address", errOtherCluster, id)})
		}
	}
	return best, failed
}

// statusGrace is how long after the first good answer the others are waited for before they are
// shown as unreachable.
const statusGrace = time.Second

func better(a, b *clusterpb.ClusterStatusReply) bool {
	rank := func(s *clusterpb.ClusterStatusReply) int {
		switch {
		case s.GetLeaderId() != "" && !s.GetStale():
			return 2
		case s.GetLeaderId() != "":
			return 1
		}
		return 0
	}
	if ra, rb := rank(a), rank(b); ra != rb {
		return ra > rb
	}
	if a.GetTerm() != b.GetTerm() {
		return a.GetTerm() > b.GetTerm()
	}
	return a.GetIndex() > b.GetIndex()
}

type statusJSON struct {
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
	Masters          []masterJSON      `json:"masters"`
	Unreachable      []unreachableJSON `json:"unreachable"` // addresses that gave no answer
	Workers          totalsJSON        `json:"workers"`
	Apps             countsJSON        `json:"apps"`
	Drivers          countsJSON        `json:"drivers"`
	Waiting          []waitingJSON     `json:"waiting"`
	Unhealthy        []unhealthyJSON   `json:"unhealthyWorkers"`
	RemovalsPaused   moment            `json:"removalsPausedUntil"`
	Insecure         bool              `json:"insecure"` // no authentication, and reachable from other machines
	Format           int32             `json:"format"`   // of the state, in force
	WorkerVersions   []versionsJSON    `json:"workerVersions"`
	RefusedWorkers   []refusedJSON     `json:"refusedWorkers"` // that run and are not accepted
	deprecatedStatusKeys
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

type masterJSON struct {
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
	answers bool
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
	Worker      string `json:"worker"`
	Suspected   moment `json:"suspectedSince"`
	Quarantined moment `json:"quarantinedUntil"`
	Reason      string `json:"reason"`
}

func statusOf(s *clusterpb.ClusterStatusReply) *statusJSON {
	w := s.GetWorkers()
	out := &statusJSON{
		Cluster: s.GetClusterId(), Leader: s.GetLeaderId(), Term: s.GetTerm(), Index: s.GetIndex(),
		AnsweredBy: s.GetAnsweredBy(),
		Stale:      s.GetStale(), StaleReason: s.GetStaleReason(), Problem: s.GetProblem(), Healthy: s.GetHealthy(),
		FailureTolerance: s.GetFailureTolerance(), Voters: s.GetVoters(),
		Masters: []masterJSON{}, Unreachable: []unreachableJSON{}, Waiting: waitingOf(s.GetWaiting()),
		Unhealthy: []unhealthyJSON{}, RemovalsPaused: moment(s.GetRemovalsPausedUntilMs()),
		Workers: totalsJSON{
			Alive: w.GetAlive(), Decommissioned: w.GetDecommissioned(), Dead: w.GetDead(), Unknown: w.GetUnknown(),
			Cores: w.GetCores(), CoresUsed: w.GetCoresUsed(), MemoryMB: w.GetMemoryMb(),
			MemoryUsedMB: w.GetMemoryUsedMb(),
		},
		Apps:    countsJSON{s.GetApps().GetRunning(), s.GetApps().GetWaiting(), s.GetApps().GetCompleted()},
		Drivers: countsJSON{s.GetDrivers().GetRunning(), s.GetDrivers().GetWaiting(), s.GetDrivers().GetCompleted()},

		deprecatedStatusKeys: deprecatedStatusKeysOf(s),
	}
	for _, m := range s.GetMasters() {
		out.Masters = append(out.Masters, masterOf(m))
	}
	out.Insecure, out.Format, out.WorkerVersions = s.GetInsecure(), s.GetFormat(), []versionsJSON{}
	for _, v := range s.GetWorkerVersions() {
		out.WorkerVersions = append(out.WorkerVersions, versionsJSON{v.GetVersion(), list(v.GetWorkerIds())})
	}
	out.RefusedWorkers = []refusedJSON{}
	for _, r := range s.GetRefusedWorkers() {
		out.RefusedWorkers = append(out.RefusedWorkers, refusedJSON{r.GetCount(), list(r.GetWorkerIds()),
			r.GetReason()})
	}
	for _, d := range s.GetUnhealthyWorkers() {
		out.Unhealthy = append(out.Unhealthy, unhealthyJSON{d.GetWorkerId(), moment(d.GetSuspectedMs()),
			moment(d.GetQuarantinedUntilMs()), d.GetReason()})
	}
	return out
}

func masterOf(m *clusterpb.MasterView) masterJSON {
	return masterJSON{
		ID: m.GetId(), Spark: m.GetSpark(), Web: m.GetWeb(), REST: m.GetRest(), RPC: m.GetRpc(), Leader: m.GetLeader(),
		Alive: m.GetAlive(), Member: m.GetMember(),
		Voter: m.GetVoter(), Healthy: m.GetHealthy(), Lag: m.GetLag(), Problem: m.GetProblem(), Version: m.GetVersion(),
		Format: m.GetNewestFormat(),
	}
}

func (s *statusJSON) table(t *table) {
	t.line("Cluster   %s, term %d, index %d", cell(s.Cluster), s.Term, s.Index)
	if s.Leader == "" {
		t.line("Leader    NONE: no command is executed now. What follows is the state of %s, which may be behind",
			s.AnsweredBy)
	} else {
		t.line("Leader    %s; %s", s.Leader, s.quorum())
	}
	if s.Insecure {
		t.line("INSECURE  whoever reaches the ports of this cluster can run programs on it: see docs/operations/security.md")
	}
	if s.Problem != "" {
		t.line("Problem   %s", cell(s.Problem))
	}
	if s.Stale && s.Leader != "" {
		t.line("Stale     this is the state of %s, which may be behind%s", s.AnsweredBy, because(s.StaleReason))
	}
	if newest := s.upgradeTo(); newest > s.Format {
		t.line("Upgrade   every master reads format %d of the state, and %d is in force: clusterctl masters "+
			"finish-upgrade ends the upgrade", newest, s.Format)
	}
	w := s.Workers
	t.line("Workers   %d alive, %d decommissioned, %d dead", w.Alive, w.Decommissioned, w.Dead+w.Unknown)
	for _, v := range s.WorkerVersions {
		t.line("          %s", v.text())
	}
	for _, r := range s.RefusedWorkers {
		t.line("          %d REFUSED, though there (%s): %s", r.Count, cell(strings.Join(r.Workers, ", ")), r.Reason)
	}
	t.line("Cores     %d of %d used", w.CoresUsed, w.Cores)
	t.line("Memory    %s of %s used", mebibytes(w.MemoryUsedMB), mebibytes(w.MemoryMB))
	t.line("Apps      %d running, %d waiting, %d completed", s.Apps.Running, s.Apps.Waiting, s.Apps.Completed)
	t.line("Drivers   %d running, %d waiting, %d completed", s.Drivers.Running, s.Drivers.Waiting, s.Drivers.Completed)
	t.line("")
	masterRows(t, s.Masters)
	if len(s.Unreachable) > 0 {
		t.line("")
		for _, u := range s.Unreachable {
			if u.answers {
				t.line("%s is left out: %s", u.Address, u.Problem)
				continue
			}
			t.line("%s does not answer: %s", u.Address, u.Problem)
		}
	}
	s.troubleTable(t)
}

// upgradeTo returns the newest format that every member of the quorum reads, 0 if one of them
// cannot be seen.
func (s *statusJSON) upgradeTo() int32 {
	newest := int32(math.MaxInt32)
	for _, m := range s.Masters {
		if m.Member {
			newest = min(newest, m.Format)
		}
	}
	if newest == math.MaxInt32 {
		return 0
	}
	return newest
}

// namedWorkers is how many workers of one release are listed by name.
const namedWorkers = 5

func (v versionsJSON) text() string {
	if len(v.Workers) > namedWorkers {
		return fmt.Sprintf("%s: %d workers", cell(v.Version), len(v.Workers))
	}
	return cell(v.Version) + ": " + strings.Join(v.Workers, ", ")
}

func (s *statusJSON) quorum() string {
	switch {
	case s.Voters == 0:
		return "it has not told yet how the masters are"
	case s.FailureTolerance == 0:
		return "NO voter may fail without loss of the quorum" + s.unhealthy()
	}
	voting := int32(0)
	for _, m := range s.Masters {
		if m.Voter {
			voting++
		}
	}
	text := fmt.Sprintf("%d of %d voters may fail", s.FailureTolerance, voting)
	if voting != s.Voters { // masters are missing, or the leader is about to change it
		text += fmt.Sprintf("; %d are meant to vote", s.Voters)
	}
	return text + s.unhealthy()
}

func (s *statusJSON) unhealthy() string {
	if s.Healthy {
		return ""
	}
	return "; not every master is healthy"
}

func because(reason string) string {
	if reason == "" {
		return ""
	}
	return " (" + reason + ")"
}

// troubleTable shows suspected and quarantined workers, and what waits for resources.
func (s *statusJSON) troubleTable(t *table) {
	if s.RemovalsPaused > 0 {
		t.line("\nMany workers failed at once: the leader removes none until %s",
			time.UnixMilli(int64(s.RemovalsPaused)).Format(time.TimeOnly))
	}
	if len(s.Unhealthy) > 0 {
		t.line("")
		var rows [][]string
		for _, d := range s.Unhealthy {
			what := "quarantined until " + time.UnixMilli(int64(d.Quarantined)).Format(time.TimeOnly)
			if d.Suspected != 0 {
				what = "suspect for " + t.age(d.Suspected)
			}
			rows = append(rows, []string{d.Worker, what, d.Reason})
		}
		t.rows([]string{"WORKER", "GETS NOTHING", "REASON"}, rows)
	}
	if len(s.Waiting) > 0 {
		t.line("")
		waitingRows(t, s.Waiting)
	}
}

func waitingRows(t *table, waiting []waitingJSON) {
	var rows [][]string
	for _, w := range waiting {
		rows = append(rows, []string{w.who(), w.AppName, w.Cause, w.Reason})
	}
	t.rows([]string{"WAITING", "NAME", "CAUSE", "REASON"}, rows)
}

func masterRows(t *table, masters []masterJSON) {
	var rows [][]string
	for _, m := range masters {
		rows = append(rows, []string{m.ID, m.role(), m.health(), strconv.FormatUint(m.Lag, 10), m.Version, m.RPC,
			m.Spark, m.Problem, m.Web, m.REST})
	}
	t.rows([]string{"MASTER", "ROLE", "HEALTH", "LAG", "VERSION", "GRPC", "SPARK", "PROBLEM", "|", "WEB", "REST"}, rows)
}

func (m masterJSON) role() string {
	switch {
	case m.Leader:
		return "leader"
	case m.Voter:
		return "voter"
	case m.Member:
		return "spare"
	}
	return "no member"
}

func (m masterJSON) health() string {
	switch {
	case m.Healthy:
		return "healthy"
	case m.Alive:
		return "alive"
	}
	return "not seen"
}

package fault

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/test/chaos/gray"
)

// Kind is a kind of fault, as --faults names it.
type Kind string

// All kinds. Masters and workers come back at the end of the fault.
const (
	KillLeader     Kind = "kill-leader"     // SIGKILL
	KillFollower   Kind = "kill-follower"   //
	KillWorker     Kind = "kill-worker"     //
	StopLeader     Kind = "stop-leader"     // SIGSTOP, then SIGCONT
	StopFollower   Kind = "stop-follower"   //
	StopWorker     Kind = "stop-worker"     //
	TermLeader     Kind = "term-leader"     // SIGTERM
	TermFollower   Kind = "term-follower"   //
	TermWorker     Kind = "term-worker"     //
	KillTwo        Kind = "kill-two"        // the leader and a follower: there is no quorum meanwhile
	KillAll        Kind = "kill-all"        // every master
	Bounce         Kind = "bounce"          // three leaders in a row, each as soon as it leads, started again at once
	KillExecutor   Kind = "kill-executor"   // of a real job
	KillDriver     Kind = "kill-driver"     // of a real job, which is replaced
	KillSubmitted  Kind = "kill-submitted"  // the process of a cluster-mode driver
	LoseWorker     Kind = "lose-worker"     // SIGSTOP until its supervised drivers are started elsewhere
	PartWorker     Kind = "part-worker"     // cut off from all masters, likewise
	CutLeader      Kind = "cut-leader"      // cut off from the other masters; clients still reach it
	CutFollower    Kind = "cut-follower"    // cut off from the other masters
	IsolateLeader  Kind = "isolate-leader"  // cut off from all hosts
	LeaderCutIn    Kind = "leader-cut-in"   // it receives nothing from the other masters, which receive from it
	LeaderCutOut   Kind = "leader-cut-out"  // the other masters receive nothing from it
	CutWorker      Kind = "cut-worker"      // cut off from all masters
	SplitFollowers Kind = "split-followers" // cut off from each other; both still reach the leader

	KillAgent          Kind = "kill-agent"        // SIGKILL of a worker's agent, which its supervisor restarts
	KillAgentAndLeader Kind = "kill-agent-leader" // the same, and of the leader at that moment
	ReloadWorker       Kind = "reload-worker"     // the signal of systemctl reload

	SilentDNSServer Kind = "silent-dns-server" // the first of two, while a master is killed and restarted
	SilentDNS       Kind = "silent-dns"        // both servers, while a master is killed and restarted
	BlockLog        Kind = "block-log"         // the reader of a master's log pipe hangs
	CloseLog        Kind = "close-log"         // the reader of a master's log pipe exits
	BlackHole       Kind = "black-hole"        // a master's full-size packets are dropped
	BlackHoleIn     Kind = "black-hole-in"     // the full-size packets to a master are dropped
	BlackHoleBoth   Kind = "black-hole-both"   // both
	CutFromWorkers  Kind = "cut-from-workers"  // a master is partitioned from the real workers
	FirewallWorkers Kind = "firewall-workers"  // the real workers cannot connect to a master
	FirewallWorker  Kind = "firewall-worker"   // one worker cannot connect to a master
	FirewallRPC     Kind = "firewall-rpc"      // no host can connect to a master's port 7078
	NoDescriptors   Kind = "no-descriptors"    // a master can open no file or socket
	WrongDate       Kind = "wrong-date"        // a master's clock is 21 days ahead
	ExpireCerts     Kind = "expire-certs"      // the masters are off until their certificates have expired
	DelayMasters    Kind = "delay-masters"     // 80 ms between the masters
	HangStorage     Kind = "hang-storage"      // the shared file system hangs on a worker
)

// properties are those of a kind of fault.
type properties struct {
	network, jobs bool       // what it needs
	device        string     // a file that it needs
	noQuorum      bool       // it leaves no majority of the masters
	worker        bool       // it can end the processes on a worker
	harm          harm       // the most that it may do to a driver
	gray          gray.Fault // injects it, if it is a gray failure
	weight        int        // how often it is drawn, relative to the others
}

var kinds = map[Kind]properties{
	KillLeader:         {weight: 4},
	KillFollower:       {harm: harmless, weight: 2},
	KillWorker:         {worker: true, harm: destroys, weight: 1},
	StopLeader:         {weight: 4},
	StopFollower:       {harm: harmless, weight: 2},
	StopWorker:         {worker: true, harm: silences, weight: 1},
	TermLeader:         {weight: 3},
	TermFollower:       {harm: harmless, weight: 1},
	TermWorker:         {worker: true, harm: destroys, weight: 1},
	KillTwo:            {noQuorum: true, weight: 1},
	KillAll:            {noQuorum: true, weight: 1},
	Bounce:             {noQuorum: true, weight: 2}, // the previous leader may still be starting
	KillExecutor:       {jobs: true, harm: harmless, weight: 2},
	KillDriver:         {jobs: true, harm: harmless, weight: 1},
	KillSubmitted:      {harm: harmless, weight: 2},
	LoseWorker:         {worker: true, harm: silences, weight: 1},
	KillAgent:          {weight: 3},
	KillAgentAndLeader: {weight: 1},
	ReloadWorker:       {weight: 2},
	CutLeader:          {network: true, weight: 4},
	CutFollower:        {network: true, harm: harmless, weight: 2},
	IsolateLeader:      {network: true, weight: 3},
	LeaderCutIn:        {network: true, weight: 2},
	LeaderCutOut:       {network: true, weight: 2},
	CutWorker:          {worker: true, network: true, harm: silences, weight: 2},
	SplitFollowers:     {network: true, harm: harmless, weight: 1},
	PartWorker:         {worker: true, network: true, harm: silences, weight: 1},

	SilentDNSServer: {gray: (*gray.Site).SilenceDNSServer, network: true, weight: 2},
	SilentDNS:       {gray: (*gray.Site).SilenceDNS, network: true, weight: 2},
	BlockLog:        {gray: (*gray.Site).BlockLog, weight: 2},
	CloseLog:        {gray: (*gray.Site).CloseLog, weight: 2},
	BlackHole:       {gray: (*gray.Site).BlackHole, network: true, weight: 2},
	BlackHoleIn:     {gray: (*gray.Site).InboundBlackHole, network: true, weight: 1},
	BlackHoleBoth:   {gray: (*gray.Site).TwoWayBlackHole, network: true, weight: 1},
	CutFromWorkers:  {gray: (*gray.Site).CutFromWorkers, network: true, harm: silences, weight: 2},
	FirewallWorkers: {gray: (*gray.Site).FirewallWorkers, network: true, harm: silences, weight: 2},
	FirewallWorker:  {gray: (*gray.Site).FirewallOneWorker, network: true, worker: true, harm: silences, weight: 1},
	FirewallRPC:     {gray: (*gray.Site).FirewallRPC, network: true, weight: 2},
	NoDescriptors:   {gray: (*gray.Site).ExhaustDescriptors, weight: 2},
	WrongDate:       {gray: (*gray.Site).WrongDate, weight: 2},
	ExpireCerts:     {gray: (*gray.Site).ExpireCertificates, noQuorum: true, weight: 2},
	DelayMasters:    {gray: (*gray.Site).DelayMasters, network: true, device: "/dev/net/tun", weight: 2},
	HangStorage:     {gray: (*gray.Site).HangStorage, network: true, device: "/dev/fuse", worker: true, weight: 2},
}

// Kinds returns all kinds of faults, sorted by name.
func Kinds() []Kind {
	var all []Kind
	for k := range kinds {
		all = append(all, k)
	}
	slices.Sort(all)
	return all
}

// ParseKinds parses names separated by commas; "" means all kinds.
func ParseKinds(list string) ([]Kind, error) {
	if list == "" {
		return Kinds(), nil
	}
	var all []Kind
	for name := range strings.SplitSeq(list, ",") {
		k := Kind(strings.TrimSpace(name))
		if _, ok := kinds[k]; !ok {
			return nil, fmt.Errorf("unknown fault %q; the faults are %v", name, Kinds())
		}
		all = append(all, k)
	}
	return all, nil
}

// Fault is one fault to inject.
type Fault struct {
	Kind Kind
	// Duration is how long it lasts.
	Duration time.Duration
	// Pause is the time until the next fault.
	Pause time.Duration
	// Pick chooses among several possible targets.
	Pick int
}

// One fault in longFaultOdds is long: it reaches Raft's longest backoff, and may outlast spark.worker.timeout.
const (
	longFaultOdds     = 15
	longestShortFault = 5 * time.Second
	longestFault      = 75 * time.Second
)

// schedule draws faults. It draws the same ones for the same seed and kinds.
type schedule struct {
	rng      *rand.Rand
	first    []Kind // each kind once, so that a short run has many
	weighted []Kind // drawn from afterwards: each kind as often as its weight
	drawn    map[Kind]int
}

func newSchedule(seed uint64, allowed []Kind) *schedule {
	s := &schedule{rng: rand.New(rand.NewPCG(seed, 1)), drawn: map[Kind]int{}}
	for _, k := range allowed {
		for range kinds[k].weight {
			s.weighted = append(s.weighted, k)
		}
	}
	s.first = slices.Clone(allowed)
	slices.Sort(s.first)
	s.rng.Shuffle(len(s.first), func(i, j int) { s.first[i], s.first[j] = s.first[j], s.first[i] })
	return s
}

func (s *schedule) next() Fault {
	f := Fault{
		Duration: between(s.rng, 300*time.Millisecond, longestShortFault),
		Pause:    between(s.rng, 0, 3*time.Second),
		Pick:     s.rng.IntN(1 << 20),
	}
	if s.rng.IntN(4) == 0 {
		f.Pause = 0 // while the cluster still recovers
	}
	if s.rng.IntN(longFaultOdds) == 0 {
		f.Duration = between(s.rng, 20*time.Second, longestFault)
	}
	if len(s.first) > 0 {
		f.Kind, s.first = s.first[0], s.first[1:]
	} else {
		f.Kind = s.weighted[s.rng.IntN(len(s.weighted))]
	}
	s.drawn[f.Kind]++
	return f
}

func between(rng *rand.Rand, low, high time.Duration) time.Duration {
	return low + time.Duration(rng.Int64N(int64(high-low)))
}

package bench

import (
	"fmt"
	"slices"
	"strings"
	"time"
)

// All returns all rows. Those that load the machine most come last.
func All() []Row {
	return slices.Concat(taskRows(), connectRows(), firstResultRows(), reloadRows(), preemptionRows(), clusterRows(),
		queueRows(), quorumRows(), diskRows(), startRows(), neighborRows(), elasticRows(), scaleRows(), poolRows(),
		scheduleRows(), []Row{groupCatalogRow()}, growthRows(), headlineRows(), tpchRows(), soakRows())
}

func clusterRows() []Row {
	return []Row{
		{
			Name: "memory-idle", Title: "resident memory of an idle master and an idle worker",
			Goal:  fmt.Sprintf("master <= %d MiB, worker <= %d MiB", idleMasterMiB, idleWorkerMiB),
			Limit: 10 * time.Minute, Run: memoryIdleRow,
		},
		{
			Name: "memory-loaded", Title: "resident memory of a master with 1,000 workers and 10,000 executors",
			Goal: fmt.Sprintf("<= %d MiB", loadedMasterMiB), Limit: 15 * time.Minute, Run: memoryLoadedRow,
		},
		{
			Name: "pages", Title: "the masters' web pages, with 1,000 workers and 1,000 applications",
			Goal:  "any page <= 100 ms; the first one with style and scripts <= 30 KB compressed",
			Limit: 10 * time.Minute, Run: pagesRow,
		},
		{
			Name: "pass", Title: "one schedule pass after one change, at 5,000 workers and 20,000 running applications",
			Goal: "<= 5 ms, and no more than twice that at 500 workers", Limit: 5 * time.Minute, Run: passRow,
		},
		{
			Name:  "pass-drivers",
			Title: "one schedule pass after one change, while drivers wait for what no worker has",
			Goal:  "<= 5 ms", Limit: 5 * time.Minute, Run: passDriversRow,
		},
		{
			Name:  "kill",
			Title: "SIGKILL of the leader's process -> the first registration accepted through a surviving master",
			Goal:  "p99 <= 30 ms", Limit: 15 * time.Minute, Run: killRow,
		},
		{
			Name:  "freeze",
			Title: "SIGSTOP of the leader -> the first registration accepted through a surviving master",
			Goal:  "p50 <= 1.1 s, p99 <= 1.8 s", Limit: 10 * time.Minute, Run: freezeRow,
		},
		{
			Name:  "drop",
			Title: "the leader's packets dropped -> the first registration accepted through a surviving master",
			Goal:  "p50 <= 1.1 s, p99 <= 1.8 s", Limit: 10 * time.Minute, Run: dropRow,
		},
		{
			Name: "handover", Title: "SIGTERM of the leader under a stream of registrations",
			Goal: "p99 <= 100 ms, no accepted request lost", Limit: 10 * time.Minute, Run: handoverRow,
		},
		{
			Name: "worker-freeze", Title: "SIGSTOP of a worker -> DEAD, and the last executor given to it",
			Goal: lossGoal, Limit: 40 * time.Minute, Run: workerFreezeRow,
		},
		{
			Name: "worker-drop", Title: "a worker's packets dropped -> DEAD, and the last executor given to it",
			Goal: lossGoal, Limit: 40 * time.Minute, Run: workerDropRow,
		},
		{
			Name: "host-loss", Title: "the host of a job's executor dies silently -> the job's delay",
			Goal: "<= 0.2x stock Spark's, with spark.firesteel.replaceAfter=3s", Limit: time.Hour, Run: hostLoss.row,
		},
		{
			Name: "host-cut", Title: "the host of a job's executor is cut off for 10 s -> the job's delay",
			Goal: "<= 1.1x stock Spark's", Limit: time.Hour, Run: hostCut.row,
		},
		{
			Name: "relaunch", Title: "SIGKILL of a supervised driver's worker -> RUNNING on another worker",
			Goal: "p99 <= 10 s", Limit: 30 * time.Minute, Run: relaunchRow,
		},
		{
			Name: "job", Title: "a small job submitted at the instant of a SIGKILL of the leader, against a calm one",
			Goal: "<= 0.5 s longer, medians", Limit: 20 * time.Minute, Run: jobRow,
		},
		{
			Name: "churn-100", Title: "applications that come and go over spark://, 100 simulated workers, warm",
			Goal: ">= 3x the original without persistence", Limit: 5 * time.Minute, Run: churn100.row,
		},
		{
			Name: "churn-1000", Title: "applications that come and go over spark://, 1,000 simulated workers, warm",
			Goal: ">= 10x the original without persistence", Limit: 10 * time.Minute, Run: churn1000.row,
		},
		{
			Name:  "churn-kept",
			Title: "applications that come and go beside 3,000 that are kept, 1,000 simulated workers",
			Goal:  ">= 10x the original without persistence", Limit: 20 * time.Minute, Run: churnHeld.row,
		},
		{
			Name: "security", Title: "a cluster of clusterd init beside a plain one: churn, and SIGKILL of the leader",
			Goal: "churn >= 0.8x; failover within the same bounds", Limit: 15 * time.Minute, Run: securityRow,
		},
		{
			Name:  "submit-rest",
			Title: "drivers submitted by REST, which wait: create -> answered with an id; through all masters",
			Goal:  ">= the original without persistence", Limit: 15 * time.Minute, Run: submitRow(submitREST),
		},
		{
			Name:  "submit-rpc",
			Title: "drivers submitted by Spark's RPC, which wait: request -> answered with an id; through all masters",
			Goal:  ">= the original without persistence", Limit: 15 * time.Minute, Run: submitRow(submitRPC),
		},
		{
			Name: "submit-run", Title: "drivers submitted, launched at simulated workers and reported FINISHED, warm",
			Goal: ">= stock Spark: without persistence for 100 workers, else with ZooKeeper", Limit: 20 * time.Minute,
			Run: submitRow(submitRun),
		},
		{
			Name:  "submit-status",
			Title: "GET status while 5,000 drivers wait that fit none of 100 simulated workers; through all masters",
			Goal:  ">= the original", Limit: 10 * time.Minute, Run: statusRow,
		},
		{
			Name: "busy", Title: "busy, not dead: more spinning processes than cores",
			Goal: "no worker declared dead, no leader change", Limit: 30 * time.Minute, Run: busyRow,
		},
	}
}

// Select returns the rows with the given names, or whose names begin with them ("churn"), in their
// order; "" means all.
func Select(rows []Row, names string) ([]Row, error) {
	if names == "" {
		return rows, nil
	}
	chosen := map[string]bool{}
	for name := range strings.SplitSeq(names, ",") {
		found := false
		for _, r := range rows {
			if r.Name == name || strings.HasPrefix(r.Name, name+"-") {
				chosen[r.Name], found = true, true
			}
		}
		if !found {
			return nil, fmt.Errorf("%w: unknown row %q; the rows are %s", ErrOptions, name,
				strings.Join(Names(rows), ", "))
		}
	}
	return slices.DeleteFunc(slices.Clone(rows), func(r Row) bool { return !chosen[r.Name] }), nil
}

// Names returns the names of rows.
func Names(rows []Row) []string {
	var all []string
	for _, r := range rows {
		all = append(all, r.Name)
	}
	return all
}

package bench

import (
	"context"
	_ "embed"
	"encoding/json"
	"errors"
	"fmt"
	"time"

	"github.com/firesteel/firesteel/test/harness/reference"
	"github.com/firesteel/firesteel/test/harness/spark"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
	"golang.org/x/sync/errgroup"
)

const (
	// turnDelayGoal is what the other members may add to the median of a statement.
	turnDelayGoal = time.Second
	teamSize      = 5
	// sessionTime lets all scripts open their sessions before the measurement begins.
	sessionTime   = 10 * time.Second
	statementTime = 30 * time.Second
)

//go:embed group_catalog.py
var groupCatalogScript string

func groupCatalogRow() Row {
	return Row{Name: "group-catalog", Title: "catalog statements of five members; requires scripts/setup --long",
		Goal: fmt.Sprintf("<= %v more than one member alone, at the median", turnDelayGoal), Limit: time.Hour,
		Run: func(ctx context.Context, b *Bench) (lines []Line, err error) {
			failures := scope.Run(ctx, func(line string) { b.Say("    %s", line) }, func(t scope.T) {
				lines = measureTurns(t, b.startTeam(t))
			})
			return lines, errors.Join(failures...)
		}}
}

// startTeam returns the members of a group with a default catalog in its directory.
func (b *Bench) startTeam(t scope.T) []*reference.User {
	client, err := spark.FindConnectClient()
	scope.Must(t, err)
	site := reference.Start(t, reference.Config{Releases: []spark.Release{client.Server}, Clusterd: b.Binary,
		Keep: b.Keep, Cores: 2 * teamSize})
	site.AwaitClassData()
	provideGroupCatalog(site)
	members := []*reference.User{site.Ana, site.Bob}
	for number := len(members) + 1; number <= teamSize; number++ {
		members = append(members, site.AddUser(number, fmt.Sprint("member", number)))
	}
	for _, member := range members {
		member.Write("statements.py", groupCatalogScript)
	}
	return members
}

// provideGroupCatalog installs Delta Lake as setup does, and creates the default catalog in the group's directory.
func provideGroupCatalog(site *reference.Deployment) {
	site.Host("w1").ProvideDelta()
	site.Host("w2").ProvideDelta()
	site.Admin.Output("clusterctl catalog create " + reference.Group + " --default")
}

func measureTurns(t scope.T, members []*reference.User) (lines []Line) {
	for i := range members { // starts the servers one by one
		timeStatements(t, members[i:i+1], 0, 0)
	}
	timeStatements(t, members, 0, statementTime) // lets their JVMs compile
	for _, pause := range []time.Duration{5 * time.Second, time.Second, 0} {
		alone := timeStatements(t, members[:1], pause, statementTime)
		together := timeStatements(t, members, pause, statementTime)
		subject := fmt.Sprintf("pauses of %v, ", pause)
		lines = append(lines, alone.Line(subject+"one member", Bounds{}),
			together.Line(subject+"five members", Bounds{P50: alone.Median() + turnDelayGoal}))
	}
	return lines
}

// timeStatements runs the script for some members at once. pause is the mean time between a member's statements.
func timeStatements(t scope.T, members []*reference.User, pause, duration time.Duration) (all Samples) {
	start := time.Now().Add(min(sessionTime, duration))
	script := fmt.Sprintf(`eval "$(clusterctl env --connect)"; python3 statements.py %d %d %f`, start.Unix(),
		start.Add(duration).Unix(), pause.Seconds())
	seconds := make([][]float64, len(members))
	var scripts errgroup.Group
	for i, member := range members {
		scripts.Go(func() error {
			out, err := member.Try(t.Context(), script)
			if err != nil {
				return err
			}
			return json.Unmarshal([]byte(out), &seconds[i])
		})
	}
	scope.Must(t, scripts.Wait())
	for _, ofMember := range seconds {
		for _, s := range ofMember {
			all = append(all, time.Duration(s*float64(time.Second)))
		}
	}
	return all
}

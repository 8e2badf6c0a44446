package main

import (
	"cmp"
	"context"
	"os"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/sparkconf"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/storage"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

// anonymousUser owns the sessions of Spark Connect clients that send no name, on a cluster without authentication.
const anonymousUser = "anonymous"

// connectUser returns the name that Spark Connect clients send from this environment, or "".
func connectUser() string { return cmp.Or(os.Getenv("SPARK_USER"), os.Getenv("USER")) }

// addConnectUser sets USER if Spark Connect clients would be anonymous, as in a container. Notebooks then use the
// same directory as the user's jobs and storage:~.
func addConnectUser(ctx context.Context, c *cli.Context, cl *client.Client, variables sparkconf.Variables,
	settings *clusterpb.SparkSettings) {
	isAnonymous := settings.GetUser() == "" && connectUser() == ""
	name := userName()
	if settings.GetConnectUrl() == "" || !isAnonymous || name == "" {
		return
	}
	variables["USER"] = name
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	dir := storage.UserDir(anonymousUser)
	reply, _ := clusterpb.NewAdminClient(cl.Once()).ReadStorage(ctx, // it fails without a worker
		&clusterpb.StorageRead{Request: &clusterpb.StorageRequest{Path: dir}, List: true})
	if len(reply.GetEntries()) > 0 {
		warn(c, "note: USER is not set, so Spark Connect sessions use your login name, %s; to use the tables and "+
			"files that earlier sessions have saved in %s, set SPARK_USER=%s", name, dir, anonymousUser)
	}
}

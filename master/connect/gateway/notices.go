package gateway

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/grpc/codes"
)

// edits are the gateway's changes to the response of a server.
type edits struct {
	// revise replaces the only message; it may be nil.
	revise  func([]byte) []byte
	notices []servers.Notice
}

// warnings returns the notices that each session gets once.
func (e edits) warnings() (texts []string) {
	for _, notice := range e.notices {
		if !notice.Quiet {
			texts = append(texts, notice.Text)
		}
	}
	return texts
}

// prepare makes a ready server usable for a request, and returns the changes to its response.
func (g *Gateway) prepare(ctx context.Context, r request, server servers.Server) (e edits, err error) {
	if g.deps.Prepare != nil {
		if e.notices, err = g.deps.Prepare(ctx, server); err != nil && !methods[r.method].continues {
			current, _ := g.deps.Servers.Find(server.Key)
			switch hasEnded := current.ID != server.ID; {
			case hasEnded && r.observed:
				return e, sessionLost(g.deps.Servers.Ended(ctx, server))
			case hasEnded:
				return e, err // it was stopping, and the client's next attempt gets another one
			}
			return e, startFailure(err)
		}
	}
	if err := g.open(ctx, r, server, e.warnings()); err != nil {
		return e, err
	}
	if err := g.checkSettings(r, server); err != nil {
		return e, err
	}
	if !r.warns {
		return e, nil
	}
	warnings := append(droppedWarnings(r.url.settings), e.warnings()...)
	if len(r.settings)+len(warnings) == 0 {
		return e, nil
	}
	e.revise = func(message []byte) []byte {
		return editWarnings(message, func(ofSpark []string) []string {
			return append(reviseWarnings(ofSpark, r, g.settingsOf(server), server),
				g.sessions.untold(sessionKey{server.RequestedKey(), r.session}, warnings)...)
		})
	}
	return e, nil
}

// explanation is an error of a working server, in the words of a notice.
type explanation struct{ error }

func (e explanation) Unwrap() error { return e.error }

// commonNotices explain errors of any server: missing plugins, and calls that need other settings than a server has by
// default.
var commonNotices = []servers.Notice{
	{Explains: "No handler found for extension",
		Text: "The server has no plugin for this call. For Delta Lake's DeltaTable, use SQL such as UPDATE, " +
			"MERGE INTO and VACUUM, or Spark 4.1 or 4.3 with a Delta Lake catalog. After an upgrade, an " +
			"administrator must run clusterd setup again, or add the library set delta again."},
	{Explains: "No executor resource configs were specified",
		Text: "With dynamic allocation, which is on by default, a resource profile needs ExecutorResourceRequests " +
			"for its tasks' resources. Add them, or start the server with spark.dynamicAllocation.enabled=false."},
	{Explains: "Barrier execution mode does not support dynamic resource allocation",
		Text: "A barrier stage needs a server of a fixed size. Call spark.stop(), and open a session with " +
			"spark.dynamicAllocation.enabled=false and a spark.cores.max that has a core for each task of the " +
			"stage, in the conf of firesteel.session(), in the builder or with --conf."},
	{Explains: "Checkpoint directory has not been set",
		Text: "This server has no storage directory for checkpoints. Open a session with spark.checkpoint.dir, " +
			"such as a directory in an object store."},
	{Explains: "has to be >= the number of cpus per task",
		Text: "The executors are too small for this resource profile. By default they have the cores of one task; " +
			"start the server with a larger spark.executor.cores."},
}

// explain returns the error that replaces the status in a server's headers or trailers, or nil to keep it.
func (e edits) explain(status http.Header) error {
	text, _ := url.PathUnescape(status.Get("Grpc-Message"))
	if text == "" {
		return nil
	}
	for _, notice := range slices.Concat(e.notices, commonNotices) {
		excepted := notice.Except != "" && strings.Contains(text, notice.Except)
		if notice.Explains != "" && strings.Contains(text, notice.Explains) && !excepted {
			return explanation{failure(codes.FailedPrecondition, "%s (%.500s)", notice.Text, text)}
		}
	}
	return nil
}

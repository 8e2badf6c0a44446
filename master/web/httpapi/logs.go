package httpapi

import (
	"context"
	"unicode/utf8"

	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addLogs() {
	register(a, route{pattern: "GET /v1/drivers/{id}/logs", id: "getDriverLog", rpc: "Admin/ReadLog",
		summary: "Read the log of a driver, or of one of its runs"}, a.driverLog)
	register(a, route{pattern: "GET /v1/apps/{id}/executors/{executor}/logs", id: "getExecutorLog",
		rpc: "Admin/ReadLog", summary: "Read the log of an executor"}, a.executorLog)
}

// LogRange selects a part of a log.
type LogRange struct {
	ByID
	Stream string `query:"stream" enum:"stderr,stdout" default:"stderr"`
	Offset int64  `query:"offset" minimum:"-1" default:"-1" doc:"The first byte; -1 reads the end of the log."`
	Length int32  `query:"length" minimum:"4" maximum:"1048576" default:"102400" doc:"At most this many bytes."`
}

type executorLogInput struct {
	LogRange
	Executor int32 `path:"executor" minimum:"0"`
}

type logChunk struct {
	Text           string    `json:"text" doc:"Bytes that are not UTF-8 are replaced."`
	Start          int64     `json:"start" doc:"The offset of the text."`
	End            int64     `json:"end" doc:"The offset for the next request."`
	Total          int64     `json:"total" doc:"The size of the log."`
	Ended          bool      `json:"ended" doc:"The process has exited, so the log does not grow."`
	Source         string    `json:"source" doc:"The driver run, or APP/EXECUTOR."`
	Worker         string    `json:"worker"`
	Retained       view.Time `json:"retained" doc:"If the text is a master's copy: when it was last updated."`
	RetainedReason string    `json:"retainedReason" doc:"Why the log was not read from the worker."`
}

func (a *api) driverLog(ctx context.Context, in *LogRange) (*logChunk, error) {
	return a.readLog(ctx, in, &clusterpb.ReadLogRequest{DriverId: in.ID})
}

func (a *api) executorLog(ctx context.Context, in *executorLogInput) (*logChunk, error) {
	return a.readLog(ctx, &in.LogRange, &clusterpb.ReadLogRequest{AppId: in.ID, ExecutorId: in.Executor})
}

func (a *api) readLog(ctx context.Context, in *LogRange, request *clusterpb.ReadLogRequest) (*logChunk, error) {
	request.LogType, request.Offset, request.Length = in.Stream, in.Offset, in.Length
	reply, err := a.Admin.ReadLog(ctx, request)
	if err != nil {
		return nil, err
	}
	return chunkOf(reply), nil
}

// chunkOf leaves a character that the end of the range splits to the next chunk.
func chunkOf(reply *clusterpb.ReadLogReply) *logChunk {
	text, end := reply.GetText(), reply.GetEnd()
	if end < reply.GetTotal() || !reply.GetEnded() {
		for n := 1; n < utf8.UTFMax && n <= len(text); n++ {
			if tail := text[len(text)-n:]; utf8.RuneStart(tail[0]) && !utf8.FullRune(tail) {
				text, end = text[:len(text)-n], end-int64(n)
				break
			}
		}
	}
	return &logChunk{
		Text: string(text), Start: reply.GetStart(), End: end, Total: reply.GetTotal(), Ended: reply.GetEnded(),
		Source: reply.GetSubject(), Worker: reply.GetWorkerId(), Retained: view.Time(reply.GetKeptMs()),
		RetainedReason: reply.GetKeptReason(),
	}
}

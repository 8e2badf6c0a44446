package worker

import (
	"context"
	"path"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/logupload"
	"github.com/firesteel/firesteel/worker/workdir"
)

// flushTimeout bounds how long Close waits for masters to take the last of the logs.
const flushTimeout = 2 * time.Second

// openUploader makes what copies the ends of logs to masters.
func (w *Worker) openUploader() {
	w.uploader = logupload.New(logupload.Config{
		Log: w.log, WorkerID: w.id, Logs: w.ui.Logs(), Sources: w.logSources, Send: w.sendLogs,
		Masters: func() []*clusterpb.MasterAddress {
			return logupload.Order(w.masters.All(), w.id, w.cfg.Spark.Host)
		},
	})
}

// sendLogs has the master at addr keep pieces of logs.
func (w *Worker) sendLogs(
	ctx context.Context, addr string, r *clusterpb.KeepLogsRequest,
) (*clusterpb.KeepLogsReply, error) {
	c, err := w.pool.Conn(addr)
	if err != nil {
		return nil, err
	}
	return clusterpb.NewLogsClient(c).KeepLogs(ctx, r)
}

func (w *Worker) flushLogs() {
	ctx, cancel := context.WithTimeout(w.ctx, flushTimeout)
	defer cancel()
	w.uploader.Flush(ctx)
}

// logSources returns the executors and drivers that are running or are still remembered.
func (w *Worker) logSources() (all []logupload.Source) {
	for _, e := range append(w.executors.Running(), w.executors.Finished()...) {
		if workdir.ValidName(e.Spec.AppID) {
			all = append(all, logupload.Source{
				Name: &clusterpb.LogName{AppId: e.Spec.AppID, ExecutorId: int32(e.Spec.ExecID)},
				Dir:  path.Join(e.Spec.AppID, strconv.Itoa(e.Spec.ExecID)), Ended: e.Report.Final(),
			})
		}
	}
	for _, d := range append(w.drivers.Running(), w.drivers.Finished()...) {
		if workdir.ValidName(d.Spec.RunID) {
			all = append(all, logupload.Source{Name: &clusterpb.LogName{RunId: d.Spec.RunID}, Dir: d.Spec.RunID,
				Ended: d.Report.Final()})
		}
	}
	return all
}

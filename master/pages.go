package master

import (
	"context"
	"crypto/rand"
	"net/http"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/master/logs"
	"github.com/firesteel/firesteel/master/web"
	"github.com/firesteel/firesteel/master/web/httpapi"
	"github.com/firesteel/firesteel/master/web/proxy"
	"github.com/firesteel/firesteel/master/web/ui"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

// webHandler serves the web UI port: the master's own pages, and through it those of applications
// and workers.
func (m *Master) webHandler() http.Handler {
	m.proxy = proxy.New(proxy.Deps{Log: m.log, State: m.fsm.State, TicketKey: m.ticketKey, Secrets: m.secrets(),
		WorkerSession: m.workerSession(), WorkerTLS: m.cfg.Spark.UI.TLS.Client, History: m.sparkUIs,
		Pass: m.pass()})
	forms := m.admin.Forms()
	forms.Queues = m.queuesServer().Forms()
	forms.Schedules = m.schedulesServer().Forms()
	forms.WithKey = m.replies.ForHTTP
	other := web.Handler(webMaster{m}, forms)
	other.Handle("/proxy/", m.proxy)
	other.Handle("/t/", m.proxy)
	other.Handle("/v1/", httpapi.New(httpapi.Deps{Admin: m.admin, Users: m.users, Queues: m.queuesServer(),
		FindWorker: m.admin.FindWorker, PutUpload: m.jobs.PutUpload, Views: m.admin.Cluster().Views, Actions: forms,
		Pools: m.poolsServer(), Schedules: m.schedulesServer(), Secrets: m.secretsServer(), Status: other}))
	m.addLogin(other)
	var pages *ui.Server
	logs.New(logs.Deps{MasterID: m.cfg.ID, Own: m.cfg.OwnLog, State: m.fsm.State, Read: m.admin.ReadLogHere,
		Check: m.admin.CheckLog,
		Write: func(w http.ResponseWriter, r *http.Request, status int, nav string, f layout.Frame) {
			pages.Write(w, r, status, nav, f)
		}}).Add(other)
	pages = ui.New(ui.Config{MasterID: m.cfg.ID, Master: webMaster{m}, Settings: m.cfg.Spark, Actions: forms,
		Other: other,
		Logs:  m.logEnd, DriverOutput: m.driverOutput, Jobs: m.jobs, Users: m.users.List, ConnectURL: m.ConnectURL,
		LoginCommand: func() string { return m.users.LoginCommand("") }})
	return pages
}

// logEnd returns the last bytes of stderr of an executor or of a run of a driver.
func (m *Master) logEnd(ctx context.Context, appID string, executor int, run string, length int) (ui.LogEnd, error) {
	return m.readLogEnd(ctx, &clusterpb.ReadLogRequest{AppId: appID, ExecutorId: int32(executor), DriverId: run,
		LogType: "stderr", Offset: -1, Length: int32(length)})
}

// driverOutput returns the last bytes of stdout of a run of a driver.
func (m *Master) driverOutput(ctx context.Context, run string, length int) (ui.LogEnd, error) {
	return m.readLogEnd(ctx, &clusterpb.ReadLogRequest{DriverId: run, LogType: "stdout", Offset: -1,
		Length: int32(length)})
}

func (m *Master) readLogEnd(ctx context.Context, r *clusterpb.ReadLogRequest) (ui.LogEnd, error) {
	reply, err := m.admin.ReadLogHere(ctx, r)
	if err != nil {
		return ui.LogEnd{}, err
	}
	return ui.LogEnd{Text: reply.GetText(), Kept: reply.GetKeptMs()}, nil
}

// ticketKey returns the key that all masters share, and makes it if there is none.
func (m *Master) ticketKey(ctx context.Context) ([]byte, error) {
	if key := m.fsm.State().TicketKey(); key != nil {
		return key, nil
	}
	var set fsm.TicketKeySet
	err := m.quorum.Propose(ctx, newTicketKey(), &set)
	return set.Key, err
}

func newTicketKey() *fsm.SetTicketKey {
	key := make([]byte, 32)
	_, _ = rand.Read(key) // never fails
	return &fsm.SetTicketKey{Key: key}
}

// setTicketKey makes the key at the beginning of the first term: the secrets of native programs follow
// from it.
func (m *Master) setTicketKey(ctx context.Context) error {
	if m.fsm.State().TicketKey() != nil {
		return nil
	}
	return m.quorum.ProposeLocal(ctx, newTicketKey(), nil)
}

// Package logs has the log pages of a master: /logPage/ and /log/ of package internal/web/logpage for all
// executors and drivers of the cluster. The text comes from their workers, by the same way as for
// clusterctl logs.
package logs

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strconv"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/internal/web/layout"
	"github.com/firesteel/firesteel/internal/web/logpage"
	"github.com/firesteel/firesteel/lib/ownlog"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/status"
)

// Deps is what the pages need of their master.
type Deps struct {
	MasterID string
	Own      *ownlog.Log // this master's log
	State    func() *fsm.State
	Read     func(context.Context, *clusterpb.ReadLogRequest) (*clusterpb.ReadLogReply, error)
	// Check returns the gRPC status with which the caller is denied a log; nil: Read alone decides.
	Check func(context.Context, *clusterpb.ReadLogRequest) error
	// Write answers with a page in the frame of the master's pages. nav is the path of the link that
	// is current.
	Write func(w http.ResponseWriter, r *http.Request, status int, nav string, f layout.Frame)
}

// New returns the log pages of a master.
func New(d Deps) *logpage.Pages {
	return &logpage.Pages{
		Own: d.Own, OwnTitle: "master " + d.MasterID,
		Read:      d.read,
		Authorize: d.authorize,
		Describe:  func(r logpage.Request) logpage.Subject { return describe(d.State(), r) },
		Write: func(w http.ResponseWriter, r *http.Request, status int, f layout.Frame) {
			nav := "masters/"
			if q := r.URL.Query(); q.Has("driverId") {
				nav = "drivers/"
			} else if q.Has("appId") {
				nav = "apps/"
			}
			d.Write(w, r, status, nav, f)
		},
	}
}

func logRequest(r logpage.Request) (*clusterpb.ReadLogRequest, error) {
	ask := &clusterpb.ReadLogRequest{DriverId: r.DriverID, AppId: r.AppID, LogType: r.Type, Offset: r.Offset,
		Length: int32(min(r.Length, 1<<30)), ExactRun: true} // as on the pages of workers, driverId names a run
	if r.DriverID == "" {
		id, err := strconv.ParseInt(r.ExecutorID, 10, 32)
		if err != nil {
			return ask, fmt.Errorf("invalid executor ID %q: expected a number", r.ExecutorID)
		}
		ask.ExecutorId = int32(id)
	}
	return ask, nil
}

func (d Deps) authorize(ctx context.Context, r logpage.Request) error {
	if d.Check == nil {
		return nil
	}
	ask, _ := logRequest(r) // read reports an invalid executor
	if err := d.Check(ctx, ask); err != nil {
		return errors.New(status.Convert(err).Message())
	}
	return nil
}

func (d Deps) read(ctx context.Context, r logpage.Request) (logpage.Piece, error) {
	out := logpage.Piece{File: cmp.Or(r.DriverID, r.AppID+"/"+r.ExecutorID) + "/" + r.Type}
	ask, err := logRequest(r)
	if err != nil {
		return out, err
	}
	reply, err := d.Read(ctx, ask)
	if err != nil {
		return out, errors.New(status.Convert(err).Message())
	}
	out.Start, out.End, out.Total, out.Text = reply.GetStart(), reply.GetEnd(), reply.GetTotal(), reply.GetText()
	out.Ended = reply.GetEnded()
	if at := reply.GetKeptMs(); at != 0 {
		out.First = reply.GetKeptStart()
		out.Kept = fmt.Sprintf("This is the log tail that the masters retained, since %s. Output after %s UTC is "+
			"missing.", reply.GetKeptReason(), time.UnixMilli(at).UTC().Format(time.DateTime))
	}
	return out, nil
}

// describe says whose log is asked for. What the state no longer has is left out.
func describe(s *fsm.State, r logpage.Request) logpage.Subject {
	if r.DriverID != "" {
		return describeDriver(s, r.DriverID)
	}
	out := logpage.Subject{Title: "Executor " + r.ExecutorID, Of: r.AppID, OfURL: link("app/", "appId", r.AppID)}
	app, executors := findApp(s, r.AppID)
	if app == nil {
		out.OfURL = ""
		return out
	}
	out.Of = cmp.Or(app.Name, app.ID)
	for _, e := range executors {
		if strconv.Itoa(e.ID) == r.ExecutorID {
			out.State, out.Message = e.State.String(), e.Message
			out.On, out.OnURL = e.WorkerHost, workerLink(s, e.WorkerID)
		}
	}
	return out
}

func describeDriver(s *fsm.State, id string) logpage.Subject {
	out := logpage.Subject{Title: "Driver " + id}
	d, ok := s.Driver(id)
	if !ok {
		if d, ok = s.CompletedDriver(id); !ok {
			return out
		}
	}
	out.Of, out.OfURL = cmp.Or(d.AppName, d.Program, d.MainClass), link("driver/", "driverId", d.ID)
	workerID := ""
	if earlier, ok := d.FindEndedRun(id); ok {
		out.State, out.Message, workerID = "LOST", earlier.Reason, earlier.WorkerID
	} else if id == d.RunID {
		out.State, out.Message, workerID = d.State.String(), d.Exception, d.WorkerID
	}
	if w, ok := s.Worker(workerID); ok {
		out.On, out.OnURL = w.Host, workerLink(s, w.ID)
	}
	return out
}

func findApp(s *fsm.State, id string) (*fsm.App, []*fsm.Executor) {
	r := view.Lookup(s)
	if a, ok := r.FindApp(id); ok {
		return a, r.Executors(a)
	}
	return nil, nil
}

func workerLink(s *fsm.State, id string) string {
	if _, ok := s.Worker(id); !ok {
		return ""
	}
	return link("worker/", "id", id)
}

func link(path, name, id string) string { return path + "?" + name + "=" + url.QueryEscape(id) }

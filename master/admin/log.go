package admin

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/lib/resolve"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

const (
	defaultPiece = 100 << 10
	maxPiece     = 1 << 20
	// logTimeout bounds one request to a worker's pages.
	logTimeout = 3 * time.Second
)

// logSource is an executor or a run of a driver, and the worker that has its output.
type logSource struct {
	name     string     // of the run, or application/executor
	query    url.Values // for the worker's log pages
	workerID string
	ended    bool
}

// ReadLog implements clusterpb.AdminServer. It returns the text of the worker's own log page, so
// what is redacted there is redacted here. Spark's own workers have the same page. If the worker
// does not have the log any more, it returns the end that masters keep of it.
func (a *Server) ReadLog(ctx context.Context, r *clusterpb.ReadLogRequest) (*clusterpb.ReadLogReply, error) {
	if _, err := a.cluster.Read(ctx, false); err != nil {
		return nil, err
	}
	return a.ReadLogHere(ctx, r)
}

// ReadLogHere is ReadLog for the pages of this master, which need no leader.
func (a *Server) ReadLogHere(ctx context.Context, r *clusterpb.ReadLogRequest) (*clusterpb.ReadLogReply, error) {
	if t := r.GetLogType(); t != "stdout" && t != "stderr" {
		return nil, status.Errorf(codes.InvalidArgument, "invalid log type %q: use stdout or stderr", t)
	}
	if err := a.CheckLog(ctx, r); err != nil {
		return nil, err
	}
	s := a.deps.State()
	subject, err := findLogSource(s, r)
	if err != nil {
		reason := "the cluster no longer remembers its worker"
		if status.Code(err) == codes.FailedPrecondition {
			reason = "the driver is on no worker now: this is its last run"
		}
		return a.readKept(ctx, r, subject, reason, err)
	}
	out, err := a.readFromWorker(ctx, s, subject, r)
	if err != nil {
		return a.readKept(ctx, r, subject, whyKept(s, subject.workerID, err), err)
	}
	return out, nil
}

// readFromWorker asks the worker that has a log.
func (a *Server) readFromWorker(ctx context.Context, s *fsm.State, subject *logSource, r *clusterpb.ReadLogRequest) (
	*clusterpb.ReadLogReply, error) {
	w, ok := s.Worker(subject.workerID)
	if !ok {
		return nil, status.Errorf(codes.NotFound,
			"logs unavailable: %s ran on worker %s, which is no longer registered; look on that worker's disk",
			subject.name, subject.workerID)
	}
	q := subject.query
	q.Set("logType", r.GetLogType())
	q.Set("byteLength", strconv.Itoa(pieceLength(r)))
	if r.GetOffset() >= 0 {
		q.Set("offset", strconv.FormatInt(r.GetOffset(), 10))
	}
	out, err := fetchLog(ctx, w, q, pageAccess{a.deps.PageSession, a.deps.Settings.UI.TLS.Client})
	if err != nil {
		return nil, err
	}
	out.WorkerId, out.Ended, out.Subject = w.ID, subject.ended, subject.name
	return out, nil
}

func pieceLength(r *clusterpb.ReadLogRequest) int {
	if r.GetLength() <= 0 {
		return defaultPiece
	}
	return int(min(r.GetLength(), maxPiece))
}

// findLogSource returns what a request is about. With an error of a driver that is on no worker, it
// returns the driver's last run.
func findLogSource(s *fsm.State, r *clusterpb.ReadLogRequest) (*logSource, error) {
	switch {
	case r.GetDriverId() != "" && r.GetAppId() == "":
		return driverLogSource(s, r.GetDriverId(), r.GetExactRun())
	case r.GetDriverId() == "" && r.GetAppId() != "":
		return executorLogSource(s, r.GetAppId(), int(r.GetExecutorId()))
	}
	return nil, status.Error(codes.InvalidArgument,
		"invalid log request: specify either a driver, or an application and one of its executors")
}

// driverLogSource returns a run of a driver. The driver's own id means its newest run, or with
// exactRun its first one.
func driverLogSource(s *fsm.State, id string, exactRun bool) (*logSource, error) {
	d, err := findDriver(s, id)
	if err != nil {
		return nil, err
	}
	run := view.RunID(d)
	if id != run && (exactRun || id != d.ID) {
		if earlier, ok := d.FindEndedRun(id); ok {
			return &logSource{name: id, query: url.Values{"driverId": {id}}, workerID: earlier.WorkerID, ended: true},
				nil
		}
		return &logSource{name: id, ended: true}, status.Errorf(codes.NotFound,
			"logs unavailable: worker not found for %s, an earlier run of %s; the last run is %s",
			id, d.ID, run)
	}
	source := &logSource{name: run, query: url.Values{"driverId": {run}}, workerID: d.WorkerID, ended: d.State.Ends()}
	switch {
	case d.WorkerID == "" && d.State.Ends():
		return source, status.Errorf(codes.NotFound,
			"logs unavailable: worker not found for driver %s (%s)", d.ID, d.State)
	case d.WorkerID == "" && len(d.EndedRuns) > 0:
		return source, status.Errorf(codes.FailedPrecondition,
			"logs unavailable: driver %s is %s, and no master has retained the log of its last run; "+
				"try again when it is running", d.ID, d.State)
	case d.WorkerID == "":
		return source, status.Errorf(codes.FailedPrecondition,
			"logs unavailable: driver %s is %s and has not started yet; try again when it is running", d.ID, d.State)
	}
	return source, nil
}

func executorLogSource(s *fsm.State, appID string, id int) (*logSource, error) {
	app, executors, err := findApp(s, appID)
	if err != nil {
		return nil, err
	}
	i := slices.IndexFunc(executors, func(e *fsm.Executor) bool { return e.ID == id })
	if i < 0 {
		return nil, status.Errorf(codes.NotFound,
			"executor %s/%d not found: see clusterctl app show %s", appID, id, appID)
	}
	e := executors[i]
	return &logSource{
		name: appID + "/" + strconv.Itoa(id), query: url.Values{"appId": {appID}, "executorId": {strconv.Itoa(id)}},
		workerID: e.WorkerID, ended: app.State.Ended() || e.State.Finished(),
	}, nil
}

// pageAccess is what a master needs to read the pages of workers. Both may be nil.
type pageAccess struct {
	session func() string
	tls     *tls.Config
}

// client keeps no connections: logs are read seldom, and workers come and go.
func (p pageAccess) client() *http.Client {
	return &http.Client{
		Transport: &http.Transport{DisableKeepAlives: true, TLSClientConfig: p.tls,
			DialContext: (&resolve.Dialer{Timeout: time.Second}).DialContext},
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
}

// fetchLog asks the worker at its own address first. The address of its pages may be meant for
// browsers outside.
func fetchLog(
	ctx context.Context, w *fsm.Worker, q url.Values, pages pageAccess,
) (*clusterpb.ReadLogReply, error) {
	ctx, cancel := context.WithTimeout(ctx, logTimeout)
	defer cancel()
	var failed []error
	for _, base := range logBases(w) {
		out, err := fetchLogAt(ctx, base, q, pages)
		if err == nil {
			return out, nil
		}
		if s, ok := status.FromError(err); ok && s.Code() != codes.Unavailable {
			return nil, err
		}
		failed = append(failed, err)
	}
	if len(failed) == 0 {
		return nil, status.Errorf(codes.FailedPrecondition,
			"logs unavailable: worker %s has no web UI; look on that worker's disk", w.ID)
	}
	return nil, status.Errorf(codes.Unavailable, "web UI of worker %s (%s) is unreachable from this master: %v", w.ID,
		w.State, errors.Join(failed...))
}

func logBases(w *fsm.Worker) []string {
	u, err := url.Parse(w.WebUIURL)
	if err != nil || u.Host == "" {
		return nil
	}
	own := *u
	own.Host = net.JoinHostPort(config.Unbracket(w.Host), u.Port())
	if own.Host == u.Host || u.Port() == "" {
		return []string{u.String()}
	}
	return []string{own.String(), u.String()}
}

func fetchLogAt(
	ctx context.Context, base string, q url.Values, pages pageAccess,
) (*clusterpb.ReadLogReply, error) {
	req, err := http.NewRequestWithContext(ctx, http.MethodGet, strings.TrimSuffix(base, "/")+"/log/?"+q.Encode(), nil)
	if err != nil {
		return nil, fmt.Errorf("request a log: %w", err)
	}
	if pages.session != nil {
		req.Header.Set("Authorization", "Bearer "+pages.session())
	}
	resp, err := pages.client().Do(req)
	if err != nil {
		return nil, err
	}
	defer resp.Body.Close()
	// Text of another encoding grows when a JVM worker writes it as UTF-8.
	body, err := io.ReadAll(io.LimitReader(resp.Body, 4*maxPiece))
	if err != nil {
		return nil, fmt.Errorf("read the response from %s: %w", base, err)
	}
	if resp.StatusCode != http.StatusOK {
		return nil, status.Errorf(codes.FailedPrecondition, "log request failed: %s returned %s", base, resp.Status)
	}
	return parseLog(base, body)
}

// logHeader matches the first line of a worker's log page.
var logHeader = regexp.MustCompile(`^==== Bytes (\d+)-(\d+) of (\d+) of (.*) ====$`)

func parseLog(base string, body []byte) (*clusterpb.ReadLogReply, error) {
	head, text, _ := bytes.Cut(body, []byte("\n"))
	m := logHeader.FindSubmatch(head)
	if m == nil {
		return nil, status.Errorf(codes.FailedPrecondition,
			"invalid log response: %s is not the web UI of a Spark worker", base)
	}
	out := &clusterpb.ReadLogReply{Text: text}
	for i, field := range []*int64{&out.Start, &out.End, &out.Total} {
		n, err := strconv.ParseInt(string(m[i+1]), 10, 64)
		if err != nil {
			return nil, status.Errorf(codes.FailedPrecondition, "invalid log range from %s: %q", base, head)
		}
		*field = n
	}
	if out.Total == 0 && len(text) > 0 { // the text is an error of the worker
		return nil, status.Errorf(codes.NotFound,
			"log not found on the worker (it was cleaned up, or never created): %s", bytes.TrimSpace(text))
	}
	return out, nil
}

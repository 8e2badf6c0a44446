package worker

import (
	"errors"
	"fmt"
	"net"
	"net/http"
	"net/url"
	"strings"

	"github.com/firesteel/firesteel/internal/jvm/uifilter"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/worker/ui"
)

// servePages serves the web UI on a listener, and with TLS also on Spark's HTTPS port.
func (w *Worker) servePages(pages net.Listener, listen func(port int) (net.Listener, error)) (err error) {
	spark := &w.cfg.Spark
	var https net.Listener
	if port := spark.UI.TLS.Port; port != 0 && port != spark.UI.Port {
		switch https, err = listen(port); {
		case err == nil:
			w.log.Info("web UI also served on the HTTPS port", "address", https.Addr().String())
		case spark.UI.TLS.PortOptional:
			w.log.Warn("web UI not served on the default HTTPS port, only on --webui-port", "error", err)
		default:
			return fmt.Errorf("spark.ssl.standalone.port: %w", err)
		}
	}
	people := &access.Remote{Ask: w.client.Identify}
	w.ui, err = ui.New(ui.Config{
		Listener: pages, Hosts: []string{spark.Host, spark.PublicHost, spark.UI.Hosts}, WorkDir: spark.WorkDir,
		Status: w.Status, TLS: spark.UI.TLS.Server, CheckRead: people.CheckRead,
		Wrap:      func(pages http.Handler) http.Handler { return w.protectPages(people, pages) },
		Redaction: spark.Redaction, Logger: w.log, OwnLog: w.cfg.OwnLog,
		HTTPS: https, Settings: spark.UI, Credentials: w.cfg.Credentials,
	})
	if err != nil && https != nil {
		err = errors.Join(err, https.Close())
	}
	return err
}

// protectPages puts the guard in front of the pages. A master says who a visitor is.
func (w *Worker) protectPages(people *access.Remote, pages http.Handler) http.Handler {
	deps := access.Deps{Log: w.log}
	if w.cfg.Credentials != nil {
		deps.Identify = people.Identify
	}
	port := access.Port{Name: "worker", Routes: access.WorkerPages(), Refuse: w.refusePage}
	return access.New(deps).HTTP(port, w.metrics.Handler(pages))
}

// refusePage redirects a browser without credentials to the same page behind a master. The login is
// there, and its session is not sent to this host.
func (w *Worker) refusePage(out http.ResponseWriter, r *http.Request, code int, reason error) {
	master := strings.TrimRight(w.leader.session().welcome.GetMasterWebUiUrl(), "/")
	if code != http.StatusUnauthorized || master == "" || r.Method != http.MethodGet ||
		r.Header.Get("Authorization") != "" || !httpserver.WantsPage(r) {
		access.RefuseWithText(out, r, code, reason)
		return
	}
	http.Redirect(out, r, master+"/proxy/"+url.PathEscape(w.id)+r.URL.RequestURI(), http.StatusFound)
}

// revoked stops the worker, and with it all executors and drivers.
func (w *Worker) revoked(err error) {
	if w.cfg.ExitWithoutLeader == 0 { // nobody starts the worker of a pool again
		err = fmt.Errorf("certificate revoked: start this worker with a new token (--token): %w", err)
	}
	w.fail(err)
}

// driverUIToken returns the token that the UI of a Spark driver is to require; "" for none.
func (w *Worker) driverUIToken(l *clusterpb.LaunchDriver) string {
	if w.cfg.Spark.UI.OpenDrivers {
		return ""
	}
	return uifilter.Token(l.GetSecret())
}

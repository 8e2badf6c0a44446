package launch

import (
	"cmp"
	"fmt"
	"net/url"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
)

// Identity is how this worker presents itself to executors and browsers.
type Identity struct {
	WorkerURL  string // spark://Worker@host:port: the endpoint that executors watch
	Host       string // advertised; replaces {{HOSTNAME}}
	PublicHost string // in log links
	WebUIPort  int    // the actual one, never 0
	Scheme     string // of the pages; "": http
	// ProxyURL is where browsers find the worker's pages behind the masters, if spark.ui.reverseProxy
	// is set. Without spark.ui.reverseProxyUrl it is only a path.
	ProxyURL string
	// Loopback is set if the worker listens only on a loopback address.
	Loopback bool
}

// NewIdentity returns the identity of a worker with these settings and actual ports.
func NewIdentity(w config.Worker, id string, port, webUIPort int) Identity {
	out := Identity{
		WorkerURL: WorkerURL(w.Host, port), Host: w.Host, PublicHost: w.PublicHost, WebUIPort: webUIPort,
		Scheme: w.UI.TLS.Scheme(),
	}
	if w.UI.ReverseProxy {
		out.ProxyURL = w.UI.ReverseProxyURL + "/proxy/" + id
	}
	return out
}

// WorkerURL returns the URL of a worker's RPC endpoint.
func WorkerURL(host string, port int) string {
	return fmt.Sprintf("spark://Worker@%s:%d", host, port)
}

// WebUIURL returns the address of the worker's pages.
func (id Identity) WebUIURL() string {
	return cmp.Or(id.Scheme, "http") + "://" + config.HostPort(id.PublicHost, id.WebUIPort)
}

// pages returns what links to the worker's pages begin with.
func (id Identity) pages() string { return cmp.Or(id.ProxyURL, id.WebUIURL()) }

// LogURL returns the address of an executor's log page, as Spark's ExecutorRunner does; logType is
// stdout or stderr.
func (id Identity) LogURL(key fsm.ExecutorKey, logType string) string {
	return fmt.Sprintf("%s/logPage/?appId=%s&executorId=%d&logType=%s", id.pages(), url.QueryEscape(key.AppID),
		key.ID, logType)
}

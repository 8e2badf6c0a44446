package config

import (
	"fmt"
	"regexp"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

// Keys that both daemons read.
const (
	keyReverseProxy    = "spark.ui.reverseProxy"
	keyReverseProxyURL = "spark.ui.reverseProxyUrl"
	keyKillEnabled     = "spark.ui.killEnabled"
	keyWorkerTimeout   = "spark.worker.timeout"
	keyPortRetries     = "spark.port.maxRetries"
	keyDecommission    = "spark.decommission.enabled"
)

// defaultPortRetries is Spark's default of spark.port.maxRetries.
const defaultPortRetries = 16

// defaultRedaction is Spark's default of spark.redaction.regex; "credential"
// joined it in 4.x and only hides more.
const defaultRedaction = `(?i)secret|password|token|access[.]?key|credential`

// UI holds what both daemons' web pages need.
type UI struct {
	Port            int    // spark.*.ui.port > --webui-port > environment > default; 0 is any free port
	ReverseProxy    bool   // spark.ui.reverseProxy
	ReverseProxyURL string // spark.ui.reverseProxyUrl, without a slash at its end
	KillEnabled     bool   // spark.ui.killEnabled
	Hosts           string // spark.firesteel.ui.hosts: further names of this machine, separated by commas
	TLS             PagesTLS

	RequestHeaderSize       int    // spark.ui.requestHeaderSize, in bytes; 0 is the default
	StrictTransportSecurity string // spark.ui.strictTransportSecurity: the value of that header; "": none
	OpenDrivers             bool   // spark.firesteel.ui.protectDrivers is false
}

func (r *reader) ui(port int) UI {
	return UI{
		Port: port,
		ReverseProxy: r.boolean(false, r.about(keyReverseProxy,
			"link to the web UIs of drivers and workers through the masters' proxy")),
		ReverseProxyURL: strings.TrimRight(r.str("", r.about(keyReverseProxyURL,
			"URL of a reverse proxy in front of the masters")), "/"),
		KillEnabled: r.boolean(true, r.about(keyKillEnabled,
			"allow killing applications and drivers from the web UI")),
		Hosts: r.str("", r.about(appconf.UIHostsKey,
			"additional hostnames that browsers use for this host's web UI")),
		TLS: r.pagesTLS(port),

		RequestHeaderSize: r.requestHeaderSize(),
		StrictTransportSecurity: r.str("", r.about("spark.ui.strictTransportSecurity",
			"value of the Strict-Transport-Security header on HTTPS responses")),
		OpenDrivers: !r.boolean(true, r.about("spark.firesteel.ui.protectDrivers",
			"on a cluster with certificates, the UI of a cluster-mode driver accepts only the masters' proxy")),
	}
}

func (r *reader) requestHeaderSize() int {
	const key = "spark.ui.requestHeaderSize"
	size := r.bytes(8*KiB, Byte, r.about(key, "maximum size of the headers of an HTTP request, in bytes"))
	if size == 8*KiB {
		return 0
	}
	if size < KiB || size > MiB {
		r.refuse(key, fmt.Sprint(size), "The value should be between 1k and 1m.")
	}
	return int(size)
}

// redaction compiles spark.redaction.regex. Spark takes a Java expression; what
// Go's linear-time engine cannot do (look-around, back references) is refused
// rather than left unredacted.
func (r *reader) redaction() *regexp.Regexp {
	text := r.str(defaultRedaction, r.about(appconf.RedactionRegexKey,
		"pattern for secret names and values, which are redacted everywhere"))
	re, err := regexp.Compile(text)
	if err != nil {
		r.failSetting(appconf.RedactionRegexKey,
			fmt.Errorf("%s: invalid regular expression (lookaround and backreferences are "+
				"not supported): %w", appconf.RedactionRegexKey, err))
		return regexp.MustCompile(defaultRedaction)
	}
	return re
}

// portRetries is how many further ports are tried after a busy one.
func (r *reader) portRetries() int {
	return r.atLeast(0, defaultPortRetries, "The value should not be negative.", r.about(keyPortRetries,
		"number of additional ports to try if a port is in use"))
}

func (r *reader) decommissionEnabled() bool {
	return r.boolean(false, r.about(keyDecommission,
		"allow draining workers with Spark's signal and web form"))
}

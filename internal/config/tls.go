package config

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"log/slog"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/keystore"
)

const (
	keyTLSRequired     = "spark.firesteel.ssl.rpc.required"
	keyRESTTLSRequired = "spark.firesteel.ssl.rest.required"
)

// rpcPasswords are the passwords of spark.ssl.rpc.* with the variables in which Spark's programs take
// them (SSLOptions).
var rpcPasswords = map[string]string{
	"keyStorePassword":   "_SPARK_SSL_RPC_KEY_STORE_PASSWORD",
	"keyPassword":        "_SPARK_SSL_RPC_KEY_PASSWORD",
	"privateKeyPassword": "_SPARK_SSL_RPC_PRIVATE_KEY_PASSWORD",
	"trustStorePassword": "_SPARK_SSL_RPC_TRUST_STORE_PASSWORD",
}

// tlsSettings reads the settings with a prefix, which default to those of spark.ssl.*. It returns a function that looks
// them up by the rest of their names. port and trusted are for the descriptions.
func (r *reader) tlsSettings(prefix, port, trusted string) (get func(name string) string) {
	values := map[string]string{}
	for name, description := range map[string]string{
		"certChain":         "PEM certificate chain for " + port,
		"enabledAlgorithms": "comma-separated cipher suites for " + port,
		"keyPassword": "password of the key in a JKS key store for " + port +
			"; default: the key store password",
		"keyStore":           "key store for " + port + ", in JKS or PKCS #12 format",
		"keyStorePassword":   "password of the key store for " + port,
		"privateKey":         "PEM private key for " + port + ", instead of a key store",
		"privateKeyPassword": "password of the private key for " + port,
		"protocol":           "TLS version for " + port + ": TLSv1.2 or TLSv1.3; default: both",
		"trustStore": "trust store with " + trusted +
			", or their issuers; default: the daemon's own certificates",
		"trustStorePassword": "password of the trust store for " + port,
	} {
		values[name] = r.str("", r.about(prefix+name, description), "spark.ssl."+name)
	}
	return func(name string) string { return values[name] }
}

// rpcTLS reads how Spark's RPC is encrypted (Spark: SSLOptions.parse); nil if it is not.
func (r *reader) rpcTLS(env Env) *auth.TLS {
	if !r.boolean(false, r.about(appconf.SSLRPCEnabledKey, "use TLS for Spark RPC; requires Spark 4")) {
		return nil
	}
	get := r.tlsSettings("spark.ssl.rpc.", "RPC", "the certificates of applications")
	if r.boolean(false, r.about("spark.ssl.rpc.needClientAuth",
		"not supported; true prevents startup, because Spark does not request client certificates"),
		"spark.ssl.needClientAuth") {
		const key = "spark.ssl.rpc.needClientAuth"
		r.failSetting(key, fmt.Errorf("%s is set, but Spark does not request client certificates: set %s=false, and "+
			"spark.authenticate=true to authenticate applications: %w", key, key, ErrInvalid))
	}
	optional := !r.boolean(true, r.about(keyTLSRequired,
		"if false, also accept applications without TLS when spark.ssl.rpc.enabled is set"))
	passwords := map[string]string{}
	password := func(name string) string {
		value := get(name)
		if _, set := r.conf.Raw("spark.ssl.rpc." + name); !set {
			value = cmp.Or(env.Get(rpcPasswords[name]), value)
		}
		if value != "" {
			passwords[rpcPasswords[name]] = value
		}
		return value
	}
	store, err := keystore.Open(keystore.Files{
		KeyStore: get("keyStore"), KeyStorePassword: password("keyStorePassword"), KeyPassword: password("keyPassword"),
		PrivateKey: get("privateKey"), PrivateKeyPassword: password("privateKeyPassword"), CertChain: get("certChain"),
		TrustStore: get("trustStore"), TrustStorePassword: password("trustStorePassword"),
	})
	if err != nil {
		r.failSetting(appconf.SSLRPCEnabledKey, fmt.Errorf("%s is set: %w", appconf.SSLRPCEnabledKey, err))
		return nil
	}
	t := &auth.TLS{Server: store.Server(), Client: store.Client(), Optional: optional, Passwords: passwords}
	r.tlsVersions("spark.ssl.rpc.", get, t.Server, t.Client)
	return t
}

// PagesTLS is how pages and REST are encrypted. In the zero value they are not.
type PagesTLS struct {
	Server *tls.Config
	Client *tls.Config // by which masters read the pages of workers
	// RESTRequired refuses REST without TLS, and so that of spark-submit, which has none.
	RESTRequired bool
	// Port is Spark's HTTPS port, on which the web UI is served in addition to UI.Port; 0 if there is none.
	Port int
	// PortOptional is set if Port is only the default. The daemon then starts even if it cannot open it.
	PortOptional bool
	// FromClusterCA makes a master set Server, with a certificate from the cluster CA. Workers ignore it.
	FromClusterCA bool
}

// KeyClusterCertificate is the setting of PagesTLS.FromClusterCA.
const KeyClusterCertificate = "spark.firesteel.ssl.clusterCertificate"

// Scheme returns that of the pages' URLs.
func (t PagesTLS) Scheme() string {
	if t.Server != nil {
		return "https"
	}
	return "http"
}

// pagesTLS reads spark.ssl.standalone.*, which follow spark.ssl.* (Spark: SSLOptions.parse).
func (r *reader) pagesTLS(uiPort int) PagesTLS {
	const prefix = "spark.ssl.standalone."
	required := r.boolean(false, r.about(keyRESTTLSRequired,
		"reject REST requests without TLS, which includes those of spark-submit"))
	fromCA := r.boolean(r.fromSetup, r.about(KeyClusterCertificate,
		"masters use TLS for the web UI and REST with a certificate from the cluster CA, unless "+prefix+
			"enabled is set; default: true in a cluster from clusterd setup"))
	if !r.boolean(false, r.about(prefix+"enabled", "use TLS for the web UI and REST; default: spark.ssl.enabled"),
		"spark.ssl.enabled") {
		if fromCA && r.str("", prefix+"enabled") == "" {
			return PagesTLS{FromClusterCA: true, RESTRequired: required}
		}
		if required {
			r.failSetting(keyRESTTLSRequired,
				fmt.Errorf("%s needs %senabled=true: %w", keyRESTTLSRequired, prefix, ErrInvalid))
		}
		return PagesTLS{}
	}
	get := r.tlsSettings(prefix, "the web UI", "the web UI certificates of workers")
	port := r.httpsPort(uiPort)
	if r.boolean(false, r.about(prefix+"needClientAuth",
		"not supported; true prevents startup. Users log in with a token or SSO"), "spark.ssl.needClientAuth") {
		r.unprotected(prefix+"needClientAuth", "client certificates would not be required", "false")
	}
	store, err := keystore.Open(keystore.Files{
		KeyStore: get("keyStore"), KeyStorePassword: get("keyStorePassword"), KeyPassword: get("keyPassword"),
		PrivateKey: get("privateKey"), PrivateKeyPassword: get("privateKeyPassword"), CertChain: get("certChain"),
		TrustStore: get("trustStore"), TrustStorePassword: get("trustStorePassword"),
	})
	if err != nil {
		r.failSetting(prefix+"enabled",
			fmt.Errorf("%senabled is set (spark.ssl.enabled sets it, too): %w", prefix, err))
		return PagesTLS{}
	}
	t := PagesTLS{Server: store.Server(), Client: store.Client(), RESTRequired: required, Port: port,
		PortOptional: r.str("", prefix+"port") == ""}
	r.tlsVersions(prefix, get, t.Server, t.Client)
	return t
}

// httpsPort reads spark.ssl.standalone.port. Its default is 400 above the web UI port, and it is the one
// setting that does not follow spark.ssl.* (Spark: JettyUtils.startJettyServer and Utils.userPort).
func (r *reader) httpsPort(uiPort int) int {
	const key, offset, firstUserPort = appconf.SSLStandalonePortKey, 400, 1024
	port := 0
	if uiPort != 0 {
		port = (uiPort+offset-firstUserPort)%(1<<16-firstUserPort) + firstUserPort
	}
	if r.str("", r.about(key,
		"HTTPS port of the web UI, in addition to its own port; default: that port + 400")) != "" {
		port = r.confPort(key, port)
	}
	general := r.str("", r.about("spark.ssl.port",
		"ignored with a warning, since Spark does not inherit the port; set spark.ssl.standalone.port"))
	if general != "" && general != strconv.Itoa(port) {
		slog.Warn("setting ignored, as in Spark", "setting", "spark.ssl.port", "https_port", port, "hint", "set "+key)
	}
	return port
}

// tlsVersions restricts the protocol versions and cipher suites of both sides, and checks that a
// handshake with the server is possible.
func (r *reader) tlsVersions(prefix string, get func(name string) string, server, client *tls.Config) {
	protocol, names := get("protocol"), SplitList(get("enabledAlgorithms"))
	versions, ok := map[string][2]uint16{"": {tls.VersionTLS12, tls.VersionTLS13}, "TLS": {tls.VersionTLS12,
		tls.VersionTLS13}, "TLSv1.2": {tls.VersionTLS12, tls.VersionTLS12}, "TLSv1.3": {tls.VersionTLS13,
		tls.VersionTLS13}}[protocol]
	if !ok {
		r.refuse(prefix+"protocol", protocol, "The value should be TLSv1.3 or TLSv1.2.")
		return
	}
	var suites []uint16
	if len(names) > 0 {
		var tls13 bool
		var unused []string
		if suites, tls13, unused = cipherSuites(names); !tls13 {
			versions[1] = tls.VersionTLS12
		}
		if len(suites) == 0 {
			versions[0] = tls.VersionTLS13
		}
		if versions[0] > versions[1] {
			r.refuse(prefix+"enabledAlgorithms", strings.Join(names, ","), "No usable cipher suite is listed for "+
				"the protocol: TLS 1.2 needs an ECDHE suite, and TLS 1.3 needs all three of its suites.")
			return
		}
		if len(unused) > 0 {
			slog.Warn("cipher suites not used", "setting", prefix+"enabledAlgorithms", "suites", unused)
		}
	}
	for _, c := range []*tls.Config{server, client} {
		c.MinVersion, c.MaxVersion, c.CipherSuites = versions[0], versions[1], suites
	}
	if err := keystore.CheckHandshake(server); err != nil {
		key := prefix + "enabledAlgorithms"
		r.failSetting(key, fmt.Errorf("TLS handshake not possible with this certificate and %s: %w: %w", key, err,
			ErrInvalid))
	}
}

// cipherSuites returns the listed suites of TLS 1.2, whether TLS 1.3 may be used, and the names that are
// left out. Like Spark, it skips unsupported suites. Go cannot restrict the suites of TLS 1.3, so that
// version is used only if all of them are listed.
func cipherSuites(names []string) (tls12 []uint16, tls13 bool, unused []string) {
	var used, ofTLS13 []string
	tls13 = true
	for _, s := range tls.CipherSuites() {
		switch listed := slices.Contains(names, s.Name); {
		case slices.Contains(s.SupportedVersions, tls.VersionTLS13):
			ofTLS13, tls13 = append(ofTLS13, s.Name), tls13 && listed
		case listed:
			tls12, used = append(tls12, s.ID), append(used, s.Name)
		}
	}
	if tls13 {
		used = append(used, ofTLS13...)
	}
	return tls12, tls13, slices.DeleteFunc(slices.Clone(names), func(n string) bool { return slices.Contains(used, n) })
}

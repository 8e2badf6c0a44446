package config

import (
	"cmp"
	"crypto/tls"
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/keystore"
)

const (
	keyRPCTLS          = "spark.ssl.rpc.enabled"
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

// rpcTLS reads how Spark's RPC is encrypted (Spark: SSLOptions.parse); nil if it is not.
func (r *reader) rpcTLS(env Env) *auth.TLS {
	if !r.boolean(false, keyRPCTLS) {
		return nil
	}
	get := func(name string) string { return r.str("", "spark.ssl.rpc."+name, "spark.ssl."+name) }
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
		r.fail(fmt.Errorf("%s is set: %w", keyRPCTLS, err))
		return nil
	}
	if r.boolean(false, "spark.ssl.rpc.needClientAuth", "spark.ssl.needClientAuth") {
		r.fail(fmt.Errorf("spark.ssl.rpc.needClientAuth is set, but Spark's programs ask for no certificates: set "+
			"spark.ssl.rpc.needClientAuth=false, and spark.authenticate=true to authenticate them: %w", ErrInvalid))
	}
	t := &auth.TLS{Server: store.Server(), Client: store.Client(), Optional: !r.boolean(true, keyTLSRequired),
		Passwords: passwords}
	r.tlsVersions("spark.ssl.rpc.", get, t.Server, t.Client)
	return t
}

// PagesTLS is how pages and REST are encrypted. In the zero value they are not.
type PagesTLS struct {
	Server *tls.Config
	Client *tls.Config // by which masters read the pages of workers
	// RESTRequired refuses REST without TLS, and so that of spark-submit, which has none.
	RESTRequired bool
}

// Scheme returns that of the pages' URLs.
func (t PagesTLS) Scheme() string {
	if t.Server != nil {
		return "https"
	}
	return "http"
}

// pagesTLS reads spark.ssl.standalone.*, which follow spark.ssl.* (Spark: SSLOptions.parse).
func (r *reader) pagesTLS() PagesTLS {
	const prefix = "spark.ssl.standalone."
	required := r.boolean(false, keyRESTTLSRequired)
	if !r.boolean(false, prefix+"enabled", "spark.ssl.enabled") {
		if required {
			r.fail(fmt.Errorf("%s needs %senabled=true: %w", keyRESTTLSRequired, prefix, ErrInvalid))
		}
		return PagesTLS{}
	}
	get := func(name string) string { return r.str("", prefix+name, "spark.ssl."+name) }
	if r.boolean(false, prefix+"needClientAuth", "spark.ssl.needClientAuth") {
		r.unprotected(prefix+"needClientAuth", "browsers would not be asked for certificates", "false")
	}
	if port := r.str("", prefix+"port"); port != "" {
		r.refuse(prefix+"port", port, "TLS is served on the port of the pages: set --webui-port instead.")
	}
	store, err := keystore.Open(keystore.Files{
		KeyStore: get("keyStore"), KeyStorePassword: get("keyStorePassword"), KeyPassword: get("keyPassword"),
		PrivateKey: get("privateKey"), PrivateKeyPassword: get("privateKeyPassword"), CertChain: get("certChain"),
		TrustStore: get("trustStore"), TrustStorePassword: get("trustStorePassword"),
	})
	if err != nil {
		r.fail(fmt.Errorf("%senabled is set (spark.ssl.enabled sets it, too): %w", prefix, err))
		return PagesTLS{}
	}
	t := PagesTLS{Server: store.Server(), Client: store.Client(), RESTRequired: required}
	r.tlsVersions(prefix, get, t.Server, t.Client)
	return t
}

// tlsVersions restricts versions and ciphers. TLS 1.3 has no choice of ciphers here.
func (r *reader) tlsVersions(prefix string, get func(name string) string, configs ...*tls.Config) {
	protocol, names := get("protocol"), SplitList(get("enabledAlgorithms"))
	versions, ok := map[string][2]uint16{"": {tls.VersionTLS12, tls.VersionTLS13}, "TLS": {tls.VersionTLS12,
		tls.VersionTLS13}, "TLSv1.2": {tls.VersionTLS12, tls.VersionTLS12}, "TLSv1.3": {tls.VersionTLS13,
		tls.VersionTLS13}}[protocol]
	if !ok {
		r.refuse(prefix+"protocol", protocol, "The value should be TLSv1.3 or TLSv1.2.")
		return
	}
	var suites []uint16
	left := names
	for _, s := range tls.CipherSuites() {
		if !slices.Contains(names, s.Name) {
			continue
		}
		suites = append(suites, s.ID)
		left = slices.DeleteFunc(slices.Clone(left), func(name string) bool { return name == s.Name })
		if slices.Contains(s.SupportedVersions, tls.VersionTLS13) {
			r.refuse(prefix+"enabledAlgorithms", s.Name, "The ciphers of TLS 1.3 cannot be chosen.")
		}
	}
	if len(left) > 0 {
		r.refuse(prefix+"enabledAlgorithms", strings.Join(left, ","), "Firesteel does not have these ciphers.")
	}
	if len(names) > 0 {
		versions[1] = tls.VersionTLS12
	}
	for _, c := range configs {
		c.MinVersion, c.MaxVersion, c.CipherSuites = versions[0], versions[1], suites
	}
}

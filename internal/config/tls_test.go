package config

import (
	"crypto/tls"
	"fmt"
	"strings"
	"testing"
)

// Spark's settings of TLS for its RPC count, and those that cannot be honoured are refused.
func TestRPCTLS(t *testing.T) {
	t.Parallel()
	const enabled = "spark.ssl.rpc.enabled=true spark.ssl.rpc.certChain=testdata/tls.pem " +
		"spark.ssl.privateKey=testdata/tls.pem "
	for _, c := range []struct {
		settings         string
		lowest, highest  uint16
		ciphers          int
		optional         bool
		passwords, error string
	}{
		{settings: ""},
		{settings: "spark.ssl.enabled=true"}, // it is not inherited
		{settings: enabled, lowest: tls.VersionTLS12, highest: tls.VersionTLS13},
		{settings: enabled + "spark.ssl.rpc.protocol=TLSv1.3 spark.firesteel.ssl.rpc.required=false",
			lowest: tls.VersionTLS13, highest: tls.VersionTLS13, optional: true},
		{settings: enabled + "spark.ssl.enabledAlgorithms=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256",
			lowest: tls.VersionTLS12, highest: tls.VersionTLS12, ciphers: 1},
		{settings: enabled + "spark.ssl.enabledAlgorithms=TLS_AES_256_GCM_SHA384,TLS_DHE_RSA_WITH_AES_128_GCM_SHA256," +
			"TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", lowest: tls.VersionTLS12, highest: tls.VersionTLS12, ciphers: 1},
		{settings: enabled + "spark.ssl.enabledAlgorithms=TLS_AES_256_GCM_SHA384,TLS_AES_128_GCM_SHA256," +
			"TLS_CHACHA20_POLY1305_SHA256", lowest: tls.VersionTLS13, highest: tls.VersionTLS13},
		{settings: enabled + "spark.ssl.enabledAlgorithms=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256", // the key is EC
			error: "handshake not possible"},
		{settings: enabled + "spark.ssl.protocol=TLSv1.3 " +
			"spark.ssl.enabledAlgorithms=TLS_ECDHE_ECDSA_WITH_AES_128_GCM_SHA256", error: "No usable cipher suite"},
		{settings: enabled + "spark.ssl.trustStorePassword=x", lowest: tls.VersionTLS12, highest: tls.VersionTLS13,
			passwords: "_SPARK_SSL_RPC_TRUST_STORE_PASSWORD=x"},
		{settings: enabled + "spark.ssl.rpc.protocol=SSLv3", error: "TLSv1.2"},
		{settings: enabled + "spark.ssl.rpc.enabledAlgorithms=TLS_AES_128_GCM_SHA256", error: "TLS 1.3"},
		{settings: enabled + "spark.ssl.rpc.enabledAlgorithms=ROT13", error: "ROT13"},
		{settings: enabled + "spark.ssl.needClientAuth=true", error: "needClientAuth"},
		{settings: "spark.ssl.rpc.enabled=true", error: "there is no certificate"},
		{settings: "spark.ssl.rpc.enabled=true spark.ssl.rpc.keyStore=/nowhere", error: "no such file"},
	} {
		values := map[string]string{}
		for pair := range strings.FieldsSeq(c.settings) {
			key, value, _ := strings.Cut(pair, "=")
			values[key] = value
		}
		r := &reader{conf: NewConf(values, nil)}
		got := r.rpcTLS(nil)
		if err := r.err(); (err != nil) != (c.error != "") || err != nil && !strings.Contains(err.Error(), c.error) {
			t.Errorf("%s: %v", c.settings, err)
		}
		if c.error != "" || got == nil {
			if c.error == "" && c.lowest != 0 {
				t.Errorf("%s: no TLS", c.settings)
			}
			continue
		}
		var passwords []string
		for name, value := range got.Passwords {
			passwords = append(passwords, name+"="+value)
		}
		for _, side := range []*tls.Config{got.Server, got.Client} {
			if side.MinVersion != c.lowest || side.MaxVersion != c.highest || len(side.CipherSuites) != c.ciphers ||
				got.Optional != c.optional || strings.Join(passwords, " ") != c.passwords {
				t.Errorf("%s: got %d to %d, %d ciphers, optional %t, passwords %q", c.settings, side.MinVersion,
					side.MaxVersion, len(side.CipherSuites), got.Optional, passwords)
			}
		}
	}
}

func TestPagesTLS(t *testing.T) {
	t.Parallel()
	const enabled = "spark.ssl.enabled=true spark.ssl.standalone.certChain=testdata/tls.pem " +
		"spark.ssl.privateKey=testdata/tls.pem "
	for _, c := range []struct{ settings, want string }{
		{"", "http:"},
		{enabled, "https:8480."},
		{enabled + "spark.ssl.standalone.enabled=false", "http:"},
		{enabled + "spark.ssl.standalone.port=8443", "https:8443."},
		{enabled + "spark.ssl.port=8443", "https:8480."}, // Spark does not inherit the port
		{enabled + "spark.ssl.standalone.port=70000", "should be a port"},
		{enabled + "spark.ssl.needClientAuth=true", "needClientAuth is set"},
		{enabled + "spark.ssl.protocol=SSLv3", "spark.ssl.standalone.protocol"},
		{"spark.ssl.enabled=true", "there is no certificate"},
		{"spark.firesteel.ssl.rest.required=true", "needs spark.ssl.standalone.enabled"},
	} {
		values := map[string]string{}
		for pair := range strings.FieldsSeq(c.settings) {
			key, value, _ := strings.Cut(pair, "=")
			values[key] = value
		}
		r := &reader{conf: NewConf(values, nil)}
		pages := r.pagesTLS(8080)
		got := fmt.Sprintf("%s:%d.", pages.Scheme(), pages.Port)
		if err := r.err(); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s: %s", c.settings, got)
		}
	}
}

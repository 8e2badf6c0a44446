package metrics

import (
	"github.com/prometheus/client_golang/prometheus"

	"github.com/firesteel/firesteel/rpc/authority"
)

// newCertificateReadings reads when a host's certificates expire. Without credentials there are no values.
func newCertificateReadings(r *registry, c *authority.Credentials) *readings {
	s := &readings{registry: r}
	expiry := s.gauge("certificate_expiry_timestamp_seconds",
		"Unix time at which a certificate expires: this host's (host) or the issuing CA's (ca).", "certificate")
	s.read = func(out chan<- prometheus.Metric) {
		if c != nil {
			expiry.set(out, float64(c.Expires().Unix()), "host")
			expiry.set(out, float64(c.Authorities()[0].Expires.Unix()), "ca")
		}
	}
	return s
}

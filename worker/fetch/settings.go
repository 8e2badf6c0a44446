package fetch

import (
	"fmt"
	"time"

	"github.com/firesteel/firesteel/internal/config"
)

// settings are the Spark properties for a fetch. The driver's override the worker's.
type settings struct {
	driver map[string]string
	worker func(key string) (string, bool)
}

func (s settings) get(key string) string {
	if v, ok := s.driver[key]; ok {
		return v
	}
	v, _ := s.worker(key)
	return v
}

// kerberos returns the principal and keytab of the driver, or else those of the worker.
func (s settings) kerberos() (principal, keytab string) {
	ofDriver := func(key string) (string, bool) { v, ok := s.driver[key]; return v, ok }
	for _, get := range []func(string) (string, bool){ofDriver, s.worker} {
		for _, prefix := range []string{"spark.kerberos.", "spark.yarn."} {
			principal, _ = get(prefix + "principal")
			if keytab, _ = get(prefix + "keytab"); principal != "" && keytab != "" {
				return principal, keytab
			}
		}
	}
	return "", ""
}

const (
	fetchTimeout        = "spark.files.fetchTimeout"
	defaultFetchTimeout = time.Minute
)

// timeout returns how long a server may send nothing. (In Spark this setting is only for http, and
// for connecting.)
func (s settings) timeout() (time.Duration, error) {
	v := s.get(fetchTimeout)
	if v == "" {
		return defaultFetchTimeout, nil
	}
	d, err := config.ParseTime(v, time.Second)
	if err == nil && d <= 0 {
		err = fmt.Errorf("must be positive: %w", config.ErrInvalid)
	}
	if err != nil {
		return 0, fmt.Errorf("%s is %q: %w", fetchTimeout, v, err)
	}
	return d, nil
}

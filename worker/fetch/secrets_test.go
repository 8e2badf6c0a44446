package fetch

import (
	"fmt"
	"maps"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

func TestSecretsOfTheDriver(t *testing.T) {
	t.Parallel()
	endpoint, conf := s3Server(t, nil), t.TempDir()
	write(t, filepath.Join(conf, "core-site.xml"), `<configuration><property name="fs.s3a.access.key" value="key"/>
		<property name="fs.s3a.secret.key" value="${env.KEY}"/></configuration>`)
	const aws = "AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=s3cr3t "
	const wrong = "AWS_ACCESS_KEY_ID=key AWS_SECRET_ACCESS_KEY=wrong "
	for name, c := range map[string]struct {
		worker       Config
		driver       map[string]string
		secrets, err string
	}{
		"variables":                    {driver: given(endpoint), secrets: aws},
		"endpoint":                     {secrets: aws + "AWS_ENDPOINT_URL=" + endpoint},
		"above the worker's variables": {worker: Config{Env: pairs("", wrong)}, driver: given(endpoint), secrets: aws},
		"above the worker's keys": {worker: withProperties(withKeys(endpoint, "secret.key", "wrong")),
			secrets: aws},
		"below the driver's keys": {driver: withKeys(endpoint), secrets: wrong},
		"references of a bucket": {secrets: wrong + "ID=key KEY=s3cr3t", driver: given("http://127.0.0.1:1",
			"bucket.jars.endpoint", endpoint, "bucket.jars.access.key", "${env.ID}",
			"bucket.jars.secret.key", "${env.KEY:-none}")},
		"reference in a site file": {worker: Config{Env: config.Env{"HADOOP_CONF_DIR": conf}}, driver: given(endpoint),
			secrets: "KEY=s3cr3t"},
		"none":            {driver: given(endpoint), err: "--secret AWS_ACCESS_KEY_ID=NAME"},
		"quoted in error": {driver: withKeys("${env.KEY}"), secrets: "KEY=ftp://s3cr3t", err: "fs.s3a.endpoint is"},
	} {
		secrets := map[string][]byte{}
		for variable, value := range pairs("", c.secrets) {
			secrets[variable] = []byte(value)
		}
		c.worker.Dial = loopbackOnly
		path, err := New(c.worker).Fetch(WithSecrets(t.Context(), secrets), "s3a://jars/dir/a b.jar", t.TempDir(),
			c.driver)
		text, _ := os.ReadFile(path)
		message := fmt.Sprint(err)
		if (c.err == "") != (string(text) == "good") || !strings.Contains(message, c.err) ||
			strings.Contains(message, "s3cr3t") {
			t.Errorf("%s: got %q, %v", name, text, err)
		}
	}
}

func TestSecretCannotRedirectTheWorkersKeys(t *testing.T) {
	t.Parallel()
	cfg := withProperties(pairs(hadoopPrefix, "fs.s3a.access.key=A fs.s3a.secret.key=S"))
	h := mergeHadoopSettings(&request{cfg: &cfg, url: &url.URL{Scheme: "s3a", Host: "b"},
		secrets: config.Env{"AWS_ENDPOINT_URL": "e"}}, nil, nil)
	if h.private || !maps.Equal(h.values, pairs("", "fs.s3a.endpoint=e")) {
		t.Errorf("got %+v", h)
	}
}

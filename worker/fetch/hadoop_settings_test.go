package fetch

import (
	"cmp"
	"maps"
	"net/url"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config"
)

// pairs parses KEY=VALUE separated by blanks, and adds a prefix to the keys.
func pairs(prefix, text string) map[string]string {
	out := map[string]string{}
	for pair := range strings.FieldsSeq(text) {
		key, value, _ := strings.Cut(pair, "=")
		out[prefix+key] = value
	}
	return out
}

func merged(t *testing.T, resource string, cfg Config, driver map[string]string) hadoopSettings {
	t.Helper()
	u, err := url.Parse(resource)
	if err != nil {
		t.Fatal(err)
	}
	return mergeHadoopSettings(&request{cfg: &cfg, url: u, settings: settings{driver: driver}}, cfg.Env, nil)
}

func TestReferencesOfASubmitter(t *testing.T) {
	t.Parallel()
	cfg := withProperties(pairs(hadoopPrefix, "trusted=${env.TOKEN} indirect=${ofEnv}"))
	cfg.Env = config.Env{"TOKEN": "s3cr3t"}
	h := merged(t, "s3a://b/x", cfg, pairs(hadoopPrefix, "ofEnv=${env.TOKEN} ofWorker=${trusted} ofJVM=${user.name} "+
		"own=${short}${long} short=a bomb=${bomb}${bomb} dollar=$ composed=${dollar}{env.TOKEN} "+
		"long="+strings.Repeat("a", maxSubstitute+1)))
	want := map[string]string{
		"trusted": "s3cr3t", "ofEnv": `$\{env.TOKEN}`, "ofWorker": `$\{trusted}`, "ofJVM": `$\{user.name}`,
		"indirect": `$\{env.TOKEN}`, "composed": `$\{env.TOKEN}`, "own": `a$\{long}`,
		"bomb": strings.Repeat(`$\{bomb}`, maxSubstitutions+2),
	}
	for key, value := range want {
		got, err := resolveWithoutHadoop(Home{Env: cfg.Env}, h.values, []string{key})
		if err != nil || got[key] != value {
			t.Errorf("%s is %.200q, want %q (%v)", key, got[key], value, err)
		}
	}
}

// A fetch has the worker's secrets or the submitter's settings, never both.
func TestSecretsOfTheWorker(t *testing.T) {
	t.Parallel()
	const keys = "fs.s3a.access.key=A fs.s3a.secret.key=S "
	const oauth = "fs.azure.account.oauth2.client.secret=S"
	const adl, webhdfs = "fs.adl.oauth2.credential=S", "dfs.webhdfs.oauth2.credential=S "
	for name, c := range map[string]struct {
		url, worker, system, driver, want string
		private                           bool
	}{
		"no driver settings": {worker: keys, want: keys, private: true},
		"no secrets":         {worker: "a=1 b=1", driver: "b=2 fs.s3a.impl=C", want: "a=1 b=2 fs.s3a.impl=C"},
		"other endpoint":     {worker: keys + "a=1", driver: "fs.s3a.endpoint=e", want: "a=1 fs.s3a.endpoint=e"},
		"same endpoint": {worker: keys + "fs.s3a.endpoint=e", driver: "fs.s3a.endpoint=e",
			want: keys + "fs.s3a.endpoint=e", private: true},
		"endpoint of the bucket": {worker: keys, driver: "fs.s3a.bucket.b.endpoint=e",
			want: "fs.s3a.bucket.b.endpoint=e"},
		"endpoint of another": {worker: keys, driver: "fs.s3a.bucket.c.endpoint=e", want: keys, private: true},
		"proxy":               {worker: keys, driver: "fs.s3a.proxy.host=p", want: "fs.s3a.proxy.host=p"},
		"own keys": {worker: keys + "fs.s3a.session.token=T", driver: "fs.s3a.access.key=a fs.s3a.secret.key=s",
			want: "fs.s3a.access.key=a fs.s3a.secret.key=s fs.s3a.session.token="},
		"own keys for other buckets": {worker: "fs.s3a.bucket.b.secret.key=S", driver: "fs.s3a.secret.key=s",
			want: "fs.s3a.bucket.b.secret.key=S", private: true},
		"classes, scripts and ports": {worker: keys, want: keys, private: true,
			driver: "fs.s3a.impl=C fs.s3a.aws.credentials.provider=C net.topology.script.file.name=/x " +
				"fs.s3a.proxy.port=1 fs.s3a.connection.ssl.enabled=false fs.s3a.endpoint.region=h.example/"},
		"region": {worker: keys, driver: "fs.s3a.endpoint.region=eu-1 javax.jdo.option.ConnectionPassword=p",
			want: keys + "fs.s3a.endpoint.region=eu-1", private: true},
		"credential store": {worker: keys, driver: "hadoop.security.credential.provider.path=p",
			want: "hadoop.security.credential.provider.path=p"},
		"indirect secret": {worker: "fs.s3a.secret.key=${a} a=${b} b=S", driver: "fs.s3a.endpoint=e",
			want: "fs.s3a.endpoint=e"},
		"system property":   {system: "aws.secretKey=S", driver: "fs.s3a.endpoint=e", want: "fs.s3a.endpoint=e"},
		"other file system": {url: "hdfs://h/x", worker: keys, driver: "dfs.x=1", want: "dfs.x=1"},
		"mounted bucket": {url: "viewfs://v/x", worker: keys, driver: "fs.s3a.endpoint=e",
			want: "fs.s3a.endpoint=e"},
		"Azure": {url: "abfss://c@a.dfs.core.windows.net/x", worker: oauth, want: oauth, private: true},
		"token of an Azure account": {url: "abfss://c@h.example/x",
			worker: "fs.azure.account.oauth2.refresh.token.a.dfs.core.windows.net=S"},
		"not Azure": {url: "abfss://c@a.dfs.example/x", worker: oauth},
		"end of a key as the host": {url: "abfss://c@oauth2.client.id/x",
			worker: oauth + " fs.azure.account.oauth2.client.id=I", want: "fs.azure.account.oauth2.client.id=I"},
		"Azure Stack": {url: "abfss://c@a.dfs.example/x", worker: "fs.azure.account.key.a.dfs.example=S",
			want: "fs.azure.account.key.a.dfs.example=S", private: true},
		"Data Lake":     {url: "adl://a.azuredatalakestore.net/x", worker: adl, want: adl, private: true},
		"not Data Lake": {url: "adl://h.example/x", worker: adl},
		"WebHDFS of the worker": {url: "webhdfs://nn:9870/x", worker: webhdfs + "fs.defaultFS=webhdfs://nn:9870",
			want: webhdfs + "fs.defaultFS=webhdfs://nn:9870", private: true},
		"WebHDFS name service": {url: "swebhdfs://b/x", worker: webhdfs + "dfs.nameservices=a,b",
			want: webhdfs + "dfs.nameservices=a,b", private: true},
		"default WebHDFS": {url: "webhdfs:///x", worker: webhdfs, want: webhdfs, private: true},
		"other WebHDFS":   {url: "webhdfs://h.example/x", worker: webhdfs},
		"other WebHDFS port": {url: "webhdfs://nn:1/x", worker: webhdfs + "dfs.namenode.http-address=nn:9870",
			want: "dfs.namenode.http-address=nn:9870"},
		"encryption keys": {url: "gs://b/x", driver: "fs.gs.storage.root.url=u", want: "fs.gs.storage.root.url=u",
			worker: "fs.azure.encryption.encoded.client-provided-key=S fs.s3a.server-side-encryption-key=S " +
				"fs.azure.client-provided-encryption-key.a.dfs.core.windows.net=S"},
		"private key": {url: "oci://b@n/x", worker: "fs.oci.client.auth.pemfilecontent=S", driver: "fs.oci.impl=C",
			want: "fs.oci.client.auth.pemfilecontent=S", private: true},
	} {
		cfg := withProperties(pairs(hadoopPrefix, c.worker))
		cfg.SystemProperties = pairs("", c.system)
		h := merged(t, cmp.Or(c.url, "s3a://b/x"), cfg, pairs(hadoopPrefix, c.driver))
		if !maps.Equal(h.values, pairs("", c.want)) || h.private != c.private || len(h.system) > 0 {
			t.Errorf("%s: got %+v, want %s, private %v", name, h, c.want, c.private)
		}
	}
}

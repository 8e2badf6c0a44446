package redact

import (
	"encoding/json"
	"regexp"
	"strings"
	"testing"
)

// TestSecretsAreRemoved plants one secret in every form that settings, logs and command lines have.
func TestSecretsAreRemoved(t *testing.T) {
	t.Parallel()
	const secret = "hunter2hunter2"
	for _, text := range []string{
		"password=" + secret, "spark.ssl.keyPassword " + "= " + secret, "AWS_SECRET_ACCESS_KEY=" + secret,
		"fs.s3a.access.key: " + secret, `{"spark.my.token": "` + secret + ` and more ` + secret + `"}`,
		`{"message": "bad login {\"password\": \"` + secret + `\"}"}`, "java -Dspark.authenticate.secret=" + secret +
			" Main",
		`"-Djavax.net.ssl.trustStorePassword=` + secret + `"`, "run --db-password " + secret + " --verbose",
		"jdbc:postgresql://u:" + secret + "@db/x", "https://user:" + secret + "@repo.example/etl.jar",
		"Authorization: Bearer " + secret, "got 401 for Basic " + secret, "?user=x&password=" + secret + "&z=1",
		"https://h/a.jar?sv=1&sig=" + secret,
		"api_key='" + secret + " " + secret + "'", "Cookie: JSESSIONID=" + secret,
		"-----BEGIN RSA PRIVATE KEY-----\n" + secret + "\n" + secret + "\n-----END RSA PRIVATE KEY-----",
		`-----BEGIN PRIVATE KEY-----\n` + secret + `\n`, "jdbc:x?pwd=" + secret,
		"a b\nspark.authenticate.secret  " + secret, `"java" "--password" "` + secret + `"`,
		"fs.azure.account.key.x.net=" + secret, `"-Dspark.ssl.keyPassword=ab,` + secret + `"`,
	} {
		if got := Text(text); strings.Contains(got, secret) || !strings.Contains(got, Mark) {
			t.Errorf("%s becomes %s", text, got)
		}
		asJSON, err := json.Marshal(map[string]string{"text": text})
		if err != nil {
			t.Fatal(err)
		}
		got := Text(string(asJSON))
		if strings.Contains(got, secret) {
			t.Errorf("%s becomes %s", asJSON, got)
		}
		if !json.Valid([]byte(got)) {
			t.Errorf("%s is no JSON any more: %s", asJSON, got)
		}
	}
	for _, text := range []string{"AKIAIOSFODNN7EXAMPLE", "ghp_0123456789abcdefghijABCDEFGHIJ012345"} {
		if got := Text("id " + text + " x"); got != "id "+Mark+" x" {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}

func TestSecretsInDocuments(t *testing.T) {
	t.Parallel()
	const secret = `hunter"2"`
	doc, err := json.Marshal(map[string]any{
		"my.password": secret, "settings": []any{map[string]any{"name": "spark.x.token", "value": secret}},
		"host": "h1",
	})
	if err != nil {
		t.Fatal(err)
	}
	got, err := JSON(doc)
	if err != nil || strings.Contains(string(got), "hunter") || !strings.Contains(string(got), `"host": "h1"`) {
		t.Errorf("%s (%v)", got, err)
	}
	if _, err := JSON([]byte("{")); err == nil {
		t.Error("half a document is taken")
	}
}

func TestOtherTextStays(t *testing.T) {
	t.Parallel()
	for _, text := range []string{"", "driver-20261121120000-0003 FAILED: exit code 1",
		"http://m1:8080/app/?appId=app-1",
		`{"id": "w1", "host": "h1", "cores": 4}`, "spark.deploy.defaultCores=4", "a b\nc"} {
		if got := Text(text); got != text {
			t.Errorf("%s becomes %s", text, got)
		}
	}
}

// Whatever a secret key holds is secret, and numbers stay exact.
func TestValuesThatAreNoText(t *testing.T) {
	t.Parallel()
	got, err := JSON([]byte(`{"tokens": ["hunter2"], "password": 31415, "credentials": {"key": "hunter3"},
		"tokenCount": null, "index": 9007199254740993}`))
	if err != nil || strings.Contains(string(got), "hunter") || strings.Contains(string(got), "31415") ||
		!strings.Contains(string(got), `"index": 9007199254740993`) {
		t.Errorf("%s (%v)", got, err)
	}
}

func TestSettingsOfTheCluster(t *testing.T) {
	t.Parallel()
	got := Settings("java -Dspark.hush=x -Da=b\nspark.hush y", regexp.MustCompile(`^spark\.hush$`))
	if got != "java -Dspark.hush="+Mark+" -Da=b\nspark.hush "+Mark {
		t.Error(got)
	}
}

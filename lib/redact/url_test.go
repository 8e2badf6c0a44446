package redact

import (
	"strings"
	"testing"
)

func TestURL(t *testing.T) {
	t.Parallel()
	for resource, want := range map[string]string{
		"/dir/a?b.jar":                      "/dir/a?b.jar",
		"hdfs://ana@h/a.jar":                "hdfs://ana@h/a.jar",
		"http://ana:s3cr3t@h/a.jar?a=b":     "http://ana:#@h/a.jar?a=#",
		"hdfs:/a.jar?delegation=s3cr3t":     "hdfs:/a.jar?delegation=#",
		"file:/x/a@1.jar":                   "file:/x/a@1.jar",
		"http://s3cr3t@h/a.jar":             "http://#@h/a.jar",
		"s3a://KEY:s3cr3t@bucket/a.jar":     "s3a://#@bucket/a.jar",
		"http://h/a.jar?s3cr3t":             "http://h/a.jar",
		"http://h/%zz.jar?u=a@b&sig=s3cr3t": "http://#@",
		"http://u:123/s3cr3t@h/a.jar":       "http://u:#@h/a.jar",
		"jar:http://u:s3cr3t@h/a.jar!/":     "jar:http://#@h/a.jar!/",
	} {
		if got := strings.ReplaceAll(URL(resource), Mark, "#"); got != want {
			t.Errorf("%s is shown as %s, want %s", resource, got, want)
		}
	}
}

func TestURLsInText(t *testing.T) {
	t.Parallel()
	const text = `get https://ana:p@s'"s@h/a?v=1&X-Amz-Signature=abc failed`
	for got, want := range map[string]string{
		URLs(text):           "get https://ana:#@h/a?v=1&X-Amz-Signature=# failed",
		URLsAndQueries(text): "get https://ana:#@h/a?v=#&X-Amz-Signature=# failed",
	} {
		if got = strings.ReplaceAll(got, Mark, "#"); got != want {
			t.Errorf("got %s, want %s", got, want)
		}
	}
}

func TestTokenAsUserName(t *testing.T) {
	t.Parallel()
	long := strings.Repeat("s3cr3t", 6)
	for text, want := range map[string]string{
		"git+https://s3cr3t@h/a.git@v1":    "git+https://#@h/a.git@v1",
		"HTTP://s3cr3t@h":                  "http://#@h",
		"https://s3cr3t:@h/simple":         "https://#@h/simple",
		"https://s3cr3t:x-oauth-basic@h/a": "https://#@h/a",
		"https://" + long + ":x@h/a":       "https://#@h/a",
		"https://h/a.git@v1":               "https://h/a.git@v1",
		"git+ssh://git@h/a":                "git+ssh://git@h/a",
		"abfss://container@account/a":      "abfss://container@account/a",
	} {
		for _, hide := range []func(string) string{URL, URLs, URLsAndQueries, Text} {
			if got := strings.ReplaceAll(hide(text), Mark, "#"); !strings.EqualFold(got, want) {
				t.Errorf("%s is shown as %s, want %s", text, got, want)
			}
		}
		if HasURLPassword(text) != (text != want) {
			t.Errorf("HasURLPassword(%s) is %v", text, text == want)
		}
	}
}

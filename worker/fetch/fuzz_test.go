package fetch

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/lib/redact"
)

// FuzzResource checks that no resource causes a panic or shows its secrets.
func FuzzResource(f *testing.F) {
	for _, rest := range []string{"@h/x.jar", "@h:x/x.jar", "@h/%zz", "@a@b/c@d", "@h/x.jar?sig=s3cr3t&a", "@[::1/x",
		"@\x7f", "@h/x#s3cr3t@y"} {
		f.Add("http", rest)
		f.Add("s3a", rest)
	}
	f.Add("jar:http", "@h/x.jar!/a") // a URL inside another one
	f.Add("a:#", "@")
	f.Fuzz(func(t *testing.T, scheme, rest string) {
		if u, err := parse(scheme + rest); err == nil {
			_, _ = fileName(u)
		}
		_ = redact.URL(scheme + rest)
		repeated := strings.Contains(scheme+rest, ":s3cr3t") // where it is no password
		if !strings.HasPrefix(rest, "@") || !hasScheme.MatchString(scheme+"://") || repeated {
			return
		}
		if shown := redact.URL(scheme + "://user:s3cr3t" + rest); strings.Contains(shown, ":s3cr3t@") {
			t.Errorf("%q is shown as %q", rest, shown)
		}
	})
}

// FuzzSubmitterSetting checks that no value of a submitter reaches Hadoop with a reference in it.
func FuzzSubmitterSetting(f *testing.F) {
	f.Add("${env.X}", "")
	f.Add("${b}{env.X}", "$")
	f.Add("$${b}", "{${a}}")
	f.Fuzz(func(t *testing.T, a, b string) {
		driver := map[string]string{hadoopPrefix + "a": a, hadoopPrefix + "b": b}
		h := merged(t, "hdfs://h/x", withProperties(nil), driver)
		if strings.Contains(h.values["a"], "${") {
			t.Errorf("%q with b=%q became %q", a, b, h.values["a"])
		}
	})
}

package driverspec

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"
)

var digestA, digestB = strings.Repeat("a", 64), strings.Repeat("b", 64)

func TestUploadDigests(t *testing.T) {
	a, b := "upload://"+digestA, "upload://"+digestB
	properties := map[string]string{"spark.archives": "s3a://x/y, " + a + "/env.tgz#env", "spark.jars": b + "/c.jar",
		"spark.other": "upload://x"}
	get := func(key string) string { return properties[key] }
	if got, err := UploadDigests(b+"/app.jar", get); err != nil || !slices.Equal(got, []string{digestA, digestB}) {
		t.Errorf("got %v, %v", got, err)
	}
	for _, bad := range []string{"upload:", "upload://ab/x", a, a + "/", a + "/..", a + "/d/x", a + "/%2Fx",
		a + "/x%00", a + "/x?y", a + "/" + strings.Repeat("x", 256)} {
		if _, err := UploadDigests(bad, get); !errors.Is(err, ErrUpload) {
			t.Errorf("%s: %v", bad, err)
		}
	}
	for i := range MaxUploads {
		properties["spark.files"] += fmt.Sprintf(",%s/%d", a, i)
	}
	if _, err := UploadDigests("", get); !errors.Is(err, ErrTooManyUploads) {
		t.Error(err)
	}
}

func FuzzUploadURL(f *testing.F) {
	f.Add("etl.py", "")
	f.Add("a b,c%20#?ü.tar.gz", "my env,#%")
	f.Fuzz(func(t *testing.T, name, fragment string) {
		if u, err := ParseUpload("upload://" + digestA + name); err == nil && strings.ContainsAny(u.Name, "/\x00") {
			t.Errorf("accepted %q", u.Name)
		}
		if CheckUploadName(name) != nil {
			return
		}
		want := Upload{digestA, name, fragment}
		if got, err := ParseUpload(want.URL()); err != nil || got != want || strings.Contains(want.URL(), ",") {
			t.Errorf("%s is %+v, %v", want.URL(), got, err)
		}
	})
}

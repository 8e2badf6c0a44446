package storage

import (
	"regexp"
	"strings"
	"testing"
)

// The results are paths of stored data, so they must never change.
func TestLayout(t *testing.T) {
	for _, c := range [][3]string{
		{"ana", "default", "users/ana/default"},
		{"ana@example.com", "etl-1.2_b", "users/ana@example.com/etl-1.2_b"},
		{"ana\x007", "default", "users/ana+7/default"},
		{"ana+7", "default", "users/ana~2B7/default"},
		{"..", ".", "users/~2E./~2E"},
		{"a/../b c", "é", "users/a~2F..~2Fb~20c/~C3~A9"},
		{"", "x", "users/~~e3b0c44298fc1c149afbf4c8996fb92427ae41e4649b934ca495991b7852b855/x"},
	} {
		if got := ServerDir(c[0], c[1]); got != c[2] {
			t.Errorf("ServerDir(%q, %q) = %q, want %q", c[0], c[1], got, c[2])
		}
	}
	if got := GroupDir("/data team"); got != "groups/~2Fdata~20team" {
		t.Errorf("GroupDir = %q", got)
	}
}

func FuzzName(f *testing.F) {
	long := strings.Repeat("é", 128)
	for _, c := range [][2]string{{"..", "~2E."}, {"a\x001", "a+1"}, {long + "a", long + "b"}, {"", "~"}} {
		f.Add(c[0], c[1])
	}
	safe := regexp.MustCompile(`^[\w@+~-][\w@+~.-]{0,199}$`)
	f.Fuzz(func(t *testing.T, a, b string) {
		if !safe.MatchString(Name(a)) {
			t.Errorf("Name(%q) = %q", a, Name(a))
		}
		if a != b && Name(a) == Name(b) {
			t.Errorf("%q and %q share the directory %q", a, b, Name(a))
		}
	})
}

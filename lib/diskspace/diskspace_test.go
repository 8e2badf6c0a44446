package diskspace

import "testing"

func TestOf(t *testing.T) {
	if s, err := Of(t.TempDir()); err != nil || s.UsedShare() < 0 || s.UsedShare() > 1 || s.Size < 1<<20 {
		t.Errorf("%+v, %v", s, err)
	}
	if _, err := Of("/no/such/directory"); err == nil {
		t.Error("no error for a missing directory")
	}
}

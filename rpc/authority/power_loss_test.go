package authority

import (
	"reflect"
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestCredentialsSurvivePowerLoss(t *testing.T) {
	t.Parallel()
	disk := powerloss.Mount(t)
	dir := disk.Path("new/data/security")
	issuer, err := New()
	scope.Must(t, err)
	c, err := issuer.Credentials(Master, "m1")
	scope.Must(t, err)
	rotate := func(b Bundle) (Bundle, error) {
		b.Revision, b.SparkSecret = b.Revision+1, NewSparkSecret()
		return b, nil
	}
	renew := func() error {
		key, request, err := NewRequest()
		scope.Must(t, err)
		certificate, err := issuer.Issue(request, Master, "m1")
		scope.Must(t, err)
		return c.Renew(key, certificate, c.Bundle())
	}
	for i, write := range []func() error{
		func() error { return c.Store(dir) }, func() error { return c.Change(rotate) }, renew,
	} {
		scope.Must(t, write())
		disk.Cut()
		loaded, err := Load(dir)
		scope.Must(t, err)
		if !reflect.DeepEqual(loaded.Bundle(), c.Bundle()) {
			t.Errorf("after write %d, the cluster's keys differ", i)
		}
		if !loaded.current.Load().own.Leaf.Equal(c.current.Load().own.Leaf) {
			t.Errorf("after write %d, the certificate differs", i)
		}
	}
}

package userlogin

import (
	"testing"

	"github.com/firesteel/firesteel/test/harness/powerloss"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

func TestLoginAndLogoutSurvivePowerLoss(t *testing.T) {
	disk := powerloss.Mount(t)
	t.Setenv("XDG_CONFIG_HOME", disk.Path("new/config"))
	_, err := Add(Login{Token: "token", Cluster: "c1"})
	scope.Must(t, err)
	disk.Cut()
	if l, err := For(nil); err != nil || l.Token != "token" || l.Cluster != "c1" {
		t.Fatalf("login = %+v, %v; want the stored one", l, err)
	}
	_, err = Remove(nil)
	scope.Must(t, err)
	disk.Cut()
	disk.Lacks("new/config/firesteel/login.json")
}

package config

import (
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/internal/config/appconf"
)

func TestOIDC(t *testing.T) {
	t.Parallel()
	host := "localhost"
	load := func(options ...string) (Master, error) {
		const prefix = "-Dspark.firesteel.ui.oidc."
		text := prefix + strings.Join(options, " "+prefix)
		return LoadMaster(MasterFlags{Host: &host}, Env{"SPARK_MASTER_OPTS": text})
	}
	m, err := load("issuer=https://id.example", "clientId=spark", "clientSecret=s",
		"roles=operator=ana,@oncall;viewer=*")
	want := OIDC{Issuer: "https://id.example", ClientID: "spark", ClientSecret: "s",
		Scopes: []string{"profile", "email"}, UserClaim: "preferred_username", GroupsClaim: "groups",
		Roles: map[string][]string{"operator": {"ana", "@oncall"}, "viewer": {"*"}}}
	if err != nil || !reflect.DeepEqual(m.OIDC, want) {
		t.Errorf("got  %+v, %v\nwant %+v", m.OIDC, err, want)
	}
	for _, s := range m.Settings() {
		if strings.HasSuffix(s.Name, "clientSecret") && s.Value != Redacted {
			t.Errorf("the secret is shown: %+v", s)
		}
	}
	for _, bad := range [][]string{
		{"issuer=https://id.example"}, {"issuer=https://id.example", "clientId=c"},
		{"issuer=id.example", "clientId=c", "roles=viewer=*"}, {"roles=master=eve"}, {"roles=ana"},
	} {
		if _, err := load(bad...); !errors.Is(err, ErrInvalid) {
			t.Errorf("%q: %v", bad, err)
		}
	}
}

func TestOIDCRolesWithSeparatorsInNames(t *testing.T) {
	t.Parallel()
	for roles, want := range map[string]string{
		`operator=@Spark Operators, ana;`:            `["@Spark Operators" "ana"]`,
		`operator=@"CN=Spark,OU=Groups;x",YWJj==`:    `["@CN=Spark,OU=Groups;x" "YWJj=="]`,
		`operator=@CN=Spark,OU=Groups`:               "quote names that contain commas",
		`operator=ana,viewer=*`:                      "Separate roles with semicolons",
		`viewer=*;operator=@"CN=Spark,OU=Groups,ana`: "closing quotation mark",
	} {
		r := &reader{conf: NewConf(map[string]string{appconf.UIOIDCIssuerKey: "https://id.example", keyOIDCClient: "c",
			KeyOIDCRoles: roles}, nil)}
		got := fmt.Sprintf("%q", r.oidc().Roles["operator"])
		if err := r.err(); err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, want) {
			t.Errorf("%s: %s", roles, got)
		}
	}
}

package token

import "testing"

func TestInConnectVariable(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		name, value string
		want        bool
	}{
		{"SPARK_CONNECT_AUTHENTICATE_TOKEN", "fs-user-a", true},
		{"SPARK_CONNECT_AUTHENTICATE_TOKEN", "of another server", false},
		{"SPARK_REMOTE", "sc://m1/;use_ssl=true;token=fs-user-a", true},
		{"SPARK_REMOTE", "sc://m1/;use_ssl=true", false},
		{"OTHER", "fs-user-a", false},
	} {
		if got := InConnectVariable(c.name, c.value); got != c.want {
			t.Errorf("%s=%s: %t, want %t", c.name, c.value, got, c.want)
		}
	}
}

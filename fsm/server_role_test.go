package fsm

import "testing"

func TestRoleOfAServerFromAnEarlierFormat(t *testing.T) {
	t.Parallel()
	for name, want := range map[string]ServerRole{
		"etl":                {Name: "etl"},
		"etl@sales":          {Name: "etl", Catalog: "sales"},
		"etl+3fa9c21e":       {Name: "etl", Purpose: ForJobs},
		"etl@sales+3fa9c21e": {Name: "etl", Catalog: "sales", Purpose: ForJobs},
	} {
		service := Server{Key: ServerKey{Kind: ConnectServer, Name: name}}
		if got := service.Role(); got != want {
			t.Errorf("role of %s = %+v, want %+v", name, got, want)
		}
	}
}

package ui

import (
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/worker/launch"
)

func TestRestrictedUsersSeeNoCommandsOrMessages(t *testing.T) {
	t.Parallel()
	status := Status{
		Finished: []launch.ExecutorInfo{{
			Spec:   launch.ExecutorSpec{AppID: "app-1", Command: messages.Command{Arguments: []string{"private"}}},
			Report: launch.ExecutorReport{State: fsm.ExecutorFailed, Message: "private"},
		}},
		FinishedDrivers: []launch.DriverInfo{{Report: launch.DriverReport{State: fsm.DriverError, Message: "private"}}},
	}
	u := &Server{cfg: Config{Status: func() Status { return status }}}
	for _, role := range []fsm.Role{fsm.RoleSubmitter, fsm.RoleOperator} { // the first must not change the status
		ctx := access.WithCaller(t.Context(), &access.Caller{Role: role, User: "bob", Managed: true})
		for _, path := range []string{"/", "/json/"} {
			response := httptest.NewRecorder()
			u.handler().ServeHTTP(response, httptest.NewRequestWithContext(ctx, http.MethodGet, path, nil))
			body := response.Body.String()
			if !strings.Contains(body, "app-1") || strings.Contains(body, "private") != (role == fsm.RoleOperator) {
				t.Errorf("%s for a %s: %s", path, role, body)
			}
		}
	}
}

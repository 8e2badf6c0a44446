package services

import (
	"bytes"
	"fmt"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/jvm/servicejar"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// runWithoutNewSession makes a server ready. If it is old, it does not know the session "new-session".
func (c *cluster) runWithoutNewSession(server Server, j *jvm) Server {
	c.launch(server.ID, 512, c.listen(func(request []byte) ([]byte, error) {
		if bytes.Contains(request, []byte("new-session")) && j.isOld {
			return nil, status.Error(codes.Internal, "[INVALID_HANDLE.SESSION_NOT_FOUND]")
		}
		return j.answer(request)
	}))
	return server
}

func TestOlderServerKeepsOnlyItsOpenSessions(t *testing.T) {
	t.Parallel()
	for _, test := range []struct {
		name, session                     string
		isOld, onePython, isJob, accepted bool
	}{
		{name: "notebook on a current server", session: "new-session", accepted: true},
		{name: "job on a current server", session: "new-session", isJob: true, accepted: true},
		{name: "notebook", session: "new-session", isOld: true},
		{name: "job", session: "new-session", isOld: true, isJob: true},
		{name: "open notebook", session: "open-session", isOld: true, accepted: true},
		{name: "open notebook with one Python", session: "open-session", isOld: true, onePython: true, accepted: true},
	} {
		t.Run(test.name, func(t *testing.T) {
			c := newSharingCluster(t)
			server := c.runWithoutNewSession(c.serverFor(specWith("")), &jvm{isOld: test.isOld})
			if test.onePython {
				delete(c.Properties(server), servicejar.SessionPythonProperty)
			}
			o := Opening{Spec: specWith(""), User: "ana", Session: test.session}
			if test.isJob {
				o.Spec = c.runWith("")
			}
			_, err := c.Configure(t.Context(), server, o)
			remedy := "stop it with clusterctl connect stop " + server.ID
			isRefused := fsm.IsRefusal(err) && strings.Contains(fmt.Sprint(err), remedy)
			if test.accepted && err != nil {
				t.Errorf("error = %v, want none", err)
			}
			if !test.accepted && !isRefused {
				t.Errorf("error = %v, want a refusal with %q", err, remedy)
			}
		})
	}
}

func TestOwnServerOfAJobNeedsOnlySessionPython(t *testing.T) {
	t.Parallel()
	c := newCleanCluster(t, 0)
	c.worker("w", 8, "4.3")
	o := Opening{Spec: c.runWith(""), User: "ana", Session: "new-session"}
	server := c.runWithoutNewSession(c.serverFor(o.Spec), &jvm{isOld: true})
	if err := c.checkServerRelease(t.Context(), server, o); err != nil {
		t.Errorf("on a server with one cache: %v", err)
	}
	c.Properties(server)[servicejar.SessionPythonProperty] = "false"
	if err := c.checkServerRelease(t.Context(), server, o); !fsm.IsRefusal(err) {
		t.Errorf("on a server with one Python environment: error = %v, want a refusal", err)
	}
}

package sparkrpc

import (
	"bytes"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/fsm/history"
	"github.com/firesteel/firesteel/master/peers"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/releases"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// connectDriver returns a driver's connection to a new master, and the registration that it would send.
func connectDriver(t *testing.T, m *fsmtest.Machine, e rpcenv.Endpoint) (*rpcenv.Peer, messages.Message) {
	table := releases.Tables()[0]
	_, master := serve(t, "Master", newEndpoint(t, m, true), 0)
	driver, address := serve(t, peers.Driver, e, table.Newest().ProbeSUID)
	p, err := driver.Dial(t.Context(), master, rpcenv.Dialect{Table: table})
	scope.Must(t, err)
	t.Cleanup(p.Close)
	_, err = peers.Exists(t.Context(), p, "Master")
	scope.Must(t, err)
	return p, registrationOn(t, p, address, "")
}

// encodeRenamed encodes a message in which a name, unless it is "", is changed to upper case.
func encodeRenamed(t *testing.T, p *rpcenv.Peer, msg messages.Message, name string) []byte {
	payload, err := rpcenv.Encode(msg, p.Dialect())
	scope.Must(t, err)
	return bytes.ReplaceAll(payload, []byte(name), []byte(strings.ToUpper(name)))
}

func TestRejectedRequestIsRecordedOnce(t *testing.T) {
	t.Parallel()
	for reason, c := range map[string]struct {
		profile int
		renamed string
		cleared bool // by a valid RequestExecutors
	}{
		"malformed spark message": {renamed: "ResourceProfile", cleared: true},
		"profile -1":              {profile: -1, cleared: true},
		"unsupported request":     {renamed: "RequestExecutors"},
	} {
		t.Run(reason, func(t *testing.T) {
			m := fsmtest.New(t)
			p, registration := connectDriver(t, m, silent{})
			scope.Must(t, p.Send("Master", registration))
			var id string
			for id == "" {
				for _, event := range m.Events() {
					if event.Kind == fsm.AppChanged {
						id = event.App.ID
					}
				}
			}
			request := func(profile int) messages.Message {
				return &messages.RequestExecutors{AppID: id,
					Totals: []messages.ProfileTotal{{Profile: messages.ResourceProfile{ID: profile}, Total: 1}}}
			}
			for range 5 {
				reply, err := p.AskPayload(t.Context(), "Master", encodeRenamed(t, p, request(c.profile), c.renamed))
				if err == nil && reply.(*messages.Boolean).Value {
					t.Fatal("the request was accepted")
				}
			}
			events := m.State().History().Events(history.EventFilter{Kinds: []history.Kind{history.RequestRejected}})
			if len(events) != 1 || events[0].App != id || !strings.Contains(events[0].Text(), reason) {
				t.Errorf("events = %+v, want one of %s with the reason", events, id)
			}
			if a, _ := m.State().App(id); a.Rejection == nil || !strings.Contains(a.Rejection.Reason, reason) {
				t.Errorf("rejection = %+v, want the reason", a.Rejection)
			}
			_, err := p.Ask(t.Context(), "Master", request(0))
			scope.Must(t, err)
			if a, _ := m.State().App(id); (a.Rejection == nil) != c.cleared {
				t.Errorf("rejection after a valid request = %+v, want cleared = %v", a.Rejection, c.cleared)
			}
		})
	}
}

func TestDriverIsToldOfAnUnreadableRegistration(t *testing.T) {
	t.Parallel()
	driver := removals{reasons: make(chan string, 1)}
	p, registration := connectDriver(t, fsmtest.New(t), driver)
	scope.Must(t, p.SendPayload("Master", encodeRenamed(t, p, registration, "ResourceProfile")))
	if got := <-driver.reasons; !strings.Contains(got, "malformed spark message") {
		t.Errorf("reason = %q, want that the message is malformed", got)
	}
}

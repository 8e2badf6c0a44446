package fsm

import (
	"fmt"
	"testing"
)

func (h *harness) wantLoggedOut(user string, session EndedSession, want bool) {
	h.t.Helper()
	if got := h.m.State().LoggedOut(user, session); got != want {
		h.t.Errorf("LoggedOut(%s, %+v) = %t, want %t", user, session, got, want)
	}
}

func TestLogoutEndsOneSessionUntilItExpires(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	laptop, phone := EndedSession{"laptop", 100}, EndedSession{"phone", 90}
	h.do(&LogOut{User: "ana", Session: laptop, At: 1}, nil)
	h.wantLoggedOut("ana", laptop, true)
	h.wantLoggedOut("ana", phone, false)
	h.wantLoggedOut("ben", laptop, false)
	h.refused(CodeInvalid, &LogOut{User: "ana"})

	h.do(&LogOut{User: "ben", Session: EndedSession{"a", 200}, At: 99}, nil)
	h.wantLoggedOut("ana", laptop, true)
	h.do(&LogOut{User: "ben", Session: EndedSession{"b", 200}, At: 100}, nil)
	if users := h.m.State().logouts.Len(); users != 1 {
		t.Errorf("%d users have logouts after the first one's have expired, want 1", users)
	}
}

func TestManyLogoutsReviveNoSession(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	session := func(n int) EndedSession { return EndedSession{fmt.Sprint(n), int64(1000 + n)} }
	for n := range 2 * maxEndedSessions {
		h.do(&LogOut{User: "ana", Session: session(n), At: 1}, nil)
	}
	for n := range 2 * maxEndedSessions {
		h.wantLoggedOut("ana", session(n), true)
	}
	h.wantLoggedOut("ana", session(2*maxEndedSessions), false)
	h.wantLoggedOut("ben", session(0), false)
}

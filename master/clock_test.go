package master

import (
	"errors"
	"fmt"
	"net"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/master/quorum/clockskew"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
)

func TestMastersWithCertificatesOfAnotherDateFormAQuorum(t *testing.T) {
	t.Parallel()
	yearAgo, ahead := time.Now().AddDate(-1, 0, 0), time.Now().AddDate(0, 0, 21)
	credentials := map[string]*authority.Credentials{}
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(yearAgo.Round(0))) // in virtual time
		a := newAuthority(t)
		for _, id := range []string{"m1", "m2"} {
			credentials[id] = credentialsOf(t, a, authority.Master, id)
		}
		time.Sleep(time.Until(ahead.Round(0)))
		credentials["m3"] = credentialsOf(t, a, authority.Master, "m3")
	})
	for _, m := range openThree(t, func(cfg *Config) { cfg.Credentials = credentials[cfg.ID] }) {
		if err := m.quorum.Propose(t.Context(), &fsm.RecordAction{Action: "test"}, nil); err != nil {
			t.Errorf("%s: %v", m.cfg.ID, err)
		}
	}
}

// The other masters keep the certificates that they would have if this master's clock were wrong.
func TestCertificatesRevealAClockThatCannotBeCompared(t *testing.T) {
	t.Parallel()
	for direction, days := range map[string]int{"ahead of": -40, "behind": 21} {
		t.Run(direction, func(t *testing.T) {
			t.Parallel()
			var a *authority.Authority
			var theirs *authority.Credentials
			yearAgo, issued := time.Now().AddDate(-1, 0, 0), time.Now().AddDate(0, 0, days)
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(yearAgo.Round(0))) // in virtual time
				a = newAuthority(t)
				time.Sleep(time.Until(issued.Round(0)))
				theirs = credentialsOf(t, a, authority.Master, "m2")
			})
			plain, err := net.Listen("tcp", "127.0.0.1:0")
			if err != nil {
				t.Fatal(err)
			}
			defer plain.Close()
			go func() {
				if conn, err := theirs.Listen(plain, nil).Accept(); err == nil {
					_, _ = conn.Read(make([]byte, 1)) // the handshake fails
					conn.Close()
				}
			}()
			_, err = credentialsOf(t, a, authority.Master, "m1").Dial(t.Context(), plain.Addr().String())
			closest, ok := authority.MasterClock(err, "m2")
			want := issued
			if days < 0 {
				want = issued.Add(authority.MachineValidity - time.Hour)
			}
			if !ok || closest.Sub(want).Abs() > time.Minute {
				t.Errorf("got %s, want %s: %v", closest, want, err)
			}
			if _, ok := authority.MasterClock(err, "m3"); ok {
				t.Error("the certificate of m2 was taken for that of m3")
			}
		})
	}
}

func TestRemovedMasterIsRevokedHoweverLongAgo(t *testing.T) {
	t.Parallel()
	m := openOne(t, func(cfg *Config) { cfg.Credentials = credentialsOf(t, newAuthority(t), authority.Master, cfg.ID) })
	removed := time.UnixMilli(time.Now().AddDate(-1, 0, 0).UnixMilli())
	if err := m.quorum.Propose(t.Context(), &fsm.RemoveMaster{ID: "m4", At: removed.UnixMilli()}, nil); err != nil {
		t.Fatal(err)
	}
	eventually(t, m, "it is revoked", func(*fsm.State) bool {
		return !m.certificates.Server().RevokedUntil("master m4").Before(removed)
	})
}

func TestMasterWithAWrongClockNeitherLeadsNorIssues(t *testing.T) {
	t.Parallel()
	var ahead atomic.Value // ID of the master
	a := newAuthority(t)
	masters := openThree(t, func(cfg *Config) {
		id := cfg.ID
		cfg.Credentials = credentialsOf(t, a, authority.Master, id)
		cfg.wallClock = func() time.Time {
			if ahead.Load() == id {
				return time.Now().Add(21 * 24 * time.Hour)
			}
			return time.Now()
		}
	})
	m := leaderOf(t, masters)
	_, request, err := authority.NewRequest()
	if err != nil {
		t.Fatal(err)
	}
	issue := func() error {
		_, err := m.certificates.Server().Own(t.Context(), &clusterpb.RenewRequest{CertificateRequest: request})
		return err
	}
	write := func() error { return m.quorum.Propose(t.Context(), &fsm.RecordAction{Action: "test"}, nil) }
	tokens := map[time.Duration]string{}
	for _, ttl := range []time.Duration{0, time.Hour} {
		text, record, err := token.New(token.Spec{Role: fsm.RoleViewer, User: "ana", Fingerprint: a.Fingerprint(),
			At: time.Now(), TTL: ttl})
		if err = errors.Join(err, m.quorum.Propose(t.Context(), &fsm.CreateToken{Token: record}, nil)); err != nil {
			t.Fatal(err)
		}
		tokens[ttl] = text
	}
	errOf := func(_ any, err error) error { return err }
	dated := func() map[string]error {
		return map[string]error{
			"issue": issue(), "write": write(),
			"token":   errOf(m.people.Identify(t.Context(), tokens[time.Hour])),
			"session": errOf(m.people.Sign(access.Session{})),
			"upload":  errOf(m.jobs.PutUpload(t.Context(), &clusterpb.StoredFile{Size: 1}, strings.NewReader("x"))),
		}
	}

	ahead.Store(m.cfg.ID)
	next := leaderOf(t, slices.DeleteFunc(slices.Clone(masters), func(o *Master) bool { return o == m }))
	eventually(t, next, "the status has the cause", func(*fsm.State) bool {
		return slices.ContainsFunc(next.quorum.Masters().Masters, func(o view.MasterInfo) bool {
			return o.ID == m.cfg.ID && strings.Contains(o.Problem, "504h0m0s ahead")
		})
	})
	if _, err := m.people.Identify(t.Context(), tokens[0]); err != nil {
		t.Errorf("a token that does not expire: %v", err)
	}
	rejected := dated()
	rejected["ready"] = m.ready(t.Context())
	rejected["backup"] = errOf(m.backupFiles(t.Context(), m.fsm.State(), false))
	for what, err := range rejected {
		if err == nil || !strings.Contains(err.Error(), clockskew.ErrSkewed.Error()) {
			t.Errorf("%s: %v", what, err)
		}
	}
	scraped := httptest.NewRecorder()
	m.metrics.Handler(nil).ServeHTTP(scraped, httptest.NewRequest("GET", "/metrics", nil))
	for _, want := range []string{"firesteel_clock_skew_seconds 1.814",
		fmt.Sprint(`expiry_timestamp_seconds{certificate="host"} `, float64(m.cfg.Credentials.Expires().Unix()))} {
		if !strings.Contains(scraped.Body.String(), want) {
			t.Errorf("the metrics lack %s", want)
		}
	}
	ahead.Store("")
	for what, err := range dated() {
		if err != nil {
			t.Errorf("%s after the correction: %v", what, err)
		}
	}
}

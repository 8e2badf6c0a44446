package replay

import (
	"context"
	"testing"

	"github.com/firesteel/firesteel/fsm"
)

func TestEachItemOfARetryTakesEffectOnce(t *testing.T) {
	m := fsm.New(fsm.Config{})
	m.Apply(1, 1, [][]byte{fsm.Encode(&fsm.RaiseFormat{To: fsm.NewestFormat()}, "")})
	revoke := func(id string, subjects ...string) {
		ctx := context.WithValue(t.Context(), scopeKey{},
			&attempt{Attempt: fsm.Attempt{Key: "key", ID: id, At: 1, Expires: 100}})
		for _, subject := range subjects {
			c := &fsm.RevokeCertificate{Certificate: fsm.RevokedCertificate{Serial: id + subject, Subject: subject,
				At: 1, Expires: 100}}
			if err := Commit(ForItem(ctx, subject), c, func(a *fsm.Attempt) error {
				results := m.Apply(m.State().Index()+1, 1, [][]byte{fsm.Request{Attempt: a}.Encode(c)})
				return fsm.DecodeResult(results[0], nil)
			}); err != nil {
				t.Fatal(err)
			}
		}
	}
	revoke("1", "a")
	revoke("2", "b", "a")
	var serials string
	for r := range m.State().RevokedCertificates() {
		serials += r.Serial
	}
	if serials != "1a2b" {
		t.Errorf("revoked are %s, want a by attempt 1 and b by attempt 2", serials)
	}
}

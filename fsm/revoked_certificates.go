package fsm

import (
	"fmt"
	"iter"
	"strings"

	"github.com/firesteel/firesteel/fsm/history"
)

// RevokedCertificate is a machine's certificate that is no longer accepted.
type RevokedCertificate struct {
	Serial  string          `cbor:"1,keyasint"`           // hexadecimal
	Subject string          `cbor:"2,keyasint,omitempty"` // whose it was, such as "worker worker-1"
	At      int64           `cbor:"3,keyasint"`
	Expires int64           `cbor:"4,keyasint"` // of the certificate: the record is kept while that is renewable
	By      *history.Origin `cbor:"5,keyasint,omitempty"`
}

const maxRevokedCertificates = 10_000

// keepsRevokedMasters makes the revocation of a master permanent, because a master renews its own expired
// certificate.
const keepsRevokedMasters behaviour = "keeps revoked masters"

// RevokedCertificates returns them by serial number.
func (s *State) RevokedCertificates() iter.Seq[*RevokedCertificate] { return all(s.revoked) }

// RevokeCertificate revokes a machine's certificate.
type RevokeCertificate struct {
	Certificate RevokedCertificate `cbor:"1,keyasint"`
}

func (r *RevokedCertificate) check() error {
	if r.Serial == "" || len(r.Serial)+len(r.Subject) > maxTokenText {
		return fmt.Errorf("a revoked certificate needs a serial number, and its texts have at most %d bytes",
			maxTokenText)
	}
	return nil
}

func (c *RevokeCertificate) apply(t *txn) (any, *Refusal) {
	r := c.Certificate
	r.By = t.origin
	if err := r.check(); err != nil {
		return nil, refuse(CodeInvalid, "%v", err)
	}
	kept, horizon := 0, t.renewableSince(r.At)
	for _, old := range list(&t.revoked, nil) {
		if old.Expires <= horizon && !(t.does(keepsRevokedMasters) && strings.HasPrefix(old.Subject, "master ")) {
			t.revoked.Delete([]byte(old.Serial))
		} else {
			kept++
		}
	}
	if _, again := t.revoked.Get([]byte(r.Serial)); again {
		return nil, nil
	}
	if kept >= maxRevokedCertificates {
		return nil, refuse(CodeInvalid, "%d certificates are revoked: replace the cluster's authority instead", kept)
	}
	t.revoked.Insert([]byte(r.Serial), &r)
	return nil, nil
}

func (t *txn) restoreRevoked(r *RevokedCertificate) error {
	if err := r.check(); err != nil {
		return err
	}
	t.revoked.Insert([]byte(r.Serial), r)
	return nil
}

func (c *RevokeCertificate) action(any) (action, subject string) {
	return "certs revoke", c.Certificate.Serial + " " + c.Certificate.Subject
}

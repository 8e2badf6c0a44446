package authority

import (
	"encoding/hex"
	"errors"
	"testing"
	"time"
)

func TestSealedValueNeedsItsKeyAndLabel(t *testing.T) {
	b := newBundle(t)
	id, sealed, err := b.Seal([]byte("hunter2"), []byte("ana"), time.Now())
	if err != nil {
		t.Fatal(err)
	}
	if got, err := b.Open(id, sealed, []byte("ana")); string(got) != "hunter2" {
		t.Errorf("got %q, %v", got, err)
	}
	if got, err := b.Open(id, sealed, []byte("bob")); err == nil {
		t.Errorf("another label opens it: %q", got)
	}
	if _, err := newBundle(t).Open(id, sealed, []byte("ana")); !errors.Is(err, ErrKeyMissing) {
		t.Errorf("another cluster gets %v", err)
	}
}

// Later releases must read what is stored now.
func TestSealedFormatNeverChanges(t *testing.T) {
	b := Bundle{DerivationKeys: []DerivationKey{{Key: "key"}}}
	sealed, _ := hex.DecodeString("303132333435363738396162d72446153631a5d8310437451ad38ae9014f96261d05e4")
	if got, err := b.Open(keyID("key"), sealed, []byte("label")); string(got) != "hunter2" {
		t.Errorf("got %q, %v", got, err)
	}
}

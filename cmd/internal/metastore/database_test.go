package metastore

import (
	"encoding/base64"
	"testing"
)

// The tests with PostgreSQL and Spark are in test/e2e/recipes_catalog_test.go.

// The password and the salt are those of the example in RFC 7677.
func TestSCRAMVerifier(t *testing.T) {
	salt, err := base64.StdEncoding.DecodeString("W22ZaJ0SNY7soEsUEjb6gQ==")
	if err != nil {
		t.Fatal(err)
	}
	const want = "SCRAM-SHA-256$4096:W22ZaJ0SNY7soEsUEjb6gQ==$WG5d8oPm3OtcPnkdi4Uo7BkeZkBFzpcXkuLmtbsT4qY=:" +
		"wfPLwcE6nTWhTAmQ7tl2KeoiWGPlZqQxSrmfPwDl2dU="
	if got, err := scramVerifier("pencil", salt); err != nil || got != want {
		t.Errorf("got %s, %v", got, err)
	}
}

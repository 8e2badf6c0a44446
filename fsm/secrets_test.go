package fsm

import (
	"fmt"
	"slices"
	"testing"
)

func setSecret(user, group, name, ciphertext string) *SetSecret {
	return &SetSecret{Secret{ID: SecretID{user, group, name}, KeyID: "key", Ciphertext: []byte(ciphertext), Updated: 1}}
}

func (h *harness) wantSecrets(want ...string) {
	h.t.Helper()
	var got []string
	for s := range h.m.State().Secrets() {
		got = append(got, fmt.Sprintf("%s:%s=%s", s.ID.User, s.ID.Reference(), s.Ciphertext))
	}
	if !slices.Equal(got, want) {
		h.t.Errorf("the secrets are %q, want %q", got, want)
	}
}

func TestSecretsEndWithTheirUser(t *testing.T) {
	h := newHarness(t)
	h.refusedFor(UserNotFound, setSecret("ana", "", "db", "1"))
	for _, name := range []string{"ana", "anabel"} {
		h.do(addUser(name, RoleSubmitter, name), nil)
		h.do(setSecret(name, "", "db", "1"), nil)
	}
	h.do(setSecret("", "ana", "db", "2"), nil)
	h.do(setSecret("ana", "", "db", "3"), nil)
	h.restored().wantSecrets("ana:db=3", "anabel:db=1", ":ana/db=2")

	h.do(&RemoveUser{"ana", 20}, nil)
	h.do(addUser("ana", RoleSubmitter, "again"), nil)
	h.wantSecrets("anabel:db=1", ":ana/db=2")
	h.refusedFor(SecretNotFound, &RemoveSecret{SecretID{User: "ana", Name: "db"}})
	h.do(&RemoveSecret{SecretID{Group: "ana", Name: "db"}}, nil)
	h.wantSecrets("anabel:db=1")
}

func TestSecretLimits(t *testing.T) {
	h := newHarness(t)
	h.refusedFor(SecretInvalid, setSecret("", "", "db", "1"))
	h.refusedFor(SecretInvalid, setSecret("ana", "etl", "db", "1"))
	h.refusedFor(SecretInvalid, setSecret("", "etl", "db", string(make([]byte, maxSecretRecord))))
	for i := range MaxSecretsPerOwner {
		h.do(setSecret("", "etl", fmt.Sprint(i), "1"), nil)
	}
	h.refusedFor(SecretLimit, setSecret("", "etl", "more", "1"))

	tx := h.m.State().begin()
	for i := range MaxSecrets - MaxSecretsPerOwner - 1 {
		if err := tx.restoreSecret(&setSecret("", fmt.Sprint(i), "db", "1").Secret); err != nil {
			t.Fatal(err)
		}
	}
	h.m.state.Store(tx.commit())
	h.do(setSecret("", "ml", "last", "1"), nil)
	h.refusedFor(SecretLimit, setSecret("", "ml", "more", "1"))
	h.do(setSecret("", "etl", "0", "replaced"), nil)
}

func TestRestoreAddsSecretsOfTheSameUsers(t *testing.T) {
	h := newHarness(t)
	for _, name := range []string{"ana", "bob", "cy", "di"} {
		h.do(addUser(name, RoleSubmitter, name), nil)
		h.do(setSecret(name, "", "db", "old"), nil)
	}
	h.do(setSecret("", "etl", "db", "old"), nil)
	saved := h.snapshot()

	empty := newHarness(t)
	empty.restore(saved)
	empty.wantSecrets("ana:db=old", "bob:db=old", "cy:db=old", "di:db=old", ":etl/db=old")

	h.do(setSecret("ana", "", "db", "new"), nil)
	h.do(&RemoveSecret{SecretID{User: "bob", Name: "db"}}, nil)
	h.do(&RemoveUser{"cy", 20}, nil)
	h.do(&RemoveUser{"di", 20}, nil)
	again := addUser("di", RoleSubmitter, "again")
	again.At = 30
	h.do(again, nil)
	h.restore(saved)
	h.wantSecrets("ana:db=new", "bob:db=old", ":etl/db=old")
}

func TestSecretsAvoidStockWorkers(t *testing.T) {
	with := Admission{Secrets: []string{"PGPASSWORD=db"}}
	for _, shape := range []Shape{(&Driver{Admission: with}).Shape(), (&App{Admission: with}).Shape(&Profile{})} {
		if (&Worker{Kind: WorkerJVM}).HasLabels(shape.Labels) ||
			!(&Worker{Kind: WorkerFiresteel}).HasLabels(shape.Labels) {
			t.Errorf("the labels %q do not select Firesteel workers", shape.Labels)
		}
	}
}

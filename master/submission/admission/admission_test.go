package admission

import (
	"context"
	"errors"
	"fmt"
	"reflect"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/spark/messages"
)

func TestRequestOfASparkApplication(t *testing.T) {
	t.Parallel()
	got := FromExecutorCommand(messages.Command{
		Environment: map[string]string{"FIRESTEEL_QUEUE": " etl ", "FIRESTEEL_PRIORITY": "-3",
			"FIRESTEEL_LABELS": "ssd, gpu", "FIRESTEEL_VIEW_USERS": "eve"},
		JavaOpts: []string{"-Dfiresteel.spark.ui.view.acls=old", "-Dfiresteel.spark.ui.view.acls=bob, carol",
			"-Dfiresteel.spark.ui.view.acls.groups=${spark.ui.view.acls.groups}"},
	})
	want := Request{Queue: "etl", Priority: "-3", Labels: []string{"ssd", "gpu"},
		ViewUsers: []string{"bob", "carol", "eve"}}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

func TestQueueSettingsInOrderOfPrecedence(t *testing.T) {
	t.Parallel()
	keys := []string{"spark.firesteel.queue", "spark.executorEnv.FIRESTEEL_QUEUE", "spark.yarn.queue"}
	settings := map[string]string{keys[0]: keys[0], keys[1]: keys[1], keys[2]: keys[2]}
	for _, want := range keys {
		if got := FromSettings(func(key string) string { return settings[key] }).Queue; got != want {
			t.Errorf("got the value of %s, want that of %s", got, want)
		}
		delete(settings, want)
	}
}

func TestInvalidRequestsAreRejected(t *testing.T) {
	t.Parallel()
	var many []string
	for i := range 10_000 {
		many = append(many, fmt.Sprint("user", i))
	}
	gate := Gate{State: fsm.New(fsm.Config{}).State}
	for want, r := range map[string]Request{
		`invalid priority "high"`: {Priority: "high"},
		"invalid priority 99999":  {Priority: "99999"},
		"label":                   {Labels: []string{"two words"}},
		"viewers exceed 65536":    {ViewUsers: many},
		`invalid group "a\nb"`:    {ViewGroups: []string{"a\nb"}},
		`invalid user "xxx`:       {ViewUsers: []string{strings.Repeat("x", 1<<20)}},
	} {
		_, err := gate.Admit(t.Context(), Submitter{User: "ana"}, r)
		if fsm.RefusalCode(err) != fsm.CodeInvalid || !strings.Contains(err.Error(), want) || len(err.Error()) > 300 {
			t.Errorf("got %.400v, want a short refusal with %s", err, want)
		}
	}
}

// A master that may be behind must not reject what a newer state would admit.
func TestNoRejectionWithoutALeader(t *testing.T) {
	t.Parallel()
	noLeader := errors.New("no leader")
	gate := Gate{State: fsm.New(fsm.Config{}).State, ReadBarrier: func(context.Context) error { return noLeader }}
	if _, err := gate.Admit(t.Context(), Submitter{}, Request{Priority: "99999"}); !errors.Is(err, noLeader) {
		t.Errorf("got %v", err)
	}
}

func TestClaimedNameIsBoundedText(t *testing.T) {
	t.Parallel()
	by := Submitter{Claimed: "a\x1b\n\xffb" + strings.Repeat("é", 1000), Groups: []string{"admins"}}
	a, err := Gate{State: fsm.New(fsm.Config{}).State}.Admit(t.Context(), by, Request{})
	if want := "ab" + strings.Repeat("é", (maxName-5)/2); err != nil || a.Principal != want || a.Groups != nil {
		t.Errorf("got %+v, %v", a, err)
	}
}

func TestSparkACLsAreAccepted(t *testing.T) {
	t.Parallel()
	acl := "a\tb," + strings.Repeat("x", maxName+1)
	for i := range 3000 {
		acl += fmt.Sprint(",user", i)
	}
	r := FromSettings(func(key string) string { return map[string]string{"spark.ui.view.acls": acl}[key] })
	a, err := Gate{State: fsm.New(fsm.Config{}).State}.Admit(t.Context(), Submitter{User: "ana"}, r)
	if err != nil || len(a.ViewUsers) != 3000 {
		t.Errorf("got %d viewers, %v; want the 3000 valid names", len(a.ViewUsers), err)
	}
}

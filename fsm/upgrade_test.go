package fsm

import (
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

var (
	anasSchedule = ScheduleKey{Owner: "ana", Name: "etl"}
	converted    = UpgradeChange{Subject: "backup", Text: "converted"}
	pinned       = UpgradeChange{Subject: "schedule ana/etl", Text: "pinned"}
)

// beforeUpgrade returns a converted cluster in LiveFormat with a removed user's schedule, and its next command.
func beforeUpgrade(t *testing.T) (*harness, *FinishUpgrade) {
	h := firstFormat(t)
	h.do(&RaiseFormat{To: SameDefaultsFormat}, nil)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.putScheduleOf("ana")
	h.do(&RecordReply{Attempt: *ConversionAttempt(converted, 4)}, nil)
	h.do(&RemoveUser{Name: "ana", At: 5}, nil)
	return h, &FinishUpgrade{To: SameDefaultsFormat + 1, Basis: h.state().UpgradeBasis(), At: 9,
		Pins:    Pins{Schedules: []SchedulePin{{Key: anasSchedule, Properties: map[string]string{"new": "2"}}}},
		Changes: []UpgradeChange{pinned}}
}

func (h *harness) putScheduleOf(owner string) {
	spec := &ScheduleSpec{Cron: "0 0 * * *", TimeZone: "UTC", Properties: map[string]string{"old": "1"}}
	h.do(&PutSchedules{Owner: owner, At: 3, Schedules: []NewSchedule{{Name: "etl", Spec: spec,
		Catalog: &FixedCatalog{Name: "lake"}, Admission: Admission{Catalog: "lake"}}}}, nil)
}

func TestFinishUpgradeHappensOnce(t *testing.T) {
	t.Parallel()
	h, finish := beforeUpgrade(t)
	later := *finish
	later.Changes = nil
	later.Pins = Pins{Schedules: []SchedulePin{{Key: anasSchedule, Pause: true}}}
	for i, c := range []*FinishUpgrade{finish, &later} {
		var done UpgradeFinished
		if err := h.apply(Request{Origin: testOrigin()}.Encode(c), c, &done); err != nil {
			t.Fatal(err)
		}
		equal(t, "format that the command has found", done.Before, SameDefaultsFormat+i)
		h = h.restored()
	}
	s := h.state()
	sc, _ := s.Schedule(anasSchedule)
	equal(t, "properties", sc.Spec.Properties, map[string]string{"old": "1", "new": "2"})
	equal(t, "paused", sc.Paused, false)
	equal(t, "catalogs", []string{sc.Catalog.Name, sc.Admission.Catalog}, []string{"lake", "lake"})
	equal(t, "changes", s.LastUpgrade(), []UpgradeChange{converted, pinned})
	left, _ := s.Conversion()
	equal(t, "changes of the conversion", len(left), 0)
	equal(t, "audit entries", len(s.History().Audit(history.AuditFilter{})), 1)
}

func TestFinishUpgradeRejectsAnOutdatedPlan(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*harness){
		"schedule": func(h *harness) { h.putScheduleOf("") },
		"user":     func(h *harness) { h.do(addUser("bob", RoleSubmitter, "t2"), nil) },
		"catalog":  func(h *harness) { h.do(putCatalog("a", "etl", true, 0), nil) },
		"settings": func(h *harness) { h.do(&ChangeSettings{Set: map[string]string{"spark.a": "1"}}, nil) },
	} {
		h, finish := beforeUpgrade(t)
		change(h)
		h.refused(CodeInvalid, finish)
		equal(t, "format after a change of a "+name, h.state().Format(), SameDefaultsFormat)
	}
	h, finish := beforeUpgrade(t)
	h.do(&PauseSchedule{Key: anasSchedule, Paused: true, At: 6}, nil)
	h.do(finish, nil)
}

func TestFinishUpgradeRejectsAPinThatDoesNotFit(t *testing.T) {
	t.Parallel()
	h, finish := beforeUpgrade(t)
	finish.Pins.Schedules[0].Properties["new"] = strings.Repeat("x", MaxScheduleBytes)
	h.refused(CodeInvalid, finish)
	equal(t, "format", h.state().Format(), SameDefaultsFormat)
}

func TestConversionOutlastsOtherRequests(t *testing.T) {
	t.Parallel()
	h, _ := beforeUpgrade(t)
	const year = 365 * 24 * hourMS
	for _, key := range []string{"a", "b", "c"} {
		h.do(&RecordReply{Attempt: Attempt{Key: key, At: year, Expires: year + 1,
			Reply: make([]byte, maxKeyedBytes/2)}}, nil)
	}
	changes, at := h.state().Conversion()
	equal(t, "changes", changes, []UpgradeChange{converted})
	equal(t, "time", at, int64(4))
}

func TestRestoreBringsTheChangesOfItsBackup(t *testing.T) {
	t.Parallel()
	saved, finish := beforeUpgrade(t)
	saved.do(finish, nil)
	h, own := beforeUpgrade(t)
	own.Changes = []UpgradeChange{{Subject: "own"}}
	h.do(own, nil)
	h.restore(saved.snapshot())
	equal(t, "changes", h.state().LastUpgrade(), []UpgradeChange{converted, own.Changes[0], pinned})
}

// keptFinishedUpgrade returns a log in which an upgrade pins the schedule of a removed user.
func keptFinishedUpgrade(t *testing.T) keptLog {
	h, finish := beforeUpgrade(t)
	h.do(finish, nil)
	l := keptLog{Name: "finished upgrade"}
	l.add(h.log)
	return l
}

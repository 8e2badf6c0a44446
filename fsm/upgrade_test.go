package fsm

import (
	"testing"

	"github.com/firesteel/firesteel/fsm/history"
)

var anasSchedule = ScheduleKey{Owner: "ana", Name: "etl"}

// beforeUpgrade returns a converted cluster in LiveFormat with a schedule of ana, and the command that finishes it.
func beforeUpgrade(t *testing.T) (*harness, *FinishUpgrade) {
	h := firstFormat(t)
	h.do(&RaiseFormat{To: SameDefaultsFormat}, nil)
	h.do(addUser("ana", RoleSubmitter, "t1"), nil)
	h.putAnasSchedule("etl")
	converted := UpgradeChange{Subject: "backup", Text: "converted"}
	h.do(&RecordReply{Attempt: *ConversionAttempt(converted, 4)}, nil)
	return h, &FinishUpgrade{To: SameDefaultsFormat + 1, Basis: h.state().UpgradeBasis(), At: 9,
		Pins:    Pins{Schedules: []SchedulePin{{Key: anasSchedule, Properties: map[string]string{"new": "2"}}}},
		Changes: []UpgradeChange{converted, {Subject: "schedule ana/etl", Text: "pinned"}}}
}

func (h *harness) putAnasSchedule(name string) {
	spec := &ScheduleSpec{Cron: "0 0 * * *", TimeZone: "UTC", Properties: map[string]string{"old": "1"}}
	h.do(&PutSchedules{Owner: "ana", At: 3, Schedules: []NewSchedule{{Name: name, Spec: spec}}}, nil)
}

func TestFinishUpgradeHappensOnce(t *testing.T) {
	t.Parallel()
	h, finish := beforeUpgrade(t)
	h.do(&RemoveUser{Name: "ana", At: 5}, nil)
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
	equal(t, "changes", s.LastUpgrade(), finish.Changes)
	converted, _ := s.Conversion()
	equal(t, "changes of the conversion", len(converted), 0)
	equal(t, "audit entries", len(s.History().Audit(history.AuditFilter{})), 1)
}

func TestFinishUpgradeRejectsAnOutdatedPlan(t *testing.T) {
	t.Parallel()
	for name, change := range map[string]func(*harness){
		"schedule": func(h *harness) { h.putAnasSchedule("later") },
		"catalog":  func(h *harness) { h.do(putCatalog("a", "etl", true, 0), nil) },
		"settings": func(h *harness) { h.do(&ChangeSettings{Set: map[string]string{"spark.a": "1"}}, nil) },
	} {
		h, finish := beforeUpgrade(t)
		change(h)
		h.refused(CodeInvalid, finish)
		equal(t, "format after a change of a "+name, h.state().Format(), SameDefaultsFormat)
	}
	h, finish := beforeUpgrade(t)
	h.do(&RequestRun{Key: anasSchedule, Due: 1, At: 6}, nil)
	h.do(finish, nil)
}

func TestConversionOutlastsOtherRequests(t *testing.T) {
	t.Parallel()
	h, finish := beforeUpgrade(t)
	const year = 365 * 24 * hourMS
	for _, key := range []string{"a", "b", "c"} {
		h.do(&RecordReply{Attempt: Attempt{Key: key, At: year, Expires: year + 1,
			Reply: make([]byte, maxKeyedBytes/2)}}, nil)
	}
	changes, at := h.state().Conversion()
	equal(t, "changes", changes, finish.Changes[:1])
	equal(t, "time", at, int64(4))
}

func TestRestoreBringsTheChangesOfItsBackup(t *testing.T) {
	t.Parallel()
	saved, finish := beforeUpgrade(t)
	saved.do(finish, nil)
	h := newHarness(t)
	h.restore(saved.snapshot())
	equal(t, "changes", h.state().LastUpgrade(), finish.Changes)
}

// keptFinishedUpgrade returns a log in which an upgrade pins the schedule of a removed user.
func keptFinishedUpgrade(t *testing.T) keptLog {
	h, finish := beforeUpgrade(t)
	h.do(&RemoveUser{Name: "ana", At: 5}, nil)
	h.do(finish, nil)
	l := keptLog{Name: "finished upgrade"}
	l.add(h.log)
	return l
}

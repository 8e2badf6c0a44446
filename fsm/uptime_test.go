package fsm

import (
	"fmt"
	"testing"
)

func TestOutageStart(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct {
		days      []int64
		now, want int64 // want is 0 without an outage
	}{
		"never recorded":           {now: 400},
		"always running":           {days: []int64{10, 11, 12}, now: 13},
		"before the first record":  {days: []int64{10, 11}, now: 400, want: 11},
		"two outages":              {days: []int64{10, 400, 400, 800}, now: 800, want: 10},
		"seventh day":              {days: []int64{10, 40, 41, 42, 43, 44, 45, 46}, now: 46, want: 10},
		"eighth day":               {days: []int64{10, 40, 41, 42, 43, 44, 45, 46, 47}, now: 47},
		"a clock that was behind":  {days: []int64{10, 1, 11}, now: 11},
		"a clock that was forward": {days: []int64{10, 900, 11}, now: 11},
	} {
		h := newHarness(t)
		for _, day := range c.days {
			h.do(&RecordUptime{At: day * uptimeIntervalMS}, nil)
		}
		start, found := h.restored().m.State().OutageStart(c.now * uptimeIntervalMS)
		if start != c.want*uptimeIntervalMS || found != (c.want > 0) {
			t.Errorf("%s: day %d, found %t", name, start/uptimeIntervalMS, found)
		}
	}
}

func TestRevocationLastsWhileTheCertificateIsRenewable(t *testing.T) {
	t.Parallel()
	h := newHarness(t)
	run := func(day int64, revoke string) {
		at := day * uptimeIntervalMS
		h.do(&RecordUptime{At: at}, nil)
		h.do(&RevokeCertificate{RevokedCertificate{Serial: revoke, At: at, Expires: at + 30*uptimeIntervalMS}}, nil)
	}
	run(1, "stolen")
	for day := int64(400); day < 410; day++ {
		run(day, "other")
		s := h.m.State()
		if _, renewable := s.OutageStart(day * uptimeIntervalMS); s.isRevoked("stolen") != renewable {
			t.Errorf("day %d: renewable %t, revoked %t", day, renewable, !renewable)
		}
	}
}

func TestUptimeIsDueOnceADay(t *testing.T) {
	t.Parallel()
	equal(t, "due in the first format", emptyState().UptimeDue(1), false)
	h := newHarness(t)
	h.do(&RecordUptime{At: midnight}, nil)
	for after, want := range map[int64]bool{-2 * dayMS: false, dayMS - 1: false, dayMS: true} {
		equal(t, fmt.Sprintf("due after %d ms", after), h.state().UptimeDue(midnight+after), want)
	}
}

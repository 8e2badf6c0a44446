package config

import "testing"

func TestAfterRestart(t *testing.T) {
	t.Parallel()
	env, dir := hostWith(t, KeyMaxValueSize+" 8k", "", map[string]string{KeyMaxSubmissionSize: "64k"})
	m := siteOf(t, MasterFlags{DataDir: dir}, env)
	changed := m.AfterRestart(map[string]string{KeyMaxSubmissionSize: "32k", KeyMaxValueSize: "32k"}).Submissions
	if changed.Bytes != 32<<10 || changed.ValueBytes != 8<<10 {
		t.Errorf("limits = %+v, want the stored 32k and the host's 8k", changed)
	}
	if got := m.AfterRestart(nil).Submissions.Bytes; got != 2<<20 {
		t.Errorf("limit after its removal = %d, want the default", got)
	}
	if m.Submissions.Bytes != 64<<10 {
		t.Errorf("limit of the running master = %d, want 64k", m.Submissions.Bytes)
	}
}

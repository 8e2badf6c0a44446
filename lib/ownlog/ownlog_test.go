package ownlog

import "testing"

func TestLogKeepsItsEnd(t *testing.T) {
	t.Parallel()
	l := New(4)
	check := func(offset, length int64, want string, wantStart, wantFirst, wantTotal int64) {
		t.Helper()
		text, start, first, total := l.Read(offset, length)
		if string(text) != want || start != wantStart || first != wantFirst || total != wantTotal {
			t.Errorf("%d+%d: got %q at %d, kept from %d of %d", offset, length, text, start, first, total)
		}
	}
	check(-1, 10, "", 0, 0, 0)
	for _, text := range []string{"ab", "cd", "ef", "gh"} {
		_, _ = l.Write([]byte(text))
	}
	check(0, 100, "abcdefgh", 0, 0, 8)
	_, _ = l.Write([]byte("i")) // more than twice of what is to be kept
	check(-1, 3, "ghi", 6, 5, 9)
	check(0, 2, "fg", 5, 5, 9)
	check(50, 2, "", 9, 5, 9)
	_, _ = l.Write([]byte("a text that is longer than all that is kept"))
	check(-1, 100, "kept", 48, 48, 52)
	if text, _, _, _ := (*Log)(nil).Read(0, 10); text != nil {
		t.Errorf("a nil log has %q", text)
	}
}

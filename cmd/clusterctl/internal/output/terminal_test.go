package output

import (
	"os"
	"slices"
	"strings"
	"syscall"
	"testing"
	"time"
)

func TestColoursOfATable(t *testing.T) {
	t.Parallel()
	draw := func(colour bool) string {
		out := &Table{Colour: colour, Now: time.Now()}
		out.Rows([]string{"NAME", "STATE", "NOTE"}, [][]string{{"FAILED", "DEAD", "x"}, {"日本", "ALIVE", "\x1b[31m"}})
		return out.String()
	}
	want := "NAME     STATE   NOTE\n" +
		"FAILED   DEAD    x\n" +
		"日本     ALIVE   \\x1b[31m\n"
	if got := draw(false); got != want {
		t.Errorf("plain:\n%s\nwant\n%s", got, want)
	}
	coloured := strings.NewReplacer("DEAD", string(Red)+"DEAD"+plain, "ALIVE",
		string(Green)+"ALIVE"+plain).Replace(want)
	if got := draw(true); got != coloured {
		t.Errorf("in colour:\n%q\nwant\n%q", got, coloured)
	}
}

func TestCropped(t *testing.T) {
	t.Parallel()
	lines := []string{"a", "b", "c", "d", "e"}
	for height, want := range map[int][]string{
		0: lines, 6: lines, 5: {"a", "b", "c", "... 2 more lines"}, 3: {"a", "... 4 more lines"},
	} {
		if got := cropped(lines, height); !slices.Equal(got, want) {
			t.Errorf("%d: %q, want %q", height, got, want)
		}
	}
}

func TestNoColor(t *testing.T) {
	terminal, err := os.OpenFile("/dev/ptmx", os.O_RDWR|syscall.O_NOCTTY, 0)
	if err != nil {
		t.Skip("no terminal:", err)
	}
	defer terminal.Close()
	t.Setenv("TERM", "xterm")
	for value, want := range map[string]bool{"": true, "1": false} {
		t.Setenv("NO_COLOR", value)
		if got := WantsColour(terminal); got != want {
			t.Errorf("NO_COLOR=%q: colour is %v", value, got)
		}
	}
}

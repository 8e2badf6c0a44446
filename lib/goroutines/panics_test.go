package goroutines

import (
	"log/slog"
	"net/http"
	"net/http/httptest"
	"os"
	"os/exec"
	"strings"
	"testing"
)

func TestHandlerCountsPanics(t *testing.T) {
	ExpectPanics(t)
	for cause, want := range map[any]uint64{"a defect": 1, http.ErrAbortHandler: 0} {
		server := httptest.NewServer(Handler(slog.New(slog.DiscardHandler),
			http.HandlerFunc(func(http.ResponseWriter, *http.Request) { panic(cause) })))
		before := Panics()
		_, err := server.Client().Get(server.URL)
		server.Close()
		if got := Panics() - before; err == nil || got != want {
			t.Errorf("%v: counted %d panics, want %d; the client's error is %v", cause, got, want, err)
		}
	}
}

func TestUnexpectedPanicFailsTheTests(t *testing.T) {
	if os.Getenv("TASKS_TEST_CHILD") != "" {
		defer Recover(slog.New(slog.DiscardHandler), "worker w1")
		panic("a defect")
	}
	child := exec.Command(os.Args[0], "-test.run", t.Name())
	child.Env = append(os.Environ(), "TASKS_TEST_CHILD=yes")
	out, err := child.CombinedOutput()
	if err == nil || !strings.Contains(string(out), "panic: a defect [recovered in worker w1]") {
		t.Errorf("the test binary exited with %v:\n%s", err, out)
	}
}

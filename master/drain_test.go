package master

import (
	"bufio"
	"fmt"
	"io"
	"net"
	"net/http"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/lib/delay"
)

func TestGracefulStopCompletesAcceptedRequests(t *testing.T) {
	t.Parallel()
	m := openOne(t, func(cfg *Config) { cfg.drainTimeout = patience })
	conn, err := net.Dial("tcp", local(m.sparkPort))
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	body, responses := submissionBody(), bufio.NewReader(conn)
	fmt.Fprintf(conn, "POST /v1/submissions/create HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\n"+
		"Content-Type: application/json\r\nContent-Length: %d\r\n\r\n", len(body))
	if r, err := http.ReadResponse(responses, nil); err != nil || r.StatusCode != http.StatusContinue {
		t.Fatalf("the request was not accepted: %v, %v", r, err)
	}
	closed := make(chan error, 1)
	go func() { closed <- m.Close() }()
	for delay.For(t.Context(), time.Millisecond) { // a closed port has no event
		probe, err := net.Dial("tcp", local(m.webPort))
		if err != nil {
			break
		}
		probe.Close()
	}
	fmt.Fprint(conn, body)
	r, err := http.ReadResponse(responses, nil)
	if err != nil {
		t.Fatal(err)
	}
	if text, _ := io.ReadAll(r.Body); !strings.Contains(string(text), "successfully submitted") {
		t.Errorf("%s: %s", r.Status, text)
	}
	if err := <-closed; err != nil {
		t.Error(err)
	}
}

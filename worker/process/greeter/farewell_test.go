package greeter

import (
	"bufio"
	"fmt"
	"net"
	"testing"
	"time"

	"github.com/firesteel/firesteel/worker/workertest"
)

func TestDismissalFreesThePort(t *testing.T) {
	address := fmt.Sprint("127.0.0.1:", workertest.FreePort(t))
	ended := make(chan error, 1)
	go func() { ended <- Farewell(address, []byte("GONE 1\n")) }()
	greeting := func() string {
		c, err := net.Dial("tcp", address)
		if err != nil {
			return ""
		}
		defer c.Close()
		text, _ := bufio.NewReader(c).ReadString('\n')
		return text
	}
	for greeting() == "" && len(ended) == 0 {
		time.Sleep(time.Millisecond) // a listener announces itself by no event
	}
	Dismiss(address, "OTHER")
	if got := greeting(); got != "GONE 1\n" {
		t.Fatalf("greeting = %q after probes and a dismissal for another prefix, want the farewell", got)
	}
	Dismiss(address, "GONE")
	ln, err := net.Listen("tcp", address)
	if err != nil {
		t.Fatalf("the port is not free after the dismissal: %v", err)
	}
	ln.Close()
	if err := <-ended; err != nil {
		t.Error(err)
	}
}

package shuffle

import (
	"encoding/binary"
	"io"
	"net"
	"os"
	"path/filepath"
	"testing"
	"time"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/worker/workertest"
)

func listen(t *testing.T) net.Listener {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	return ln
}

// answer sends frames back, and has no streams.
func answer(c net.Conn) {
	for {
		head := make([]byte, 9)
		if _, err := io.ReadFull(c, head); err != nil {
			return
		}
		body := make([]byte, binary.BigEndian.Uint64(head)-9)
		if _, err := io.ReadFull(c, body); err != nil {
			return
		}
		if head[8] == 6 {
			body = append(body, 0, 0, 0, 0)
			binary.BigEndian.PutUint64(head, uint64(9+len(body)))
			head[8] = 8
		}
		if _, err := c.Write(append(head, body...)); err != nil {
			return
		}
	}
}

// A relay takes connections by the secret of the application's owner, whichever of them it is, in all
// of Spark's ciphers, and no others. The service is told the application.
func TestRelay(t *testing.T) {
	t.Parallel()
	const alices, older, bobs = "alice-0123456789-new", "alice-0123456789-old", "bob-0123456789-abc"
	const own = "of the service"
	users := filepath.Join(t.TempDir(), "users")
	if err := os.WriteFile(users, []byte("alice "+alices+"\nalice "+older+"\nbob "+bobs+"\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	file, err := auth.OpenSecrets(users)
	if err != nil {
		t.Fatal(err)
	}
	service := listen(t)
	names := make(chan string, 10)
	go func() {
		a := auth.New(auth.Settings{Secrets: []string{own}})
		for {
			conn, err := service.Accept()
			if err != nil {
				return
			}
			go func() {
				defer conn.Close()
				safe, by, err := a.Accept(conn)
				if err != nil {
					names <- err.Error()
					return
				}
				names <- by.Name
				answer(safe)
			}()
		}
	}()
	port := listen(t)
	relay := StartRelay(RelayDeps{Listener: port, Auth: auth.New(auth.Settings{Users: file}), Log: workertest.Silent(),
		Owner:   func(app string) (string, bool) { return "alice", app == "app-1" },
		Service: service.Addr().String(), Secret: own})
	defer relay.Close()
	frame := append(binary.BigEndian.AppendUint64(nil, 21), 3, 0, 0, 0, 0, 0, 0, 0, 1, 0, 0, 0, 0)
	for _, c := range []struct {
		name, secret, app string
		method            auth.Method
		served            bool
	}{
		{"by digest", alices, "app-1", auth.Digest, true},
		{"encrypted", alices, "app-1", auth.CTR1, true},
		{"with the older secret", older, "app-1", auth.GCM2, true},
		{"of another user", bobs, "app-1", auth.Digest, false},
		{"of no application", alices, "app-2", auth.Digest, false},
		{"unknown secret", "unknown", "app-1", auth.Digest, false},
	} {
		conn, err := net.Dial("tcp", port.Addr().String())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		_ = conn.SetDeadline(time.Now().Add(20 * time.Second))
		got := make([]byte, len(frame))
		safe, err := auth.Login(t.Context(), conn, c.method, c.secret, c.app)
		if err == nil {
			if _, err = safe.Write(frame); err == nil {
				_, err = io.ReadFull(safe, got)
			}
		}
		if (err == nil) != c.served || c.served && string(got) != string(frame) {
			t.Errorf("%s: %v", c.name, err)
		}
		if c.served {
			if name := <-names; name != c.app {
				t.Errorf("%s: the service was told %q", c.name, name)
			}
		}
	}
	if len(names) > 0 {
		t.Errorf("the service was reached for %q", <-names)
	}
}

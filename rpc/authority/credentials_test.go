package authority

import (
	"context"
	"crypto/tls"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

func testAuthority(t *testing.T) *Authority {
	t.Helper()
	a, err := New()
	if err != nil {
		t.Fatal(err)
	}
	return a
}

func testMachine(t *testing.T, a *Authority, role Role, id string) *Credentials {
	t.Helper()
	c, err := a.Credentials(role, id)
	if err != nil {
		t.Fatal(err)
	}
	return c
}

// connect opens a connection from a client to a master, and returns both ends after one byte.
func connect(t *testing.T, client, master *Credentials) (dialled, accepted net.Conn) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	encrypted := master.Listen(ln, nil)
	t.Cleanup(func() { encrypted.Close() })
	ctx, cancel := context.WithTimeout(t.Context(), 20*time.Second)
	defer cancel()
	conns := make(chan net.Conn, 1)
	go func() {
		conn, err := encrypted.Accept()
		if err == nil {
			_, err = conn.Read(make([]byte, 1))
		}
		if err != nil {
			t.Error(err)
		}
		conns <- conn
	}()
	dialled, err = client.Dial(ctx, ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	if _, err := dialled.Write([]byte{1}); err != nil {
		t.Fatal(err)
	}
	accepted = <-conns
	t.Cleanup(func() { dialled.Close(); accepted.Close() })
	return dialled, accepted
}

// A revocation ends the connections of a machine and refuses its certificate, but not one that it gets
// later.
func TestRevocation(t *testing.T) {
	t.Parallel()
	a := testAuthority(t)
	master := testMachine(t, a, Master, "m1")
	worker, other := testMachine(t, a, Worker, "w1"), testMachine(t, a, Worker, "w2")
	conn, accepted := connect(t, worker, master)
	_, kept := connect(t, other, master)
	if got := master.Connected(); len(got) != 2 {
		t.Errorf("connected: %+v", got)
	}
	master.Revoke(map[string]time.Time{"worker w1": time.Now().Add(time.Second)})
	if _, err := conn.Read(make([]byte, 1)); err == nil {
		t.Error("its connection goes on")
	}
	if err := accepted.Close(); err != nil && !errors.Is(err, net.ErrClosed) {
		t.Error(err)
	}
	if _, again := connect(t, worker, master); true {
		if _, err := Peer(again); !errors.Is(err, ErrUntrusted) || !strings.Contains(err.Error(), "was revoked") {
			t.Errorf("it comes back: %v", err)
		}
	}
	if i, err := Peer(kept); err != nil || i.ID != "w2" {
		t.Errorf("the other worker: %v, %v", i, err)
	}
	if got := master.Connected(); len(got) != 1 || got[0].Identity.ID != "w2" {
		t.Errorf("connected: %+v", got)
	}
	master.Revoke(map[string]time.Time{"worker w1": time.Now().Add(-time.Minute)})
	if _, again := connect(t, worker, master); true {
		if _, err := Peer(again); err != nil {
			t.Errorf("with a certificate that was issued later: %v", err)
		}
	}
}

// Credentials survive a restart, and are not read if others could have read them.
func TestStoredCredentials(t *testing.T) {
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "security")
	if _, err := Load(dir); !errors.Is(err, ErrNone) {
		t.Errorf("from nowhere: %v", err)
	}
	a := testAuthority(t)
	c := testMachine(t, a, Master, "m1")
	if err := c.Store(dir); err != nil {
		t.Fatal(err)
	}
	err := c.Change(func(b Bundle) (Bundle, error) { return b.ReplaceGossipKey(time.Now(), "k", QuickStep) })
	if err != nil {
		t.Fatal(err)
	}
	again, err := Load(dir)
	if err != nil {
		t.Fatal(err)
	}
	if again.Identity() != c.Identity() || again.Bundle().Revision != c.Bundle().Revision || again.dir != dir {
		t.Errorf("%+v, %+v", again.Identity(), again.Bundle())
	}
	if _, err := again.Bundle().ForWorker().Authority(); err == nil {
		t.Error("a worker gets the authority's key")
	}
	for _, file := range []string{machineFile, clusterFile} {
		path := filepath.Join(dir, file)
		if info, err := os.Stat(path); err != nil || info.Mode().Perm() != 0o600 {
			t.Errorf("%s: %v, %v", file, info.Mode(), err)
		}
		if err := os.Chmod(path, 0o640); err != nil {
			t.Fatal(err)
		}
		if _, err := Load(dir); err == nil || !strings.Contains(err.Error(), "chmod 600") {
			t.Errorf("%s readable by others: %v", file, err)
		}
		if err := os.Chmod(path, 0o600); err != nil {
			t.Fatal(err)
		}
	}
}

// A client that does not encrypt is answered, and one that sends nothing holds up no one.
func TestPlainClient(t *testing.T) {
	t.Parallel()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	told := make(chan string, 1)
	encrypted := testMachine(t, testAuthority(t), Master, "m1").Listen(ln, func(_ net.Conn, begin []byte) {
		told <- string(begin)
	})
	defer encrypted.Close()
	silent, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer silent.Close()
	plain, err := net.Dial("tcp", ln.Addr().String())
	if err != nil {
		t.Fatal(err)
	}
	defer plain.Close()
	if _, err := plain.Write([]byte("PRI * HTTP/2.0\r\n")); err != nil {
		t.Fatal(err)
	}
	if _, err := encrypted.Accept(); err != nil {
		t.Fatal(err)
	}
	conn, err := encrypted.Accept()
	if err != nil {
		t.Fatal(err)
	}
	var header tls.RecordHeaderError
	if _, err := conn.Read(make([]byte, 1)); !errors.As(err, &header) {
		t.Errorf("%v", err)
	}
	if got := <-told; got != "PRI *" {
		t.Errorf("%q", got)
	}
}

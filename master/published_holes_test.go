package master

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/fsm/fsmtest"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/spark/messages"
	"github.com/firesteel/firesteel/spark/rpcenv"
	"github.com/firesteel/firesteel/spark/wire"
)

// The published holes of Spark's standalone cluster manager, tried as scanners do. Where a hole is that
// anybody is served, the same request works on an open cluster, which shows that it is the right one.

const (
	clusterSecret  = "the-secret-of-the-cluster"
	closedSettings = "spark.authenticate true\nspark.authenticate.secret " + clusterSecret + "\n" +
		"spark.network.crypto.enabled true\n"
)

// openWith starts a cluster of one master with settings.
func openWith(t *testing.T, settings string, change ...func(*Config)) *Master {
	t.Helper()
	properties := filepath.Join(t.TempDir(), "spark.conf")
	if err := os.WriteFile(properties, []byte(settings), 0o600); err != nil {
		t.Fatal(err)
	}
	return openOne(t, append(change, func(c *Config) {
		host, anyPort := "127.0.0.1", 0
		spark, err := config.LoadMaster(config.MasterFlags{Host: &host, Port: &anyPort, WebUIPort: &anyPort,
			RESTPort: &anyPort, PropertiesFile: properties}, config.Env{})
		if err != nil {
			t.Fatal(err)
		}
		c.Spark = spark
	})...)
}

// openAndClosed returns a cluster for everybody, and one whose programs must know a secret.
func openAndClosed(t *testing.T) map[bool]*Master {
	t.Helper()
	return map[bool]*Master{
		true:  openWith(t, ""),
		false: openWith(t, closedSettings),
	}
}

// everyPort returns all ports of a master that answer HTTP or Spark's RPC.
func everyPort(m *Master) (all []string) {
	_, rpc, _ := net.SplitHostPort(m.node.Addr())
	for _, port := range []string{fmt.Sprint(m.sparkPort), fmt.Sprint(m.restPort), fmt.Sprint(m.webPort), rpc} {
		if port != "0" {
			all = append(all, net.JoinHostPort("127.0.0.1", port))
		}
	}
	return all
}

// wantNothing demands that a cluster has no application and no driver.
func wantNothing(t *testing.T, m *Master, after string) {
	t.Helper()
	state := m.fsm.State()
	if state.DriverCount() != 0 || state.AppCount() != 0 {
		t.Errorf("%s: %d drivers and %d applications", after, state.DriverCount(), state.AppCount())
	}
}

// CVE-2018-11770: REST ran drivers for everybody, also where Spark's RPC asked for a secret.
func TestSubmissionByRESTWithoutTheSecret(t *testing.T) {
	t.Parallel()
	const exploit = `{"action": "CreateSubmissionRequest", "clientSparkVersion": "2.3.1", "appArgs": ["whoami,w"],
		"appResource": "http://127.0.0.1:1/Exploit.jar", "environmentVariables": {"SPARK_ENV_LOADED": "1"},
		"mainClass": "Exploit", "sparkProperties": {"spark.jars": "http://127.0.0.1:1/Exploit.jar",
		"spark.driver.supervise": "false", "spark.app.name": "Exploit", "spark.eventLog.enabled": "true",
		"spark.submit.deployMode": "cluster", "spark.master": "spark://127.0.0.1:6066"}}`
	masters := openAndClosed(t)
	// As clusterd init makes a cluster: its machines have certificates as well.
	certified := openWith(t, closedSettings, func(c *Config) {
		c.Credentials = credentialsOf(t, newAuthority(t), authority.Master, c.ID)
	})
	for _, m := range []*Master{masters[true], masters[false], certified} {
		isOpen, taken := m == masters[true], 0
		for _, addr := range everyPort(m) {
			resp, err := restHTTP.Post("http://"+addr+"/v1/submissions/create", "application/json",
				strings.NewReader(exploit))
			if err != nil {
				continue // no HTTP there
			}
			answer, err := io.ReadAll(resp.Body)
			resp.Body.Close()
			if err == nil && bytes.Contains(answer, []byte(`"success" : true`)) {
				taken++
			}
		}
		if isOpen && (taken == 0 || m.fsm.State().DriverCount() != taken) {
			t.Errorf("an open cluster took %d submissions: this test proves nothing", taken)
		}
		if !isOpen && taken > 0 {
			t.Errorf("%d submissions were taken without the secret", taken)
		}
		if !isOpen {
			wantNothing(t, m, "submissions by REST")
		}
	}
}

// recorded returns what a program of Spark that knows no secret sends when it registers an application
// and submits a driver.
func recorded(t *testing.T) []byte {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	sent := make(chan []byte, 1)
	go func() {
		conn, err := ln.Accept()
		if err != nil {
			sent <- nil
			return
		}
		defer conn.Close()
		all, _ := io.ReadAll(conn)
		sent <- all
	}()
	side := newSparkSide(t, newestTable(), "AppClient", wire.Address{})
	p, err := side.env.Dial(t.Context(), wire.Address{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port},
		rpcenv.Dialect{Table: side.table})
	if err != nil {
		t.Fatal(err)
	}
	sendOn(t, p, side.application("exploit", 1))
	ctx, cancel := context.WithTimeout(t.Context(), 100*time.Millisecond) // there is no answer
	defer cancel()
	if _, err := p.Ask(ctx, "Master", &messages.RequestSubmitDriver{Driver: descriptionOf()}); err == nil {
		t.Fatal("a listener has answered")
	}
	p.Close()
	ln.Close()
	return <-sent
}

// saslFrame is the first message of DIGEST-MD5 (docs/internals/spark-authentication.md).
func saslFrame(token string) []byte {
	const user = "sparkSaslUser"
	body := append([]byte{0xea}, binary.BigEndian.AppendUint32(nil, uint32(len(user)))...)
	body = append(append(body, user...), binary.BigEndian.AppendUint32(nil, uint32(len(token)))...)
	body = append(body, token...)
	const header = 8 + 1 + 8 + 4
	frame := binary.BigEndian.AppendUint64(nil, uint64(header+len(body)))
	frame = append(frame, 3) // an RpcRequest
	frame = binary.BigEndian.AppendUint64(frame, 7)
	frame = binary.BigEndian.AppendUint32(frame, uint32(len(body)))
	return append(frame, body...)
}

// CVE-2018-17190 and CVE-2020-9480: requests to the master by Spark's RPC were served without the secret,
// also by leaving the handshake out or going on after half of it.
func TestRequestsByRPCWithoutTheSecret(t *testing.T) {
	t.Parallel()
	masters := openAndClosed(t)
	side := newSparkSide(t, newestTable(), "AppClient", wire.Address{})
	p := side.dial(masters[true])
	sendOn(t, p, side.application("exploit", 1))
	askAny(t, p, "Master", &messages.RequestSubmitDriver{Driver: descriptionOf()})
	eventually(t, masters[true], "an open cluster serves both", func(s *fsm.State) bool {
		return s.DriverCount() == 1 && s.AppCount() == 1
	})

	m, exploit := masters[false], recorded(t)
	for name, before := range map[string][]byte{
		"no handshake": nil, "half a handshake": saslFrame(""), "a wrong response": saslFrame("response=0"),
	} {
		for _, addr := range everyPort(m) {
			conn, err := net.Dial("tcp", addr)
			if err != nil {
				t.Fatal(err)
			}
			_, _ = conn.Write(append(bytes.Clone(before), exploit...)) // it may be refused before its end
			_ = conn.(*net.TCPConn).CloseWrite()
			_ = conn.SetReadDeadline(time.Now().Add(patience))
			answer, _ := io.ReadAll(conn) // the master has dealt with it when it closes the connection
			conn.Close()
			if bytes.Contains(answer, []byte("app-")) || bytes.Contains(answer, []byte("driver-")) {
				t.Errorf("%s, %s: answered %q", addr, name, answer)
			}
		}
		wantNothing(t, m, name)
	}
}

// CVE-2022-33891: the pages ran a shell with the name of ?doAs= in its command.
func TestCommandInTheNameOfAUser(t *testing.T) {
	t.Parallel()
	for _, m := range []*Master{openWith(t, "spark.acls.enable true\n"), openAndClosed(t)[false]} {
		marker := filepath.Join(t.TempDir(), "marker")
		for _, addr := range everyPort(m) {
			for _, query := range []string{"doAs", "doAs?", "user.name"} {
				for _, name := range []string{"`touch " + marker + "`", "$(touch " + marker + ")", ";touch " + marker} {
					client := http.Client{Timeout: patience}
					resp, err := client.Get("http://" + addr + "/?" + query + "=" + url.QueryEscape(name))
					if err != nil {
						continue // no HTTP there
					}
					text, _ := io.ReadAll(resp.Body)
					resp.Body.Close()
					if bytes.Contains(text, []byte("touch "+marker)) {
						t.Errorf("%s repeats the name on its page", addr)
					}
				}
			}
		}
		if _, err := os.Stat(marker); err == nil {
			t.Error("the command was run")
		}
	}
}

// flipping passes a client's bytes on, and changes one bit of every tenth from an offset on.
func flipping(t *testing.T, to string, from *atomic.Int64) (addr wire.Address) {
	t.Helper()
	ln, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { ln.Close() })
	go func() {
		for {
			client, err := ln.Accept()
			if err != nil {
				return
			}
			server, err := net.Dial("tcp", to)
			if err != nil {
				client.Close()
				return
			}
			go func() { _, _ = io.Copy(client, server); client.Close() }()
			go func() {
				defer server.Close()
				buf := make([]byte, 64<<10)
				for {
					n, err := client.Read(buf)
					if at := from.Load(); at >= 0 && int64(n) > at {
						buf[at] ^= 1
					}
					if _, errWrite := server.Write(buf[:n]); err != nil || errWrite != nil {
						return
					}
				}
			}()
		}
	}()
	return wire.Address{Host: "127.0.0.1", Port: ln.Addr().(*net.TCPAddr).Port}
}

// CVE-2025-55039: an attacker between two peers could change what AES/CTR encrypts. A cluster that
// wants AES/GCM notices a changed bit, and takes no AES/CTR.
func TestChangedBytes(t *testing.T) {
	t.Parallel()
	m := openWith(t, "spark.authenticate true\nspark.authenticate.secret "+clusterSecret+"\n"+
		"spark.network.crypto.enabled true\nspark.network.crypto.cipher AES/GCM/NoPadding\n"+
		"spark.network.crypto.saslFallback false\n")
	ask := func(change bool) error {
		from := new(atomic.Int64)
		from.Store(-1)
		env := rpcenv.New(rpcenv.Config{Logger: fsmtest.Logger(), Address: wire.Address{Host: "127.0.0.1", Port: 1},
			Auth: auth.New(auth.Settings{Secrets: []string{clusterSecret}, Method: auth.GCM2, NoDigest: true,
				OnlyGCM: true})})
		defer env.Close()
		ctx, cancel := context.WithTimeout(t.Context(), 3*time.Second)
		defer cancel()
		p, err := env.Dial(ctx, flipping(t, local(m.sparkPort), from), rpcenv.Dialect{Table: newestTable()})
		if err != nil {
			return err
		}
		defer p.Close()
		if change {
			from.Store(100) // in the middle of the message
		}
		_, err = p.Ask(ctx, "Master", &messages.RequestSubmitDriver{Driver: descriptionOf()})
		return err
	}
	if err := ask(true); err == nil {
		t.Error("a changed message was answered")
	}
	wantNothing(t, m, "a changed message")
	// A program that begins with AES/CTR comes in with AES/GCM only.
	ctr := auth.New(auth.Settings{Secrets: []string{clusterSecret}, Method: auth.CTR1})
	conn, by, err := ctr.Dial(t.Context(), local(m.sparkPort), func(ctx context.Context) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "tcp", local(m.sparkPort))
	})
	if err != nil || by.Method < auth.GCM1 {
		t.Errorf("it was accepted with %s, %v", by.Method, err)
	} else {
		conn.Close()
	}
	if err := ask(false); err != nil {
		t.Errorf("the same message, unchanged: %v", err)
	}
	if n := m.fsm.State().DriverCount(); n != 1 {
		t.Errorf("%d drivers of it", n)
	}
}

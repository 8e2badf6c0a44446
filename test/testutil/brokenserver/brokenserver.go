// Package brokenserver has servers on the loopback interface that break their connections.
package brokenserver

import (
	"crypto/ecdsa"
	"crypto/elliptic"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"crypto/x509/pkix"
	"encoding/pem"
	"io"
	"log"
	"net"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"strconv"
	"testing"
	"time"
)

// ServeHangUps starts a server that reads the first message of each connection, sends reply, and closes the
// connection. Without a reply, it is a TCP load balancer that has no backend. It returns the server's address.
func ServeHangUps(t *testing.T, reply string) string {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { listener.Close() })
	go func() {
		for {
			conn, err := listener.Accept()
			if err != nil {
				return
			}
			go hangUp(conn.(*net.TCPConn), reply)
		}
	}()
	return listener.Addr().String()
}

// hangUp reads all that the client sends, because unread data would turn the close into a reset.
func hangUp(conn *net.TCPConn, reply string) {
	defer conn.Close()
	_, _ = conn.Read(make([]byte, 1)) // the client reports each of these errors
	_, _ = io.WriteString(conn, reply)
	_ = conn.CloseWrite()
	_, _ = io.Copy(io.Discard, conn)
}

// PartOfServerHello is the beginning of a TLS record of 90 bytes.
const PartOfServerHello = "\x16\x03\x03\x00\x5a\x02\x00\x00\x56\x03\x03"

// ServeTLS starts an HTTPS server. It returns its address, and the path of its certificate in dir.
func ServeTLS(t *testing.T, dir string, answer http.HandlerFunc) (address, certificate string) {
	t.Helper()
	s := httptest.NewUnstartedServer(answer)
	s.TLS = &tls.Config{Certificates: []tls.Certificate{loopbackCertificate(t)}}
	s.Config.ErrorLog = log.New(io.Discard, "", 0) // some clients are meant to reject the certificate
	s.StartTLS()
	t.Cleanup(s.Close)
	certificate = filepath.Join(dir, "ca.pem")
	encoded := pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: s.Certificate().Raw})
	if err := os.WriteFile(certificate, encoded, 0o644); err != nil {
		t.Fatal(err)
	}
	return s.Listener.Addr().String(), certificate
}

// loopbackCertificate returns a self-signed certificate. uv rejects that of httptest, because it is a CA's.
func loopbackCertificate(t *testing.T) tls.Certificate {
	t.Helper()
	key, err := ecdsa.GenerateKey(elliptic.P256(), rand.Reader)
	if err != nil {
		t.Fatal(err)
	}
	template := &x509.Certificate{Subject: pkix.Name{CommonName: "test"}, IPAddresses: []net.IP{net.IPv4(127, 0, 0, 1)},
		NotBefore: time.Now().Add(-time.Hour), NotAfter: time.Now().Add(time.Hour)}
	encoded, err := x509.CreateCertificate(rand.Reader, template, template, key.Public(), key)
	if err != nil {
		t.Fatal(err)
	}
	return tls.Certificate{Certificate: [][]byte{encoded}, PrivateKey: key}
}

// CutOff returns a handler that announces all of content, sends half of it, and closes the connection. If abruptly
// is set, TLS does not notify the client of the close, as when the server is killed.
func CutOff(content []byte, abruptly bool) http.HandlerFunc {
	return func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Length", strconv.Itoa(len(content)))
		if r.Method == http.MethodHead {
			return
		}
		_, _ = w.Write(content[:len(content)/2]) // the client reports each of these errors
		controller := http.NewResponseController(w)
		_ = controller.Flush()
		conn, _, err := controller.Hijack()
		if err != nil {
			return
		}
		if secured, ok := conn.(interface{ NetConn() net.Conn }); ok && abruptly {
			conn = secured.NetConn()
		}
		conn.Close()
	}
}

package master

import (
	"bufio"
	"context"
	"crypto/tls"
	"fmt"
	"io"
	"net"
	"net/http"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"regexp"
	"strings"
	"testing"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/test/harness/browser"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/testutil/testtool"
)

// startNginx runs the example of docs/user-guide/web.md, changed by edits (old, new, ...), in front of a master, and
// returns a browser that reaches it under any name. The first two masters of the example are down.
func startNginx(g *guarded, edits ...string) *http.Client {
	g.Helper()
	page, err := os.ReadFile("../docs/user-guide/web.md")
	g.must(nil, err)
	pem, err := filepath.Abs("../internal/config/testdata/tls.pem")
	g.must(nil, err)
	dir, err := os.MkdirTemp("", "nginx") // the path of a socket must be short
	g.must(nil, err)
	g.Cleanup(func() { os.RemoveAll(dir) })
	socket := filepath.Join(dir, "socket")
	example := strings.NewReplacer(append(edits, "443", "unix:"+socket, "/etc/nginx/spark.crt", pem,
		"/etc/nginx/spark.key", pem, "m1.example:8080", "unix:"+dir+"/m1", "m2.example:8080", "unix:"+dir+"/m2",
		"m3.example:8080", fmt.Sprint("127.0.0.1:", g.webPort))...,
	).Replace(regexp.MustCompile("(?s)```nginx\n(.*?)```").FindStringSubmatch(string(page))[1])
	conf := "daemon off; master_process off; pid pid; error_log log; events {} http { access_log off;\n"
	for _, kind := range []string{"client_body", "proxy", "fastcgi", "uwsgi", "scgi"} {
		conf += kind + "_temp_path tmp;\n"
	}
	g.must(nil, os.WriteFile(filepath.Join(dir, "conf"), []byte(conf+example+"}\n"), 0o600))
	g.must(nil, os.WriteFile(filepath.Join(dir, "passwords"), []byte("gate:{PLAIN}keeper\n"), 0o600))
	nginx := exec.CommandContext(g.Context(), testtool.Path(g, "nginx", "/usr/sbin/nginx"), "-p", dir, "-c", "conf",
		"-e", "stderr")
	nginx.Stderr = g.Output()
	g.must(nil, nginx.Start())
	g.Cleanup(func() { _ = nginx.Wait() }) // the end of the test kills it
	dial := func(ctx context.Context, _, _ string) (net.Conn, error) {
		return new(net.Dialer).DialContext(ctx, "unix", socket)
	}
	ctx, cancel := context.WithTimeout(g.Context(), patience)
	defer cancel()
	g.must(nil, client.Poll(ctx, "nginx listens", func(ctx context.Context) error {
		conn, err := dial(ctx, "", "")
		if err == nil {
			conn.Close()
		}
		return err
	}))
	transport := &http.Transport{DialContext: dial, DisableKeepAlives: true,
		TLSClientConfig: &tls.Config{InsecureSkipVerify: true}}
	return &http.Client{Timeout: patience, Transport: &browser.SessionTransport{Base: transport}}
}

// TestBehindNginx logs in and follows events through nginx, on a master that knows nothing of it.
func TestBehindNginx(t *testing.T) {
	t.Parallel()
	const site, host = "https://spark.example:8443", "proxy_set_header Host $http_host;"
	master := openGuarded(t, func(cfg *Config) { cfg.Spark.UI.RequestHeaderSize = 32 << 10 })
	form := url.Values{"token": {master.token("ana", fsm.RoleViewer)}}.Encode()
	for name, edits := range map[string][]string{
		"as documented":    nil,
		"X-Forwarded-Host": {host, "proxy_set_header X-Forwarded-Host $http_host;"},
		"auth_basic":       {host, host + " auth_basic gate; auth_basic_user_file passwords;"},
	} {
		t.Run(name, func(t *testing.T) {
			g := &guarded{t, master.Master, master.authority}
			browser := startNginx(g, append(edits, "ssl;", "ssl; large_client_header_buffers 4 16k;")...)
			send := func(method, address, body string) *http.Response {
				r, err := http.NewRequestWithContext(t.Context(), method, address, strings.NewReader(body))
				g.must(nil, err)
				r.Header = http.Header{"Accept": {"text/html"}, "Origin": {site},
					"Content-Type": {"application/x-www-form-urlencoded"},
					"Cookie":       {"other=" + strings.Repeat("x", 13_000)}}
				r.SetBasicAuth("gate", "keeper")
				response, err := browser.Do(r)
				g.must(nil, err)
				t.Cleanup(func() { response.Body.Close() })
				return response
			}
			login := send(http.MethodGet, site+"/spark/workers/", "").Request.URL
			response := send(http.MethodPost, login.String(), form)
			page, _ := io.ReadAll(response.Body)
			at := response.Request.URL.Path
			if at != "/spark/workers/" || !strings.Contains(string(page), "Logged in as ana") {
				t.Fatalf("after the login at %s: %s: %.300s", at, response.Status, page)
			}
			for _, stream := range []string{"/spark/v1/events?follow", "/spark/live/workers/"} {
				lines, found := bufio.NewScanner(send(http.MethodGet, site+stream, "").Body), false
				for !found && lines.Scan() {
					found = strings.HasPrefix(lines.Text(), "data: ")
				}
				if !found {
					t.Errorf("%s sends no event: %v", stream, lines.Err())
				}
			}
		})
	}
}

package pyenv

import (
	"bytes"
	"crypto/sha256"
	"fmt"
	"net/http"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/firesteel/firesteel/test/testutil/brokenserver"
	"github.com/firesteel/firesteel/worker/starterror"
	"github.com/firesteel/firesteel/worker/workertest"
)

func TestUnavailableIndexIsTransient(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	eachInstaller(t, func(t *testing.T, f *fixture, i *index) {
		i.publish(t, "lib", "1", "")
		failing := func(suffix string, fail http.HandlerFunc) string {
			return "http://" + workertest.Serve(t, func(w http.ResponseWriter, r *http.Request) {
				if strings.HasSuffix(r.URL.Path, suffix) {
					fail(w, r)
				} else {
					i.Config.Handler.ServeHTTP(w, r)
				}
			})
		}
		status := func(code int) http.HandlerFunc {
			return func(w http.ResponseWriter, _ *http.Request) { w.WriteHeader(code) }
		}
		proxy := "http://" + workertest.Serve(t, status(http.StatusServiceUnavailable))
		for name, c := range map[string]struct {
			index, requirement string
			transient          bool
		}{
			"unavailable":         {failing("/", status(http.StatusServiceUnavailable)), "lib", true},
			"no gateway to file":  {failing(".whl", status(http.StatusBadGateway)), "lib", true},
			"CDN without origin":  {failing("/", status(522)), "lib", true},
			"proxy without index": {"https://index.invalid", "lib", true},
			"refused":             {"http://127.0.0.1:1", "lib", true},
			"misspelled":          {i.URL, "lbi", false},
			"no such version":     {i.URL, "lib==2", false},
		} {
			r := f.request("app-1", "--index-url "+c.index+"/simple\n"+c.requirement)
			r.Env["PIP_RETRIES"], r.Env["UV_HTTP_RETRIES"] = "0", "0"
			r.Env["HTTPS_PROXY"], r.Env["https_proxy"] = proxy, proxy
			if _, err := f.Ensure(t.Context(), r); err == nil || starterror.Is(err) != c.transient {
				t.Errorf("%s: got %v, want an error with transient = %t", name, err, c.transient)
			}
		}
	})
}

func TestBrokenTLSConnectionIsTransient(t *testing.T) {
	if testing.Short() {
		t.Skip("long test")
	}
	eachInstaller(t, func(t *testing.T, f *fixture, i *index) {
		const wheelName = "lib-1.0-py3-none-any.whl"
		i.publish(t, "lib", "1", "")
		wheel := []byte(workertest.ReadFile(t, filepath.Join(i.dir, "simple", "lib", wheelName)))
		hash := fmt.Sprintf("%x", sha256.Sum256(wheel))
		damaged := bytes.ToUpper(wheel)
		dir := workertest.PublicDir(t)
		// The first element of a path selects what the server does with the wheel.
		server, certificate := brokenserver.ServeTLS(t, dir, func(w http.ResponseWriter, r *http.Request) {
			behavior := strings.Split(r.URL.Path, "/")[1]
			switch {
			case behavior == "cut-page":
				w.Header().Set("Content-Type", "text/html")
				brokenserver.CutOff([]byte("<html></html>"), false)(w, r)
			case strings.HasSuffix(r.URL.Path, "/"):
				w.Header().Set("Content-Type", "text/html")
				fmt.Fprintf(w, `<a href="%s#sha256=%s">%[1]s</a>`, wheelName, hash)
			case behavior == "whole":
				http.ServeContent(w, r, wheelName, time.Time{}, bytes.NewReader(wheel))
			case behavior == "damaged":
				http.ServeContent(w, r, wheelName, time.Time{}, bytes.NewReader(damaged))
			default:
				brokenserver.CutOff(wheel, behavior == "killed")(w, r)
			}
		})
		noBackend := brokenserver.ServeHangUps(t, "")
		halfHello := brokenserver.ServeHangUps(t, brokenserver.PartOfServerHello)
		pinned := " --hash=sha256:" + hash
		direct := func(dir string) string { return "lib @ https://" + dir + "/" + wheelName }
		from := func(index string) string { return "--index-url https://" + index + "/simple\nlib==1.0" }
		for name, c := range map[string]struct {
			requirements         string
			untrusted, transient bool
		}{
			"no backend":            {requirements: from(noBackend), transient: true},
			"half a handshake":      {requirements: from(halfHello), transient: true},
			"no backend for a file": {requirements: direct(noBackend), transient: true},
			"no backend for a list": {requirements: "-r https://" + noBackend + "/more.txt", transient: true},
			"no backend for Git":    {requirements: "lib @ git+https://" + noBackend + "/lib.git", transient: true},
			"cut index page":        {requirements: from(server + "/cut-page"), transient: true},
			"closed download":       {requirements: from(server + "/closed"), transient: true},
			"killed download":       {requirements: from(server + "/killed"), transient: true},
			"cut, with a hash":      {requirements: from(server+"/closed") + pinned, transient: true},
			"cut, without a hash":   {requirements: direct(server + "/closed"), transient: true},
			"cut list":              {requirements: "-r https://" + server + "/killed/more.txt", transient: true},

			"wrong pinned hash":  {requirements: from(server+"/whole") + " --hash=sha256:" + strings.Repeat("0", 64)},
			"invalid wheel":      {requirements: direct(server + "/damaged")},
			"unknown authority":  {requirements: from(server + "/whole"), untrusted: true},
			"server without TLS": {requirements: from(i.Listener.Addr().String())},
		} {
			r := f.request("app-1", c.requirements)
			r.Env["PIP_RETRIES"] = "0"
			r.Env["UV_HTTP_RETRIES"] = "0"
			if !c.untrusted {
				r.Env["SSL_CERT_FILE"] = certificate
				r.Env["PIP_CERT"] = certificate
			}
			if _, err := f.Ensure(t.Context(), r); err == nil || starterror.Is(err) != c.transient {
				t.Errorf("%s: got %v, want an error with transient = %t", name, err, c.transient)
			}
		}
	})
}

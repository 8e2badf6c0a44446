package proxy

import (
	"bufio"
	"bytes"
	"compress/gzip"
	"context"
	"errors"
	"fmt"
	"io"
	"mime"
	"net/http"
	"net/http/httputil"
	"strings"
)

// passedOn are the headers of a request that go to the program. All others stay here: cookies,
// credentials (User-Agent can have a token), and what a server in front of the masters adds to say who
// is asking.
var passedOn = []string{"Accept", "Accept-Language", "If-Modified-Since", "If-None-Match"}

// passedBack are the headers of an answer that go to the browser. Others could set cookies for our
// origin or delete them, ask for a password in our name, or give orders to a server in front of us.
var passedBack = []string{
	"Cache-Control", "Content-Disposition", "Content-Encoding", "Content-Language", "Content-Length", "Content-Type",
	"Date", "Etag", "Expires", "Last-Modified", "Retry-After", "Vary",
}

func only(h http.Header, names []string) http.Header {
	out := http.Header{}
	for _, name := range names {
		if v := h.Values(name); len(v) > 0 {
			out[name] = v
		}
	}
	return out
}

func rewriteRequest(pr *httputil.ProxyRequest, t *target, rest string) {
	out := pr.Out
	out.URL.Scheme, out.URL.Host, out.Host = t.url.Scheme, t.dial, t.url.Host
	out.URL.Path, out.URL.RawPath = rest, ""
	out.Body, out.ContentLength = http.NoBody, 0
	out.Header = only(pr.In.Header, passedOn)
	if strings.Contains(pr.In.Header.Get("Accept-Encoding"), "gzip") {
		out.Header.Set("Accept-Encoding", "gzip")
	}
	out.Header.Set("X-Forwarded-Context", up(rest)) // what Spark's links begin with (UIUtils.uiRoot)
}

var (
	errSwitching = errors.New("protocol upgrades are not supported")
	errTooLarge  = fmt.Errorf("response too large: the limit is %d MiB", maxBody>>20)
)

// transport asks a program and makes its answer harmless before httputil.ReverseProxy sees it.
type transport struct {
	http http.RoundTripper
	t    *target
	rest string
}

func (p *transport) RoundTrip(r *http.Request) (*http.Response, error) {
	original, err := p.http.RoundTrip(r.WithContext(withoutValues{r.Context()}))
	if err != nil {
		return nil, err
	}
	// Trailers are added to the original at the end of its body.
	resp := *original
	if err := rewriteResponse(&resp, p.t, p.rest); err != nil {
		_ = original.Body.Close()
		return nil, err
	}
	return &resp, nil
}

// withoutValues is a context without the trace by which httputil.ReverseProxy passes on 1xx answers.
// They would come unchecked, and delete the headers that protect sets.
type withoutValues struct{ context.Context }

func (withoutValues) Value(any) any { return nil }

func rewriteResponse(resp *http.Response, t *target, rest string) error {
	if resp.StatusCode < 200 {
		return errSwitching
	}
	if t.assetsOnly {
		withholdUnlessAsset(resp)
	}
	header := only(resp.Header, passedBack)
	if location := resp.Header.Get("Location"); location != "" {
		to, ok := rewriteLocation(t, rest, location)
		if !ok {
			return fmt.Errorf("it redirects to another site: %q", location)
		}
		header.Set("Location", to)
	}
	// Spark's own policy is kept. protect adds ours, and a browser heeds both.
	if policy := resp.Header.Values("Content-Security-Policy"); len(policy) > 0 {
		header["Content-Security-Policy"] = policy
	}
	resp.Header, resp.Trailer = header, nil
	if resp.ContentLength > maxBody {
		return errTooLarge
	}
	resp.Body = &boundedBody{ReadCloser: resp.Body, left: maxBody}
	if kind, _, err := mime.ParseMediaType(header.Get("Content-Type")); err != nil || kind != "text/html" {
		return nil
	}
	return rewritePage(resp, t, rest)
}

// rewritePage puts our script at the beginning of an HTML page, and makes absolute links relative.
func rewritePage(resp *http.Response, t *target, rest string) error {
	if resp.Request.Method == http.MethodHead || resp.StatusCode == http.StatusNotModified {
		resp.Header.Del("Content-Length")
		return nil
	}
	var body io.Reader = resp.Body
	switch encoding := resp.Header.Get("Content-Encoding"); encoding {
	case "":
	case "gzip":
		unzipped, err := gzip.NewReader(body)
		if err != nil {
			return fmt.Errorf("unpack the page: %w", err)
		}
		body = &boundedBody{ReadCloser: unzipped, left: maxBody}
	default:
		return fmt.Errorf("the page has the encoding %q, which was not requested", encoding)
	}
	for _, name := range []string{"Content-Encoding", "Content-Length", "Etag"} {
		resp.Header.Del(name)
	}
	resp.Header.Set("Cache-Control", "no-store") // it has the reader's pass
	resp.ContentLength = -1
	page := bufio.NewReaderSize(body, window)
	start, _ := page.Peek(headSearch) // an error comes again at the next read
	if root := ownRoot(start, t); root != "" {
		page = bufio.NewReaderSize(&replacer{in: page, old: []byte(root), new: []byte(up(rest))}, headSearch)
	}
	resp.Body = struct {
		io.Reader
		io.Closer
	}{insertScript(page, up(rest)+"/../../../page.js", t.pass), resp.Body}
	return nil
}

const (
	// headSearch is how far into a page its <head> and the first links are looked for, in bytes.
	headSearch = 4 << 10
	window     = 16 << 10 // of a page, in which links are replaced
)

// ownRoot returns what the links of a page begin with if its program has spark.ui.reverseProxy, and
// so does not heed X-Forwarded-Context: /proxy/ID, or spark.ui.reverseProxyUrl before that. Each of
// Spark's pages begins with links to its style.
func ownRoot(start []byte, t *target) string {
	below := []byte("/proxy/" + t.id + "/")
	i := bytes.Index(start, below)
	if i < 0 {
		return ""
	}
	quote := bytes.LastIndexAny(start[:i], `"'`)
	return string(start[quote+1 : i+len(below)-1])
}

// insertScript inserts a script after <head>, or before everything if there is none. A page without
// <!DOCTYPE> at its very beginning is shown in a browser's old way; that is all that depends on it.
func insertScript(page *bufio.Reader, url, pass string) io.Reader {
	start, _ := page.Peek(headSearch)
	script := `<script src="` + url + `" data-pass="` + pass + `"></script>`
	at := 0
	if i := bytes.Index(bytes.ToLower(start), []byte("<head>")); i >= 0 {
		at = i + len("<head>")
	}
	return io.MultiReader(io.LimitReader(page, int64(at)), strings.NewReader(script), page)
}

// replacer reads from in, with old replaced by new. The buffer of in is larger than old.
type replacer struct {
	in       *bufio.Reader
	old, new []byte
	buffer   []byte
	out      []byte // the part of buffer that has not been read
}

func (r *replacer) Read(p []byte) (int, error) {
	for len(r.out) == 0 {
		text, err := r.in.Peek(r.in.Size())
		if len(text) == 0 {
			return 0, err
		}
		used := len(text)
		if i := bytes.Index(text, r.old); i >= 0 {
			used = i + len(r.old)
			r.buffer = append(append(r.buffer[:0], text[:i]...), r.new...)
		} else {
			if err == nil {
				used -= len(r.old) - 1 // it may begin here and end in the next piece
			}
			r.buffer = append(r.buffer[:0], text[:used]...)
		}
		r.out = r.buffer
		_, _ = r.in.Discard(used) // it is in the buffer
	}
	n := copy(p, r.out)
	r.out = r.out[n:]
	return n, nil
}

// boundedBody fails after so many bytes.
type boundedBody struct {
	io.ReadCloser
	left int64
}

func (b *boundedBody) Read(p []byte) (int, error) {
	n, err := b.ReadCloser.Read(p)
	if b.left -= int64(n); b.left < 0 {
		return 0, errTooLarge
	}
	return n, err
}

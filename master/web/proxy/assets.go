package proxy

import (
	"mime"
	"net/http"
	"path"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/web/httpserver"
)

// An asset is a script, style sheet, image or font. A browser loads these without a credential, so a ticket alone
// opens them.

var assetExtensions = []string{".css", ".gif", ".ico", ".jpg", ".js", ".mjs", ".png", ".svg", ".ttf", ".woff", ".woff2"}

// assetTypes are the beginnings of the media types of assets.
var assetTypes = []string{"application/font-", "application/javascript", "application/x-font-", "font/", "image/",
	"text/css", "text/javascript"}

// asksForAsset reports whether a page may be loading an asset with a request.
func asksForAsset(r *http.Request) bool {
	return slices.Contains(assetExtensions, path.Ext(r.URL.Path)) && !httpserver.WantsPage(r)
}

// withholdUnlessAsset replaces any other response than an asset with an empty 404. The path proves nothing: Spark
// serves its environment page at /environment/a.js too.
func withholdUnlessAsset(resp *http.Response) {
	kind, _, _ := mime.ParseMediaType(resp.Header.Get("Content-Type")) // an invalid type is empty
	isAsset := slices.ContainsFunc(assetTypes, func(prefix string) bool { return strings.HasPrefix(kind, prefix) })
	found := resp.StatusCode == http.StatusOK && isAsset
	if found || resp.StatusCode == http.StatusNotModified {
		return
	}
	_ = resp.Body.Close() // nothing of it is used
	resp.StatusCode = http.StatusNotFound
	resp.Header = http.Header{}
	resp.Body = http.NoBody
	resp.ContentLength = 0
}

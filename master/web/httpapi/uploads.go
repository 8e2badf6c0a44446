package httpapi

import (
	"context"
	"io"
	"net/http"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/rpc/clusterpb"
)

func (a *api) addUploads() {
	register(a, route{pattern: "PUT /v1/uploads/{name}", id: "uploadFile", rpc: "Jobs/Upload", streams: true,
		status: http.StatusCreated, summary: "Upload a file for cluster-mode drivers"}, a.uploadFile)
}

// fileBody describes a request body that is the content of a file.
func fileBody() *huma.RequestBody {
	return &huma.RequestBody{Description: "The content of the file. Content-Length is required.",
		Content: map[string]*huma.MediaType{
			"application/octet-stream": {Schema: &huma.Schema{Type: huma.TypeString, Format: "binary"}}}}
}

type uploadInput struct {
	Name   string `path:"name" doc:"The name that the file gets on the worker."`
	SHA256 string `query:"sha256" pattern:"^[0-9a-f]{64}$" doc:"If given, the content is verified against it."`

	size    int64
	content io.Reader
}

// Resolve implements huma.Resolver.
func (in *uploadInput) Resolve(ctx huma.Context) []error {
	request, w := humago.Unwrap(ctx)
	in.size, in.content = request.ContentLength, httpserver.StreamedBody(w, request)
	return nil
}

type uploaded struct {
	URL    string `json:"url" doc:"For appResource, spark.jars, spark.files, spark.archives and spark.submit.pyFiles."`
	Size   int64  `json:"size" doc:"In bytes."`
	SHA256 string `json:"sha256"`
}

func (a *api) uploadFile(ctx context.Context, in *uploadInput) (*uploaded, error) {
	if err := driverspec.CheckUploadName(in.Name); err != nil {
		return nil, newError(http.StatusBadRequest, err.Error())
	}
	if in.size < 0 {
		return nil, newError(http.StatusLengthRequired, "the header Content-Length is required")
	}
	f, err := a.PutUpload(ctx, &clusterpb.StoredFile{Size: in.size, Sha256: in.SHA256}, in.content)
	if err != nil {
		return nil, err
	}
	return &uploaded{URL: driverspec.Upload{SHA256: f.GetSha256(), Name: in.Name}.URL(), Size: f.GetSize(),
		SHA256: f.GetSha256()}, nil
}

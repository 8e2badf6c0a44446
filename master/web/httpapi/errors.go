package httpapi

import (
	"cmp"
	"encoding/json"
	"errors"
	"net/http"
	"strings"

	"github.com/danielgtaylor/huma/v2"
	"github.com/firesteel/firesteel/internal/web/httpserver"
	"github.com/firesteel/firesteel/lib/limits"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// Error is the body of every error response.
type Error struct {
	Status  int    `json:"status" doc:"The HTTP status code."`
	Message string `json:"error" doc:"What went wrong."`
}

func newError(status int, message string) *Error { return &Error{Status: status, Message: message} }

func (e *Error) Error() string { return e.Message }

// GetStatus implements huma.StatusError.
func (e *Error) GetStatus() int { return e.Status }

func (e *Error) write(w http.ResponseWriter) {
	w.Header().Del("Content-Length")
	w.Header().Set("Content-Type", "application/json")
	w.WriteHeader(e.Status)
	_ = json.NewEncoder(w).Encode(e) // fails only if the client has disconnected
}

// huma creates its own errors, such as those of validation, through a package variable.
func init() {
	huma.NewError = func(status int, message string, causes ...error) huma.StatusError {
		if status == http.StatusUnprocessableEntity {
			status = http.StatusBadRequest
		}
		var details []string
		for _, cause := range causes {
			if errors.Is(cause, limits.ErrMemory) {
				status = http.StatusServiceUnavailable
			}
			var detail *huma.ErrorDetail
			if errors.As(cause, &detail) { // without its value, which may be a whole body with secrets
				details = append(details, strings.TrimPrefix(detail.Location+": "+detail.Message, ": "))
			} else if cause != nil {
				details = append(details, cause.Error())
			}
		}
		if len(details) > 0 {
			message += ": " + strings.Join(details[:min(len(details), maxDetails)], "; ")
		}
		if status == http.StatusUnsupportedMediaType {
			message += "; send the header Content-Type: application/json"
		}
		return newError(status, message)
	}
}

// maxDetails is the number of validation errors that a response lists.
const maxDetails = 10

var httpStatuses = map[codes.Code]int{
	codes.InvalidArgument:    http.StatusBadRequest,
	codes.OutOfRange:         http.StatusBadRequest,
	codes.Unauthenticated:    http.StatusUnauthorized,
	codes.PermissionDenied:   http.StatusForbidden,
	codes.NotFound:           http.StatusNotFound,
	codes.AlreadyExists:      http.StatusConflict,
	codes.FailedPrecondition: http.StatusConflict,
	codes.Aborted:            http.StatusConflict,
	codes.ResourceExhausted:  http.StatusServiceUnavailable,
	codes.Unavailable:        http.StatusServiceUnavailable,
	codes.DeadlineExceeded:   http.StatusServiceUnavailable,
	codes.Canceled:           http.StatusServiceUnavailable,
}

// errorOf converts the error of a service method.
func errorOf(err error) *Error {
	if e, ok := errors.AsType[*Error](err); ok {
		return e
	}
	s := status.Convert(err)
	return newError(cmp.Or(httpStatuses[s.Code()], http.StatusInternalServerError), s.Message())
}

// JSONErrors returns a handler that converts the plain-text errors of next below /v1/ to JSON. They come
// from the router, from authentication and from the status documents.
func JSONErrors(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasPrefix(r.URL.Path, "/v1/") {
			next.ServeHTTP(w, r)
			return
		}
		code, message := httpserver.CatchTextError(next, w, r)
		if code == 0 {
			return
		}
		if code == http.StatusUnauthorized {
			w.Header().Set("WWW-Authenticate", `Bearer realm="firesteel"`)
		}
		if message == "404 page not found" {
			message = "path not found: /v1/openapi.json lists all paths"
		}
		newError(code, message).write(w)
	})
}

package replay

import (
	"context"
	"crypto/sha256"
	"fmt"
	"net/http"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/access"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"
)

// Header is the HTTP header with the idempotency key.
const Header = "Idempotency-Key"

// Handler passes the idempotency key of HTTP requests to [Do].
func (s *Store) Handler(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if key := r.Header.Get(Header); key != "" {
			r = r.WithContext(s.ForHTTP(r.Context(), key))
		}
		next.ServeHTTP(w, r)
	})
}

// ForHTTP passes an idempotency key from a header or a form to [Do]. It may have any bytes, whereas gRPC
// metadata is ASCII.
func (s *Store) ForHTTP(ctx context.Context, key string) context.Context {
	return s.withKey(ctx, fmt.Sprintf("%x", sha256.Sum256([]byte(key))))
}

// ForStream passes the idempotency key of a gRPC stream to [Do].
func (s *Store) ForStream(ctx context.Context) context.Context {
	return s.withKey(ctx, rpc.IdempotencyKey(ctx))
}

func (s *Store) withKey(ctx context.Context, key string) context.Context {
	return context.WithValue(ctx, scopeKey{}, clientKey{store: s, text: key})
}

// Intercept applies [Do] to every unary gRPC method by which users change something.
func (s *Store) Intercept(
	ctx context.Context, request any, info *grpc.UnaryServerInfo, next grpc.UnaryHandler,
) (any, error) {
	key := rpc.IdempotencyKey(ctx)
	if key == "" || !changes(info.FullMethod) || needsNoReplay(request) {
		return next(ctx, request)
	}
	return Do(s.withKey(ctx, key), func(ctx context.Context, request proto.Message) (proto.Message, error) {
		reply, err := next(ctx, request)
		message, _ := reply.(proto.Message) // nil after an error
		return message, err
	}, request.(proto.Message))
}

// changes reports whether a method is a change that needs a user's token.
func changes(fullMethod string) bool {
	method := fullMethod[strings.LastIndexByte(fullMethod, '.')+1:]
	return !access.OnlyReads(fullMethod) && access.MayCall(method, fsm.RoleAdministrator) &&
		!access.MayCall(method, fsm.RoleNone)
}

// needsNoReplay reports whether a request is safe to repeat as it is.
func needsNoReplay(request any) bool {
	switch r := request.(type) {
	case *clusterpb.SubmitDriverRequest:
		return r.GetIdempotencyKey() != ""
	case *clusterpb.ReloadWorkerRequest, *clusterpb.UploadRequestChunk, *clusterpb.SubmitJobRequest:
		return true // it has an ID of its own
	case *clusterpb.StorageWrite:
		return true // it specifies its upload and its offset
	case *clusterpb.ReadFileRequest:
		return true // it names a file by its content
	case *clusterpb.GetSparkSettingsRequest:
		return true // it only notes the time
	}
	return false
}

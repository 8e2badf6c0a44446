package rpc

import (
	"context"

	"google.golang.org/grpc/metadata"
)

// idempotencyHeader is the metadata by which masters recognize the retry of a change.
const idempotencyHeader = "idempotency-key"

// WithIdempotencyKey returns a context whose calls carry a key, which must be printable ASCII.
func WithIdempotencyKey(ctx context.Context, key string) context.Context {
	return metadata.AppendToOutgoingContext(ctx, idempotencyHeader, key)
}

// IdempotencyKey returns the key of an incoming call, or "". Of several, the first counts.
func IdempotencyKey(ctx context.Context) string {
	if keys := metadata.ValueFromIncomingContext(ctx, idempotencyHeader); len(keys) > 0 {
		return keys[0]
	}
	return ""
}

package jobconf

import "context"

type fixedKey struct{}

// WithFixed returns the context of a submission that keeps a catalog.
func WithFixed(ctx context.Context, catalog *Fixed) context.Context {
	return context.WithValue(ctx, fixedKey{}, catalog)
}

// FixedOf returns the catalog of WithFixed, or nil.
func FixedOf(ctx context.Context) *Fixed {
	catalog, _ := ctx.Value(fixedKey{}).(*Fixed)
	return catalog
}

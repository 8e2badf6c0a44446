//go:build !linux

package faststart

import "context"

// Main fails, because archives for client mode require Linux.
func Main(context.Context, []string) int { return 1 }

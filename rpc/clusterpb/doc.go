// Package clusterpb is the Go code of the .proto files in this directory, made by scripts/generate.
package clusterpb

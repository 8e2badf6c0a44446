// Package join issues and renews the certificates of machines. A new machine authenticates with a
// token; every machine renews its certificate before it expires.
//
// Files in reading order: client.go and renewer.go (the machine's side), server.go, admin.go
// and replace.go (the masters').
package join

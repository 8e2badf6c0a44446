// Package join gives machines their certificates: a new one by a token, which it checks at the
// cluster, and every machine a new certificate before the old one expires.
//
// Files in reading order: client.go and renewer.go (the machine's side), server.go, admin.go
// and replace.go (the masters').
package join

// Package callheader names the gRPC metadata that masters and the programs of users exchange beside a token.
package callheader

const (
	// Root is sent with a master's certificate if the caller is root on its host, and not the master itself.
	Root = "firesteel-root"
	// Warning is a response header with a text for the user.
	Warning = "firesteel-warning-bin"
)

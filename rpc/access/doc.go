// Package access decides who may do what on the ports of masters and workers.
//
// A Guard finds out who makes a request: a machine by its certificate, a person by a token
// (package token) or by a session of the web pages. methods.go and routes.go have the role that each
// gRPC method and each HTTP route needs; what is not there is refused. On a cluster without
// authentication everybody may do everything.
//
// Files in reading order: caller.go, acls.go, read.go, methods.go, routes.go, guard.go, session.go, http.go.
//
// A master passes a read barrier before it accepts a token for a change or hands out keys, so that
// it knows of every revocation. Reads are authorized against its own state, so they need no leader.
package access

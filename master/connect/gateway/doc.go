// Package gateway is the Spark Connect gateway of a master. It authenticates each call, finds or starts
// the caller's server (package servers), and proxies the call to it.
//
// Messages may have 128 MiB, so the gateway copies HTTP/2 bodies and decodes only the prefix of a call's
// first message. It has no state that another master would need: a client that loses its gateway
// reattaches to its query through any other.
//
// Clients retry the status UNAVAILABLE silently for ten minutes, with pauses of up to a minute. The
// gateway therefore holds a call while waiting can help, and otherwise fails it with another status.
//
// The exception is a job during an outage: nobody is watching it, so it gets UNAVAILABLE and
// retries. In a notebook, firesteel.session() prints the outage and then retries too.
package gateway

// Package authority has the certificates by which the machines of a cluster know each other.
//
// Each cluster has a certificate authority of its own, whose key lies on its masters only. It gives
// every machine a certificate with an Identity: the cluster, the role and the id of the master or
// worker. Credentials are what one machine holds; they encrypt its connections by TLS 1.3 and say
// whose machine is at the other end. Who may do what is not decided here, but by package
// rpc/access.
//
// Files in reading order: identity.go, authority.go (issues certificates), dir.go (the files of a
// machine), credentials.go, conn.go (connections).
package authority

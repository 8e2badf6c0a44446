// Package users manages the users of a cluster: the gRPC service, logins through the OIDC provider, and
// the Spark secrets that a master accepts. The records are in package fsm, and package authority derives
// the secrets.
package users

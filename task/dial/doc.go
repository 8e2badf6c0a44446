// Package dial connects executors and workers with the driver of a task application.
//
// The driver has a certificate of its own, which they know by its SHA-256, and they show the secret
// of the application. Where they cannot dial the driver, the same encrypted connection goes through a
// master: see [Tunnel].
package dial

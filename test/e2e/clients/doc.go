// Package clients tests that every kind of client outlasts the loss of any master, on the three hosts that the README's
// commands set up. Its tests need root and the build tag realspark.
package clients

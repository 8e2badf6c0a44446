// Package interfaces holds the tests that compare this tree with the previous release, which is the
// last commit in package released.
//
// TestInterfaces fails if something that the release's user docs teach is gone or has changed
// incompatibly, or if the protos are no longer wire-compatible. The user docs are README.md and
// docs/ without docs/internals. Whatever they do not show is free to change. testdata/breaks.txt
// lists the intended breaks with their upgrade steps.
//
// TestFrozenFormats fails if the record of a released state format is edited. It has no exceptions.
//
// Both sides are read from real source code or real programs: this tree's on every run, and the
// release's once, into the manifests in testdata/manifests/COMMIT. After adding a release, run
//
//	go test ./test/compat/interfaces -timeout 30m -write
//
// Only that needs the git history. It writes the missing manifests, and deletes those of older
// releases. docs/internals/releasing.md has the whole procedure.
package interfaces

// Package windows tests the Windows build of clusterctl under Wine, against a secured cluster on loopback.
//
// The tests have the build tag wine. They need the Debian packages wine, wine64 and binutils on amd64.
package windows

// Package compat tests the current source against the programs of earlier releases, which package
// test/harness/released builds. The data of every release opens after a full restart. From the latest one, a
// rolling upgrade loses no work and can be rolled back, its supervisor runs the current agent, and its wheel remains a
// client.
//
// The tests need the build tag realspark and do not run with -short.
package compat

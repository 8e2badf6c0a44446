// Package commands runs the shell commands of README.md and docs/ as a new user would: from an empty
// home directory, against a real cluster with real Spark. Its tests need the build tag realspark.
//
// A block of commands has the language sh, and runs unless an HTML comment before it says
// otherwise; test/testutil/codeblock lists the comments. test/e2e/tutorial runs the blocks that
// need a secured cluster.
//
// Commands run in namespaces of their own, so the names, ports and directories that the pages use are those of
// the test: nothing has to be replaced but ids such as app-20261121120000-0007.
package commands

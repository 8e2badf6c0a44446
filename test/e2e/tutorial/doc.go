// Package tutorial runs the manual's commands that need a secured cluster or several hosts, as they
// are written, on the empty hosts of the reference deployment. Its tests need root and the build
// tag realspark.
//
// Such a block follows the comment <!-- runs on: reference deployment -->, and a test fails if it
// has not run one. TestManualInstallation installs and restores a cluster as the operations guides
// describe. TestTutorial follows the tutorial, whose bold phrases select the hosts and laptops.
// TestSetup follows the production page, and TestGuides runs the blocks of all other pages on six
// hosts.
//
// The tests supply what a reader supplies: tokens, IDs, programs and a webhook's URL. They also
// replace https://repo.example with the URL of their own HTTP server. The doc comment of
// test/harness/reference lists the other deviations from production.
package tutorial

// Package machine examines the machine that it runs on: the clock, free disk space, limits, Java,
// Python, and which addresses it reaches by which names.
//
// Masters, workers and clusterctl use it, each for its own machine. It only looks: it writes no
// file and changes nothing. What the findings mean is up to the caller.
package machine

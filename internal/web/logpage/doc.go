// Package logpage serves the logs of executors and drivers: /logPage/ for people and /log/ for
// programs, with the paths and parameters of Spark's Worker. Workers and masters have the same
// pages and differ in where the text comes from, which is a [Source].
package logpage

// Package historyjar holds the main class that runs Spark's History Server as an on-demand server.
//
// A master opens one connection for each command. It sends a line of URL-encoded words: the server's token,
// the command, a key that identifies the application, and arguments.
//
//	has KEY                    is the application loaded?
//	open KEY APP-ID NAME DIR   load it from the log with the base name NAME in the directory with the URI DIR
//	put KEY APP-ID NAME SIZE   the same from a zip file of SIZE bytes, which follows the line
//	serve KEY                  the rest of the connection is HTTP to the application's History Server
//
// The reply is a line: "ok", "missing", or "error" and a text.
//
// history.jar is made from HistoryService.java by
//
//	go run ./chaos/internal/genjars
package historyjar

import _ "embed"

const (
	// MainClass is the class in Jar.
	MainClass = "firesteel.HistoryService"
	// SourceSum names the file in the jar that has the SHA-256 of HistoryService.java.
	SourceSum = "HistoryService.java.sha256"
)

// Jar is the jar file. It runs on all supported Spark releases.
//
//go:embed history.jar
var Jar string

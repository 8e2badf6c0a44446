package appconf

import (
	_ "embed"
	"strings"
)

// Table is the text of settings.txt, which is also a resource of the catalog plugin's jar.
//
//go:embed settings.txt
var Table string

// Scope is what a property of a Spark Connect session belongs to.
type Scope string

// The scopes.
const (
	// Session properties take effect when a session sets them.
	Session Scope = "session"
	// Python properties select the Python environment of a session.
	Python Scope = "python"
	// Application properties are those of libraries and applications. They take effect in a session, but a new
	// server gets them too, because a library may read them at startup.
	Application Scope = "application"
	// JVM properties take effect only when the server starts, and can change what a query returns.
	JVM Scope = "jvm"
	// Tuning properties take effect only when the server starts, and decide only where and how fast queries run.
	Tuning Scope = "tuning"
	// Client properties describe the client's host or its cluster manager.
	Client Scope = "client"
	// Cluster properties are not a session's to choose.
	Cluster Scope = "cluster"
)

// Fixed reports whether a running server cannot change the properties of a scope.
func (s Scope) Fixed() bool { return s == JVM || s == Tuning }

// Inherited reports whether a server's values are only defaults, which each session can set or unset for itself.
func (s Scope) Inherited() bool { return s == Session || s == Application }

// The traits, which settings.txt describes.
const (
	locationTrait = "location"
	catalogTrait  = "catalog"
	tablesTrait   = "tables"
	processTrait  = "process"
)

type row struct {
	scope Scope
	trait string
}

var rows = parseTable(Table)

func parseTable(text string) map[string]row {
	all := map[string]row{}
	var current row
	for line := range strings.Lines(text) {
		switch line[0] {
		case '#':
		case '[':
			scope, trait, _ := strings.Cut(strings.Trim(line, "[]\r\n"), " ")
			current = row{scope: Scope(scope), trait: trait}
		default:
			for name := range strings.FieldsSeq(line) {
				all[name] = current
			}
		}
	}
	return all
}

// rowOf returns the row of a name, or of its longest prefix that has one.
func rowOf(name string) row {
	for name != "" {
		if found, ok := rows[name]; ok {
			return found
		}
		name = name[:strings.LastIndexByte(name[:len(name)-1], '.')+1]
	}
	return row{scope: Session}
}

// ScopeOf returns the scope of a property, whatever its prefix.
func ScopeOf(key string) Scope { return rowOf(key).scope }

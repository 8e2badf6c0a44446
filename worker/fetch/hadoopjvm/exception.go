package hadoopjvm

import (
	"regexp"
	"slices"
	"strings"
)

// Exception is a Java exception with its causes.
type Exception struct {
	chain []throwable // the outermost first; never empty
}

type throwable struct{ class, message string }

var (
	stackTrace = regexp.MustCompile(`(?s)\n\s+at [\w$./]+\(.*`) // of a server, inside a message
	wikiLink   = regexp.MustCompile(`;? For more details see:\s+\S+`)
)

func parseException(payload string) *Exception {
	var e Exception
	for part := range strings.SplitSeq(payload, "\x00") {
		class, message, _ := strings.Cut(part, "\n")
		message = wikiLink.ReplaceAllString(stackTrace.ReplaceAllString(message, ""), "")
		e.chain = append(e.chain, throwable{class[strings.LastIndexByte(class, '.')+1:], message})
	}
	return &e
}

// Error returns the exception, and its root cause if that adds information. The text may have
// several lines.
func (e *Exception) Error() string {
	outer, root := e.chain[0], e.chain[len(e.chain)-1]
	if strings.Contains(outer.message, root.message) {
		return outer.String()
	}
	return outer.String() + ", caused by " + root.String()
}

func (t throwable) String() string { return strings.TrimSuffix(t.class+": "+t.message, ": ") }

// Has reports whether the exception or one of its causes has a class with this simple name.
func (e *Exception) Has(class string) bool {
	return slices.ContainsFunc(e.chain, func(t throwable) bool { return t.class == class })
}

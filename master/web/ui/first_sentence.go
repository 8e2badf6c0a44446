package ui

import (
	"regexp"
	"strings"
)

// sentenceEnd matches the end of a sentence or of a line, and the semicolon before a remedy.
var sentenceEnd = regexp.MustCompile(`[.!?] +\p{Lu}|; |\n`)

// firstSentence shortens a reason for a list. The page of its object has all of it.
func firstSentence(reason string) string {
	reason = strings.TrimSpace(reason)
	for _, end := range sentenceEnd.FindAllStringIndex(reason, -1) {
		if first := reason[:end[0]]; strings.Count(first, "(") <= strings.Count(first, ")") {
			return first
		}
	}
	return reason
}

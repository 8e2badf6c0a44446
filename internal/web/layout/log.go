package layout

import (
	"html/template"
	"regexp"
	"strings"
)

// Log lines begin with a time in various formats; the level stands among the first words, or alone
// before a colon, as the JVM and Python write.
var (
	errorLine   = regexp.MustCompile(`^(.{0,40}\b(ERROR|FATAL|SEVERE|CRITICAL)\b|Exception in thread |Traceback \()`)
	warningLine = regexp.MustCompile(`^.{0,40}\b(WARN|WARNING)\b`)
	// A line that only belongs to an error before it: of a Java or Python stack trace.
	traceLine = regexp.MustCompile(`^(\s+at |\s+File "|Caused by: |\s*\.\.\. \d+ more|[\w.$]+(Exception|Error)\b)`)
)

// LogLines returns the lines of a log as HTML, in which errors and warnings have colour. ui.js does
// the same with the lines that follow.
func LogLines(text string) template.HTML {
	inError := false
	return coloredLines(text, func(_ int, line string) (class string) {
		switch {
		case errorLine.MatchString(line), inError && traceLine.MatchString(line):
			class = "e"
		case warningLine.MatchString(line):
			class = "wn"
		}
		inError = class == "e"
		return class
	})
}

// MarkedLines is LogLines with the colour of errors on some lines, by their numbers from 0.
func MarkedLines(text string, marked map[int]bool) template.HTML {
	return coloredLines(text, func(i int, _ string) string {
		if marked[i] {
			return "e"
		}
		return ""
	})
}

func coloredLines(text string, classOf func(number int, line string) string) template.HTML {
	var b strings.Builder
	b.Grow(len(text) + len(text)/8)
	number := 0
	for line := range strings.Lines(strings.ToValidUTF8(text, "\uFFFD")) {
		body := strings.TrimSuffix(line, "\n")
		class := classOf(number, body)
		number++
		if class != "" {
			b.WriteString(`<b class="` + class + `">`)
		}
		b.WriteString(template.HTMLEscapeString(body))
		if class != "" {
			b.WriteString("</b>")
		}
		b.WriteString(line[len(body):])
	}
	return template.HTML(b.String()) //nolint:gosec // every line is escaped above
}

package job

import (
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
)

// foreignNotation is notation of GNU parallel and Slurm that is passed on as text. The group of a
// pattern is what the warning quotes.
var foreignNotation = []struct {
	pattern *regexp.Regexp
	advice  string
	// needsInputs is set if it is worth a warning only with --each.
	needsInputs bool
}{
	{regexp.MustCompile(`(?:^|\s)(:::\+?)(?:\s|$)`),
		"specify inputs with --each before the --, and combine them with --grid", false},
	{regexp.MustCompile(`(?:^|\s)(::::\+?)(?:\s|$)`), "specify an input list with --each @FILE before the --", false},
	{regexp.MustCompile(`(\{%\})`), "there are no job slots: {#} is the number of the task, and --resource gpu=1 " +
		"sets CUDA_VISIBLE_DEVICES", true},
	{regexp.MustCompile(`(\{-?\d*=.*=\})`),
		"Perl expressions are not supported: use {.}, {/}, {//}, {/.} or --shell", true},
	{regexp.MustCompile(`(?:^|[^$])(\{(?:##|0#|0%|\+/|\+\.+|/?\.\.+|[%#/:][^{}\s/.'"][^{}\s'"]*)\})`),
		"the replacement strings of --plus are not supported: use {.}, {/}, {//}, {/.} or --shell", true},
}

var (
	// positional matches {1}, but not ${1} and the repetitions of regular expressions.
	positional = regexp.MustCompile(`(?:^|[^$\])])(\{-?[1-9]\d?(?:\.|/|//|/\.)?\})`)
	escaped    = regexp.MustCompile(`\\.`)
	slurmName  = regexp.MustCompile(`\bSLURM_(ARRAY_TASK_ID|CPUS_PER_TASK)\b`)
	slurmFile  = regexp.MustCompile(`(?:^|[-_./])(%[aAj])(?:[-_./]|$)`)
)

// hints returns warnings about notation in the command that is probably not meant as text.
func (s *Spec) hints() (hints []string) {
	add := func(found, advice string) { hints = append(hints, found+" is passed literally; "+advice) }
	for _, text := range s.templates() {
		rest := strings.Join(s.unescapedTexts(text), "_")
		for _, n := range foreignNotation {
			if m := n.pattern.FindStringSubmatch(rest); m != nil && !(n.needsInputs && s.Single) {
				add(m[1], n.advice)
			}
		}
		if m := positional.FindStringSubmatch(escaped.ReplaceAllString(rest, "$$")); m != nil && !s.Single {
			add(m[1], "columns are replaced only with --grid, --colsep, --header or -0")
		}
		if m := slurmName.FindStringSubmatch(text); m != nil && variableIsUnset(s.Env, m[0]) {
			value := map[string]string{"ARRAY_TASK_ID": "{}", "CPUS_PER_TASK": strconv.Itoa(s.Cores)}[m[1]]
			hints = append(hints, fmt.Sprintf("%s is not set for tasks; add --env %[1]s=%s", m[0], value))
		}
	}
	for _, pattern := range s.Collect {
		if m := slurmFile.FindStringSubmatch(pattern); m != nil {
			add(m[1], "{} is the input, and {#} its number")
		}
	}
	usesBraces := slices.ContainsFunc(s.Args, func(arg string) bool { return ownBraces.MatchString(arg) })
	for _, arg := range s.Args {
		if s.Single && !usesBraces && varies(arg) && new(Spec).parse(arg).isOnlyHole() {
			add(arg, "it is replaced only with --each; --each - reads inputs from the standard input")
		}
	}
	return append(hints, s.repetitionHints()...)
}

var (
	// extendedRegexp matches commands in which {2} is probably a repetition.
	extendedRegexp = regexp.MustCompile(`\b((sed|grep)\b[^|;]*\s(-[a-zA-Z]*[EPr]|--\S*regexp)|egrep|g?awk|perl|rg)`)
	// repeatable matches a text that ends with what a regular expression can repeat, class only with a
	// character class.
	repeatable, class = regexp.MustCompile(`[\pL\d.\])]$`), regexp.MustCompile(`(\]|\\[dDsSwW])$`)
	columnNumber      = regexp.MustCompile(`^\{\d+\}$`)
)

// repetitionHints returns warnings for column numbers that may be meant as repetitions in a regular expression.
func (s *Spec) repetitionHints() (hints []string) {
	line := strings.Join(s.Args, " ")
	t := s.parse(line)
	isNamed := func(p placeholder) bool { return p.column > 0 && !strings.ContainsAny(p.text[1:2], "0123456789") }
	likely := extendedRegexp.MatchString(line) || slices.ContainsFunc(t.holes, isNamed)
	for i, p := range t.holes {
		if columnNumber.MatchString(p.text) && repeatable.MatchString(t.texts[i]) &&
			(likely || class.MatchString(t.texts[i])) {
			hints = append(hints, fmt.Sprintf("%s is replaced by column %d; for a repetition in a regular "+
				"expression, write {%s%s", p.text, p.column, literalPrefix, p.text[1:]))
		}
	}
	return hints
}

// ownBraces matches the arguments of programs that give {} a meaning of their own.
var ownBraces = regexp.MustCompile(`^(-exec|-execdir|-ok|(.*/)?(xargs|parallel|fd|jq))$`)

func variableIsUnset(env []string, name string) bool {
	return !slices.ContainsFunc(env, func(v string) bool { return strings.HasPrefix(v, name+"=") })
}

var (
	slurmRange = regexp.MustCompile(`^(\d+)-(\d+)(?::(\d+))?(?:%(\d+))?$`)
	slurmList  = regexp.MustCompile(`^[\d.]+(-\d+)?(,[\d.]+(-\d+)?)+(%\d+)?$`)
	extended   = regexp.MustCompile(`[!+]\(.*\)`)
)

// wordHint returns a warning for a word of --each that is one input but looks like several, or "".
func wordHint(word string, f Format) string {
	advice := ""
	switch m := slurmRange.FindStringSubmatch(word); {
	case exists(word):
	case m != nil && (len(m[1]) < len(m[2]) || len(m[1]) == len(m[2]) && m[1] <= m[2]):
		advice = "a range is --each " + strings.TrimSuffix(m[1]+".."+m[2]+".."+m[3], "..")
		if m[4] != "" {
			advice += " --max-parallel " + m[4]
		}
	case slurmList.MatchString(word) && f.Separator == "" && f.Grid:
		advice = "a list is --each '{a,b}', a range --each 1..3"
	case slurmList.MatchString(word) && f.Separator == "":
		advice = "repeat --each for each value or range, as in --each 1 --each 5..7"
	case hasAlternatives(word):
		advice = "braces are expanded only with --grid or in a pattern with * ? or [; a range is --each 1..3"
	case letters.MatchString(word):
		advice = "a range of letters is --grid --each '{" + word + "}'"
	case extended.MatchString(word):
		advice = "extended patterns are not supported; pipe the list to --each -"
	}
	if advice == "" {
		return ""
	}
	return fmt.Sprintf("--each %s is a single input; %s", word, advice)
}

// hasAlternatives reports whether a word that is not JSON has braces that a shell would expand.
func hasAlternatives(word string) bool {
	words, err := expandBraces(word)
	return (err != nil || words[0] != word) && !json.Valid([]byte(word))
}

// scriptHint returns a warning if an input is inserted into the script of sh -c as code, or "". Without
// --shell no argument is quoted; a script that is only {} runs the inputs on purpose.
func (s *Spec) scriptHint(item Item) string {
	at := scriptIndex(s.Args)
	if at < 0 || s.Shell {
		return ""
	}
	t := s.parse(s.Args[at])
	for _, p := range t.holes {
		special := slices.ContainsFunc(p.values(item), func(v string) bool { return !plain.MatchString(v) })
		if special && !t.isOnlyHole() {
			return fmt.Sprintf("input %d (%.80q) is inserted into a script unquoted, so the shell interprets its "+
				`special characters; use --shell, or sh -c '... "$1"' sh %s`, item.Seq, item.Input, p.text)
		}
	}
	return ""
}

// Package redact removes secrets from text that leaves the cluster, such as the files of a bug report.
//
// It knows a secret by what stands before it ("password=", "Authorization: Bearer") or by its own
// form (a private key). It removes rather too much than too little.
package redact

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"strings"
	"sync"
)

// Mark stands where a secret was, as Spark's REDACTION_REPLACEMENT_TEXT.
const Mark = "*********(redacted)"

// secretName matches names of settings, variables, options and headers whose values are secrets:
// those of Spark's spark.redaction.regex, and further ones.
const secretName = `[\w.\-]*(?:secret|passw(?:or)?d|passphrase|pwd|token|access[._\-]?key|api[._\-]?key|` +
	`(?:private|account)[._\-]?key|credential|authorization|cookie|signature|sessionid)[\w.\-]*`

// knownToken matches the IDs of AWS keys, the tokens of GitHub, and JSON Web Tokens.
const knownToken = `\b(?:(?:AKIA|ASIA)[0-9A-Z]{16}|gh[pousr]_\w{20,}|eyJ[\w\-]{8,}\.[\w\-]{8,}\.[\w\-]*)`

// rule replaces what an expression matches. Its parts in parentheses stay.
type rule struct {
	expression func() *regexp.Regexp
	with       string
}

// lazily compiles an expression at its first use, not at each start of clusterctl or of an executor.
func lazily(expression string) func() *regexp.Regexp {
	return sync.OnceValue(func() *regexp.Regexp { return regexp.MustCompile(expression) })
}

func (r rule) apply(text string) string { return r.expression().ReplaceAllString(text, r.with) }

// rules are applied in this order.
var rules = []rule{
	// -----BEGIN RSA PRIVATE KEY----- to its end, also with escaped line breaks
	{lazily(`(-----BEGIN [A-Z ]*PRIVATE KEY-----)[^"]*?(-----END [A-Z ]*PRIVATE KEY-----|"|$)`),
		"${1}" + Mark + "${2}"},
	urlToken,
	quotedURLPassword,
	oraclePassword,
	urlSignature,
	// "name": "value with spaces", name='value', also within a string whose quotes are escaped
	{lazily(`(?i)(` + secretName + `\\*["']?\s*[=:]\s*)(\\*")(?:.*?)(\\*")`), "${1}${2}" + Mark + "${3}"},
	{lazily(`(?i)(` + secretName + `\\*["']?\s*[=:]\s*)'[^']*'`), "${1}'" + Mark + "'"},
	// Authorization: Bearer value
	{lazily(`(?i)\b(bearer|basic|digest|negotiate)\s+[\w.~+/=\-]{6,}`), "${1} " + Mark},
	// name value, as in spark-defaults.conf
	{lazily(`(?im)((?:^|"|\\n)[ \t]*spark\.` + secretName + `[ \t]+)[^\s="\\*][^\n"\\]*`), "${1}" + Mark},
	// "--name" "value" and "-Dname=value", as the commands of launches are written
	{lazily(`(?i)("--?` + secretName + `(?:\\*" \\*"|=))[^"\\]+`), "${1}" + Mark},
	// name=value, name: value
	{lazily(`(?i)(` + secretName + `\s*[=:]\s*)[^\s"',;&*}\\\])][^\s"',;&}\\]*`), "${1}" + Mark},
	// --name value
	{lazily(`(?i)(\s--?` + secretName + `\s+)[^\s"'\-*][^\s"']*`), "${1}" + Mark},
	{lazily(knownToken), Mark},
}

// Text returns a text without the secrets in it.
func Text(text string) string {
	for _, r := range rules {
		text = r.apply(text)
	}
	return property().ReplaceAllStringFunc(text, func(found string) string {
		m := property().FindStringSubmatch(found)
		if name, before, value := m[2]+m[5], m[1]+m[4], m[3]+m[6]; isSecretByName(name, value) {
			return before + Mark
		}
		return found
	})
}

// property matches a Spark property as NAME=VALUE or "NAME": "VALUE" anywhere, and as a line of spark-defaults.conf.
// Each form has three groups: the text before the value, the name, and the value.
var property = lazily(`(?m)((spark\.[\w.\-]+)(?:=|\\*"\s*:\s*\\*"))([^\s"'\\*][^\s"'\\]*)|` +
	`^([ \t]*(spark\.[\w.\-]+)[ \t]+)([^\s=*]\S*)`)

// setting matches NAME=VALUE anywhere, and NAME VALUE as a line.
var setting = lazily(`(?m)([\w.\-]+=)[^\s"]+|^([ \t]*spark\.\S+[ \t]+).+`)

// Settings returns a text without the values of settings whose names an expression matches, such as a
// cluster's spark.redaction.regex.
func Settings(text string, names *regexp.Regexp) string {
	return setting().ReplaceAllStringFunc(text, func(found string) string {
		m := setting().FindStringSubmatch(found)
		if before := m[1] + m[2]; names.MatchString(strings.TrimPrefix(strings.Trim(before, "= \t"), "-D")) {
			return before + Mark
		}
		return found
	})
}

// AlwaysSecret reports whether a setting or variable holds a value for Python requirements, which is
// redacted whatever spark.redaction.regex is.
func AlwaysSecret(name string) bool {
	return strings.Contains(name, "spark.firesteel.python.requirements.secret.") ||
		strings.Contains(name, "FIRESTEEL_REQUIREMENTS_SECRET_")
}

var isSecret = lazily(`(?i)^` + secretName + `$`)

// JSON returns a JSON document, indented, without the secrets in its strings. It also removes
// everything under secret keys, and the values of settings that are written as {"name": NAME,
// "value": VALUE}.
func JSON(doc []byte) ([]byte, error) {
	var v any
	in := json.NewDecoder(bytes.NewReader(doc))
	in.UseNumber() // a float64 would change large ones
	if err := in.Decode(&v); err != nil {
		return nil, fmt.Errorf("remove the secrets of a document: %w", err)
	}
	return json.MarshalIndent(clean(v), "", "  ")
}

func clean(v any) any {
	switch v := v.(type) {
	case string:
		return Text(v)
	case []any:
		for i := range v {
			v[i] = clean(v[i])
		}
	case map[string]any:
		name, _ := v["name"].(string)
		for key, value := range v {
			secret := isSecret().MatchString(key) || key == "value" && isSecret().MatchString(name)
			if text, isText := value.(string); isText {
				secret = secret || isSecretByName(key, text) || key == "value" && isSecretByName(name, text)
			}
			if secret && value != nil && value != "" {
				v[key] = Mark
				continue
			}
			v[key] = clean(value)
		}
	}
	return v
}

package redact

import (
	"slices"
	"strings"
)

// IsSecret reports whether a property or a variable holds a password, a key or a token, as its whole value or within
// it. A reference to an environment variable, and the name of a key that is stored elsewhere, are not secrets.
func IsSecret(name, value string) bool {
	if patternName().MatchString(name) {
		return false
	}
	return isSecretByName(name, value) || containsSecret(value)
}

// MayBeSecret reports whether a property IsSecret, or has a word that is common in secrets. Use it if a secret that is
// revealed costs more than a value that is hidden.
func MayBeSecret(name, value string) bool {
	if IsSecret(name, value) {
		return true
	}
	hasSecretWord := secretWord().MatchString(name + "=" + value)
	return hasSecretWord && !IsAboutSecrets(name, value)
}

// IsAboutSecrets reports whether a property is known to hold no secret although it looks like one: it is a pattern for
// redaction, or identifies a key in a key management service.
func IsAboutSecrets(name, value string) bool {
	return patternName().MatchString(name) || managedKey().MatchString(value)
}

// Property returns the value of a property or a variable without its secrets.
func Property(name, value string) string {
	if !IsSecret(name, value) {
		return value
	}
	if withoutURLs := URLs(value); !isSecretByName(name, value) && !containsCredential(withoutURLs) {
		return withoutURLs
	}
	return Mark
}

// Properties returns a copy of properties without their secrets.
func Properties(properties map[string]string) map[string]string {
	shown := make(map[string]string, len(properties))
	for name, value := range properties {
		shown[name] = Property(name, value)
	}
	return shown
}

var (
	secretWord  = lazily(`(?i)secret|passw|pwd|token|credential|keytab|key\b|\bsas\b`)
	patternName = lazily(`(?i)redaction\.([\w.]+\.)?regex$|sensitive-config-keys$`)
	// managedKey matches the identifiers of AWS KMS and Secrets Manager, and of Google Cloud KMS.
	managedKey = lazily(`^(arn:aws[\w-]*:(kms|secretsmanager):\S+|alias/[\w/-]+|projects/\S+/cryptoKeys/\S+)$`)

	// chosenName matches the parts of a name that a site has chosen: a catalog, a bucket or an Azure account.
	chosenName = lazily(`\.(sql\.catalog|s3a\.bucket)\.[^.]+|\.[^.]+\.(dfs|blob)\.core\.[a-z.]+$`)
	// The following expressions match the result of words.
	//
	// passwordWords name a secret anywhere in a name, as in db.password.prod.
	passwordWords = lazily(`(^|[._])([a-z]*(password|passwd|pwd|passphrase|secret)|sas|` +
		`([a-z]*(secret|access|api|private|encryption|account)|app|auth|license|shared|signing|subscription)` +
		`[._]?key)([._]|$)|[._]pass\.`)
	// tokenWords name a secret only in the last part of a name, because they also name groups of settings.
	tokenWords = lazily(`(^|[._])([a-z]*(token|credentials?)|authorization|cookie|(db|store|key)?pass)` +
		`(_[^.]*)?$|(^|[._])(auth|pw|auth\.user\.info)$|_env\..*_(key|pat)$`)
	// propertyOfSecret ends the name of a setting that describes a secret.
	propertyOfSecret = lazily(`[._](providers?|(key)?file|path|dir|location|ur[il]|endpoint|host|port|type|class|` +
		`impl|name|user(name)?|region|scope|enabled?|algorithm|mode|method|mechanism|format|length|size|bits|` +
		`ttl|timeout|interval|duration|period|expiry|lifetime|ms|seconds|limit|count|retries|exclude)$`)
	// keyOfData ends the name of a column or a field, such as PARTITION_KEY.
	keyOfData = lazily(`[._](partition|foreign|sort|join|group|cache|routing|shard|merge|record|row|object|range|` +
		`business|dedup|lookup|public)_key$`)
	// namedValue matches values that name a file, a Java class, a variable or a method of authentication.
	namedValue = lazily(`^(|(?i:true|false|none|simple|basic|kerberos|keytab|ccache|ldap|oauth2?)|` +
		`(file:/*)?/[\w./-]+\.\w{2,6}|([a-z][a-z0-9]*\.){2,}[A-Z][\w$]*|(Bearer |Basic |[\w-]+:)?\$\{env[:.]\w+\})$`)
	// keyID matches a UUID, which is a key of AWS KMS in a setting for encryption, but a secret in others.
	keyID = lazily(`^([[:xdigit:]]{8}(-[[:xdigit:]]{4}){3}-[[:xdigit:]]{12}|mrk-[[:xdigit:]]{32})$`)

	wordStart = lazily(`([a-z])([A-Z])|([A-Za-z])([0-9])`)
	// assignment matches the name in name=value and in "name": "value".
	assignment = lazily(`([\w.-]+)(?:\s*=|\\?["']\s*:)\s*\\?["']?`)
	// credential matches secrets that have a form of their own.
	credential = lazily(`-----BEGIN [A-Z ]*PRIVATE KEY-----|^(Bearer|Basic) [\w.~+/=-]{16,}$|` + knownToken)
	// variableInURL matches the user of a URL whose password is a reference.
	variableInURL = lazily(`(://|jdbc:oracle:\w+:)([^/\s:@]*[:/])?\$\{env[:.]\w+\}@`)
)

// words returns a name in lower case, with an underscore between the words of each part.
func words(name string) string {
	name = chosenName().ReplaceAllString(strings.TrimPrefix(name, "-D"), "")
	name = wordStart().ReplaceAllString(name, "${1}${3}_${2}${4}")
	return strings.ToLower(strings.ReplaceAll(name, "-", "_"))
}

func isSecretByName(name, value string) bool {
	if AlwaysSecret(name) {
		return value != ""
	}
	name, value = words(name), strings.TrimSpace(value)
	if !passwordWords().MatchString(name) && !tokenWords().MatchString(name) {
		return false
	}
	isEncryptionKeyID := strings.Contains(name, "encryption") && keyID().MatchString(value)
	isKeyID := managedKey().MatchString(value) || isEncryptionKeyID
	isDescription := propertyOfSecret().MatchString(name) || keyOfData().MatchString(name)
	return !isKeyID && !isDescription && !namedValue().MatchString(value)
}

// containsSecret reports whether a value has a secret within it. That includes one that has been redacted.
func containsSecret(value string) bool {
	value = variableInURL().ReplaceAllString(value, "$1")
	return strings.Contains(value, Mark) || URLs(value) != value || containsCredential(value)
}

// containsCredential reports whether a value has a secret other than the password of a URL.
func containsCredential(value string) bool {
	assignsSecret := func(match []int) bool {
		name, assigned := value[match[2]:match[3]], value[match[1]:]
		if end := strings.IndexAny(assigned, " \t\n;&,\"'\\"); end >= 0 {
			assigned = assigned[:end]
		}
		return isSecretByName(name, assigned)
	}
	return credential().MatchString(value) ||
		slices.ContainsFunc(assignment().FindAllStringSubmatchIndex(value, -1), assignsSecret)
}

package auth

import (
	"fmt"
	"strconv"
	"strings"
)

// Method is how a connection is authenticated, and what protects it afterwards.
type Method uint8

// The methods. The numbers 1 and 2 are those of spark.network.crypto.authEngineVersion.
const (
	None         Method = iota // no authentication
	Digest                     // DIGEST-MD5, and plain text afterwards
	DigestSealed               // DIGEST-MD5, and 3DES afterwards
	CTR1                       // key exchange, and AES/CTR
	CTR2
	GCM1 // key exchange, and AES/GCM
	GCM2
)

var methodNames = [...]string{
	None: "none", Digest: "DIGEST-MD5", DigestSealed: "DIGEST-MD5 with 3DES", CTR1: "AES/CTR, version 1",
	CTR2: "AES/CTR, version 2", GCM1: "AES/GCM, version 1", GCM2: "AES/GCM, version 2",
}

func (m Method) String() string {
	if int(m) < len(methodNames) {
		return methodNames[m]
	}
	return fmt.Sprintf("method %d", uint8(m))
}

// ExchangesKeys reports whether the handshake is the key exchange and not DIGEST-MD5.
func (m Method) ExchangesKeys() bool { return m >= CTR1 }

// version is that of the engine, for methods that exchange keys.
func (m Method) version() int {
	if m == CTR1 || m == GCM1 {
		return 1
	}
	return 2
}

// IsTLSPassword reports whether a JVM option is a password of spark.ssl.rpc.*. Spark's programs also
// take them from variables (TLS.Passwords).
func IsTLSPassword(option string) bool {
	name, ok := strings.CutPrefix(option, "-Dspark.ssl.rpc.")
	name, _, _ = strings.Cut(name, "=")
	return ok && strings.HasSuffix(name, "assword")
}

const (
	// SecretVariable has the secret in the environment of Spark's processes.
	SecretVariable = "_SPARK_AUTH_SECRET"
	// AuthenticateOption is the beginning of the JVM option that says whether a program authenticates.
	AuthenticateOption = "-Dspark.authenticate="
	// SecretOption is the beginning of the JVM option with the secret.
	SecretOption = "-Dspark.authenticate.secret="
	// SecretElsewhere is the value of a setting whose secret was taken away.
	SecretElsewhere = "see-environment"
	// SecretPlaceholder is the option without the secret. A driver demands that it is there, and takes
	// the secret from SecretVariable all the same.
	SecretPlaceholder = SecretOption + SecretElsewhere
)

// ClientProperties returns the Spark properties, except for the secret, with which a client authenticates
// and encrypts as this process does.
func (s Settings) ClientProperties() map[string]string {
	p := map[string]string{
		"spark.authenticate":                      strconv.FormatBool(s.Enabled()),
		"spark.authenticate.enableSaslEncryption": strconv.FormatBool(s.Enabled() && s.Method == DigestSealed),
		"spark.network.crypto.enabled":            strconv.FormatBool(s.Enabled() && s.Method.ExchangesKeys()),
	}
	if s.Method >= GCM1 {
		p["spark.network.crypto.cipher"] = "AES/GCM/NoPadding"
	}
	if s.Method.ExchangesKeys() && s.Method.version() == 2 {
		p["spark.network.crypto.authEngineVersion"] = "2"
	}
	if s.TLS != nil && !s.TLS.Optional {
		p["spark.ssl.rpc.enabled"], p["spark.network.crypto.enabled"] = "true", "false"
	}
	return p
}

// EncryptionOptions returns the JVM options that make a program which authenticates encrypt as this
// process does.
func (a *Authenticator) EncryptionOptions() []string {
	if a == nil {
		return nil
	}
	switch m := a.settings.Method; {
	case m.ExchangesKeys():
		options := []string{"-Dspark.network.crypto.enabled=true"}
		if m >= GCM1 {
			options = append(options, "-Dspark.network.crypto.cipher=AES/GCM/NoPadding")
		}
		if m.version() == 2 {
			options = append(options, "-Dspark.network.crypto.authEngineVersion=2")
		}
		return options
	case m == DigestSealed:
		return []string{"-Dspark.authenticate.enableSaslEncryption=true"}
	}
	return nil
}

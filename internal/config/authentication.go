package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/spark/auth"
)

// Keys of the authentication of Spark's RPC.
const (
	keyAuthSecretFile = "spark.authenticate.secret.file"
	keyAuthRequired   = "spark.firesteel.authenticate.required"
	keyUsersFile      = "spark.firesteel.authenticate.usersFile"
	keySparkWorkers   = "spark.firesteel.authenticate.sparkWorkers"
	keyCryptoVersion  = "spark.network.crypto.authEngineVersion"
	keyCipher         = "spark.network.crypto.cipher"
	keyDigestFallback = "spark.network.crypto.saslFallback"
)

// authentication reads how Spark's RPC is authenticated (Spark: SecurityManager and TransportConf).
func (r *reader) authentication(env Env) auth.Settings {
	method := r.authMethod()
	encrypted := r.rpcTLS(env)
	if !r.boolean(false, r.about(appconf.AuthenticateKey, "require applications to authenticate with a secret")) {
		for _, key := range []string{appconf.AuthenticateEnableSASLEncryptionKey, appconf.NetworkCryptoEnabledKey} {
			if r.boolean(false, key) {
				r.failSetting(key,
					fmt.Errorf("%s is set, but has no effect without %s=true: %w", key, appconf.AuthenticateKey,
						ErrInvalid),
				)
			}
		}
		if r.str("", keyUsersFile) != "" {
			r.failSetting(keyUsersFile, fmt.Errorf("%s is set, but has no effect without %s=true: %w", keyUsersFile,
				appconf.AuthenticateKey, ErrInvalid))
		}
		return auth.Settings{TLS: encrypted}
	}
	s := auth.Settings{
		TLS:    encrypted,
		Method: method, AllowPlain: !r.boolean(true, r.about(keyAuthRequired,
			"if false, also accept applications without a secret; for enabling authentication on a running "+
				"cluster")),
		NoDigest: method.ExchangesKeys() && !r.boolean(true, r.about(keyDigestFallback,
			"accept applications without spark.network.crypto.enabled; if false with AES/GCM, also reject "+
				"AES/CTR")),
	}
	s.OnlyGCM = s.NoDigest && method >= auth.GCM1
	path := r.str("", r.about(keyUsersFile,
		"[users file](../operations/security.md#users-file) with one user and secret per line"))
	if path != "" {
		var err error
		if s.Users, err = auth.OpenSecrets(path); err != nil {
			r.failSetting(keyUsersFile, fmt.Errorf("%s: %w", keyUsersFile, err))
		}
	}
	secret := r.authSecret(env)
	if secret == "" {
		s.Keyring = r.conf.keyring
	}
	if secret == "" && !s.Enabled() {
		r.failSetting(appconf.AuthenticateKey, fmt.Errorf(
			"%s is set, but there is no secret: set %s to at least 16 random "+
				"characters, or set %s in the environment, which other users of this host cannot read: %w",
			appconf.AuthenticateKey, appconf.AuthenticateSecretKey, auth.SecretVariable, ErrInvalid))
	}
	for _, secret := range []string{secret, r.str("", r.about(appconf.AuthenticatePreviousSecretKey,
		"old secret that is still accepted during a rotation"))} {
		if secret != "" && !slices.Contains(s.Secrets, secret) {
			s.Secrets = append(s.Secrets, secret)
		}
	}
	if s.Users != nil && s.Newest("") == "" {
		r.failSetting(keyUsersFile, fmt.Errorf("%s contains only user secrets, but masters and workers need a "+
			"cluster secret: add a line that begins with *, or set %s: %w", keyUsersFile,
			appconf.AuthenticateSecretKey, ErrInvalid))
	}
	return s
}

func (r *reader) authSecret(env Env) string {
	if secret := env.Get(auth.SecretVariable); secret != "" {
		return secret
	}
	if path := r.str("", r.about(keyAuthSecretFile, "file that contains the shared secret")); path != "" {
		text, err := textfile.ReadLenient(path)
		if err != nil {
			r.failSetting(keyAuthSecretFile, fmt.Errorf("%s: %w", keyAuthSecretFile, err))
		}
		return strings.TrimSpace(string(text))
	}
	return r.str("", r.about(appconf.AuthenticateSecretKey,
		"shared secret; the variable _SPARK_AUTH_SECRET takes precedence"))
}

// authMethod returns how peers that are not known yet are dialled.
func (r *reader) authMethod() auth.Method {
	sealed := r.boolean(false, r.about(appconf.AuthenticateEnableSASLEncryptionKey,
		"encrypt RPC traffic to drivers with 3DES; prefer spark.network.crypto.enabled"))
	if !r.boolean(false, r.about(appconf.NetworkCryptoEnabledKey, "encrypt RPC traffic to drivers with AES")) {
		if sealed {
			return auth.DigestSealed
		}
		return auth.Digest
	}
	version := r.integer(1, r.about(keyCryptoVersion, "key exchange version for connections to drivers: 1 or 2"))
	if version != 1 && version != 2 {
		r.refuse(keyCryptoVersion, fmt.Sprint(version), "The value should be 1 or 2.")
	}
	cipher := r.str("AES/CTR/NoPadding", r.about(keyCipher,
		"cipher for connections to drivers: AES/CTR/NoPadding or AES/GCM/NoPadding"))
	methods, ok := map[string][]auth.Method{
		"AES/CTR/NoPadding": {auth.CTR1, auth.CTR2}, "AES/GCM/NoPadding": {auth.GCM1, auth.GCM2},
	}[cipher]
	if !ok {
		r.refuse(keyCipher, cipher, "The value should be AES/CTR/NoPadding or AES/GCM/NoPadding.")
		return auth.CTR1
	}
	return methods[min(max(version, 1), 2)-1]
}

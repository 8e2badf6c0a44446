package config

import (
	"fmt"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/internal/util/textfile"
	"github.com/firesteel/firesteel/spark/auth"
)

// Keys of the authentication of Spark's RPC.
const (
	keyAuthenticate   = "spark.authenticate"
	keyAuthSecret     = "spark.authenticate.secret"
	keyAuthSecretFile = "spark.authenticate.secret.file"
	keyAuthRequired   = "spark.firesteel.authenticate.required"
	keyPreviousSecret = "spark.firesteel.authenticate.previousSecret"
	keyUsersFile      = "spark.firesteel.authenticate.usersFile"
	keySparkWorkers   = "spark.firesteel.authenticate.sparkWorkers"
	keySealed         = "spark.authenticate.enableSaslEncryption"
	keyCrypto         = "spark.network.crypto.enabled"
	keyCryptoVersion  = "spark.network.crypto.authEngineVersion"
	keyCipher         = "spark.network.crypto.cipher"
	keyDigestFallback = "spark.network.crypto.saslFallback"
	keyREST           = "spark.master.rest.enabled"
)

// authentication reads how Spark's RPC is authenticated (Spark: SecurityManager and TransportConf).
func (r *reader) authentication(env Env) auth.Settings {
	method := r.authMethod()
	encrypted := r.rpcTLS(env)
	if !r.boolean(false, keyAuthenticate) {
		for _, key := range []string{keySealed, keyCrypto} {
			if r.boolean(false, key) {
				r.fail(
					fmt.Errorf("%s is set, but has no effect without %s=true: %w", key, keyAuthenticate, ErrInvalid),
				)
			}
		}
		if r.str("", keyUsersFile) != "" {
			r.fail(fmt.Errorf("%s is set, but has no effect without %s=true: %w", keyUsersFile, keyAuthenticate,
				ErrInvalid))
		}
		return auth.Settings{TLS: encrypted}
	}
	s := auth.Settings{
		TLS:    encrypted,
		Method: method, AllowPlain: !r.boolean(true, keyAuthRequired),
		NoDigest: method.ExchangesKeys() && !r.boolean(true, keyDigestFallback),
	}
	s.OnlyGCM = s.NoDigest && method >= auth.GCM1
	if path := r.str("", keyUsersFile); path != "" {
		var err error
		if s.Users, err = auth.OpenSecrets(path); err != nil {
			r.fail(fmt.Errorf("%s: %w", keyUsersFile, err))
		}
	}
	secret := r.authSecret(env)
	if secret == "" {
		s.Keyring = r.conf.keyring
	}
	if secret == "" && !s.Enabled() {
		r.fail(fmt.Errorf("%s is set, but there is no secret: set %s to at least 16 random characters, or set %s in "+
			"the environment, which other users of this host cannot read: %w", keyAuthenticate, keyAuthSecret,
			auth.SecretVariable, ErrInvalid))
	}
	for _, secret := range []string{secret, r.str("", keyPreviousSecret)} {
		if secret != "" && !slices.Contains(s.Secrets, secret) {
			s.Secrets = append(s.Secrets, secret)
		}
	}
	if s.Users != nil && s.Newest("") == "" {
		r.fail(fmt.Errorf("%s contains only user secrets, but masters and workers need a cluster secret: add a line "+
			"that begins with *, or set %s: %w", keyUsersFile, keyAuthSecret, ErrInvalid))
	}
	return s
}

func (r *reader) authSecret(env Env) string {
	if secret := env.Get(auth.SecretVariable); secret != "" {
		return secret
	}
	if path := r.str("", keyAuthSecretFile); path != "" {
		text, err := textfile.Read(path)
		if err != nil {
			r.fail(fmt.Errorf("%s: %w", keyAuthSecretFile, err))
		}
		return strings.TrimSpace(string(text))
	}
	return r.str("", keyAuthSecret)
}

// authMethod returns how peers that are not known yet are dialled.
func (r *reader) authMethod() auth.Method {
	sealed := r.boolean(false, keySealed)
	if !r.boolean(false, keyCrypto) {
		if sealed {
			return auth.DigestSealed
		}
		return auth.Digest
	}
	version := r.integer(1, keyCryptoVersion)
	if version != 1 && version != 2 {
		r.refuse(keyCryptoVersion, fmt.Sprint(version), "The value should be 1 or 2.")
	}
	cipher := r.str("AES/CTR/NoPadding", keyCipher)
	methods, ok := map[string][]auth.Method{
		"AES/CTR/NoPadding": {auth.CTR1, auth.CTR2}, "AES/GCM/NoPadding": {auth.GCM1, auth.GCM2},
	}[cipher]
	if !ok {
		r.refuse(keyCipher, cipher, "The value should be AES/CTR/NoPadding or AES/GCM/NoPadding.")
		return auth.CTR1
	}
	return methods[min(max(version, 1), 2)-1]
}

package auth

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"slices"
	"strings"
	"sync"
	"unicode"

	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/spark/internal/reread"
)

// Secret is one by which peers may authenticate.
type Secret struct {
	User  string // for whom it stands; "" for the cluster's own, which many may share
	Value string
	// Generation numbers the secrets of a managed user, from 1. It is 0 for all other secrets.
	Generation int
}

// shared stands in a file of secrets for no user.
const shared = "*"

// LogValue keeps the secret out of logs.
func (s Secret) LogValue() slog.Value { return slog.StringValue(s.User) }

// secrets returns all secrets by which peers may authenticate now. Of one user the newest is the
// first.
func (s Settings) secrets() []Secret {
	if s.Managed == nil {
		return s.configured()
	}
	return slices.Concat(s.configured(), s.Managed())
}

// configured returns the secrets of the cluster and those of the users file.
func (s Settings) configured() []Secret {
	var all []Secret
	if s.Users != nil {
		all = s.Users.secrets.Current()
	}
	values := s.Secrets
	if s.Keyring != nil {
		values = slices.Concat(s.Keyring(), values)
	}
	for _, value := range values {
		if own := (Secret{Value: value}); !slices.Contains(all, own) {
			all = append(slices.Clip(all), own)
		}
	}
	return all
}

func ofUser(all []Secret, user string) (of []Secret) {
	for _, s := range all {
		if s.User == user {
			of = append(of, s)
		}
	}
	return of
}

// Newest returns the newest secret of a user, or "" if the user has none or peers are not
// authenticated.
func (s Settings) Newest(user string) string {
	if of := ofUser(s.secrets(), user); len(of) > 0 {
		return of[0].Value
	}
	return ""
}

// HasUsers reports whether the users file has secrets of users.
func (s Settings) HasUsers() bool {
	return slices.ContainsFunc(s.configured(), func(s Secret) bool { return s.User != "" })
}

// Several reports whether there are several secrets, or may be later.
func (s Settings) Several() bool {
	return s.Users != nil || s.Keyring != nil || s.Managed != nil || len(s.Secrets) > 1
}

type userKey struct{}

// ForUser returns a context in which Dial uses the secrets of one user only. A peer at an address
// that this user has named must not be tried with those of others.
func ForUser(ctx context.Context, user string) context.Context {
	return context.WithValue(ctx, userKey{}, user)
}

// ErrNoSecret is returned for a user without a secret.
var ErrNoSecret = errors.New("this host has no secret for the user (use clusterctl users add, or check that the " +
	"file of spark.firesteel.authenticate.usersFile is here, is valid and has exactly this name)")

// SecretOf returns the secret by which a process of a user, at this address, authenticates; user ""
// has the cluster's own. If the user has several, it connects to the process to find out; for a process
// without an address, or one that cannot be reached, it returns the newest. Where there is no
// authentication it returns "".
func (a *Authenticator) SecretOf(
	ctx context.Context, user, peer string, open func(context.Context) (net.Conn, error),
) (string, error) {
	if !a.Enabled() {
		return "", nil
	}
	of := ofUser(a.settings.secrets(), user)
	switch {
	case len(of) == 0:
		return "", fmt.Errorf("%w: %q", ErrNoSecret, user)
	case len(of) == 1 || peer == "":
		return of[0].Value, nil
	}
	conn, by, err := a.Dial(ForUser(ctx, user), peer, open)
	if err != nil {
		slog.Warn("secret of a driver unknown, using the newest", "driver", peer, "user", user, "error", err)
		return of[0].Value, nil
	}
	conn.Close()
	return by.Value, nil
}

// SecretsFile is a file with a user and a secret on each line. It is read again when it has changed.
type SecretsFile struct {
	secrets  *reread.Value[[]Secret]
	unlisted *sync.Map // the users that SharesSecret has warned about
}

const (
	// minSecret is the length of the shortest secret in a file, in characters.
	minSecret  = 16
	maxSecrets = 1 << 20 // bytes of the file
)

// OpenSecrets reads a file of secrets.
func OpenSecrets(path string) (*SecretsFile, error) {
	read := func() ([]Secret, error) { return readSecrets(path) }
	secrets, err := reread.Open("secrets of Spark's RPC", read, path)
	if err != nil {
		return nil, err
	}
	return &SecretsFile{secrets: secrets, unlisted: new(sync.Map)}, nil
}

func readSecrets(path string) ([]Secret, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("file of secrets: %w", err)
	}
	defer file.Close()
	info, err := file.Stat()
	switch {
	case err != nil:
		return nil, fmt.Errorf("file of secrets: %w", err)
	case info.Mode().Perm()&0o077 != 0:
		return nil, fmt.Errorf("file of secrets: other users can read %s: run chmod 600 %s", path, path)
	case info.Size() > maxSecrets:
		return nil, fmt.Errorf("file of secrets: %s has more than %d bytes", path, maxSecrets)
	}
	raw, err := textfile.ReadAll(file)
	if err != nil {
		return nil, fmt.Errorf("file of secrets %s: %w", path, err)
	}
	secrets, err := parseSecrets(raw)
	if err != nil {
		return nil, fmt.Errorf("file of secrets %s: %w", path, err)
	}
	return secrets, nil
}

// parseSecrets reads "USER SECRET" lines, with * for the cluster's own secret. Empty lines and those
// that begin with # are left out. An error does not show a secret.
func parseSecrets(raw []byte) (all []Secret, err error) {
	text, err := textfile.Decode(raw)
	if err != nil {
		return nil, err
	}
	users := map[string]string{} // by secret
	n := 0
	for line := range strings.Lines(lineEnds.Replace(string(text))) {
		n++
		line = strings.TrimSpace(strings.Map(visible, line))
		if line == "" || line[0] == '#' {
			continue
		}
		fields := strings.Fields(line)
		if len(fields) != 2 {
			return nil, fmt.Errorf("line %d: write a user, a space and a secret without spaces", n)
		}
		s := Secret{User: fields[0], Value: fields[1]}
		if len(s.Value) < minSecret {
			return nil, fmt.Errorf("line %d: the secret of %s has fewer than %d characters", n, s.User, minSecret)
		}
		if other, taken := users[s.Value]; taken {
			return nil, fmt.Errorf("line %d: %s has the same secret as %s, so they could not be told apart", n, s.User,
				other)
		}
		users[s.Value] = s.User
		if s.User == shared {
			s.User = ""
		}
		all = append(all, s)
	}
	if len(all) == 0 {
		return nil, errors.New("it has no secret")
	}
	return all, nil
}

var lineEnds = strings.NewReplacer("\r\n", "\n", "\r", "\n")

// visible drops what an editor does not show: byte order marks, zero-width characters and Ctrl-Z.
func visible(r rune) rune {
	if r == '\x1a' || unicode.Is(unicode.Cf, r) {
		return -1
	}
	return r
}

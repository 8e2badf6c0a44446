// Package userlogin finds the masters and the token of the person who runs a program: clusterctl, or
// one that uses package task. They come from the environment, or from the file of clusterctl login.
package userlogin

import (
	"encoding/json"
	"errors"
	"fmt"
	"io/fs"
	"net"
	"os"
	"os/user"
	"path/filepath"
	"runtime"
	"slices"
	"strings"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/lib/trusted"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc"
)

const (
	// AddressVariable is the environment variable with the addresses of masters.
	AddressVariable = "CLUSTERCTL_ADDRESS"
	// DefaultPort is that of a master's gRPC, DefaultAddress where clusterd dev serves it.
	DefaultPort    = "7078"
	DefaultAddress = "127.0.0.1:" + DefaultPort
)

// Open opens a connection to a master.
type Open = func(addr string) (*grpc.ClientConn, error)

// Find returns the masters and how to connect to them. Without given ones they are those of the stored
// login, whose token is shown to no other cluster. Root on a master's host needs neither a login nor a token.
// tokenFile may be empty.
func Find(given []string, tokenFile string) (open Open, masters []string, err error) {
	text, err := Token(tokenFile)
	if err != nil {
		return nil, nil, err
	}
	l, err := For(given)
	if err != nil {
		return nil, nil, err
	}
	if text == "" && tokenFile == "" && l.Token == "" {
		if open, masters, err = findAsRoot(given); open != nil || err != nil {
			return open, masters, err
		}
	}
	if len(l.Masters) > 0 {
		l.useAddressCache()
	}
	if len(given) == 0 {
		l.followDNSName()
	}
	switch {
	case len(given) > 0:
		masters = given
	case len(l.Masters) > 0:
		masters = l.Masters
	default:
		masters = []string{DefaultAddress}
	}
	if text == "" && l.Token != "" {
		if tokenFile != "" { // the stored login may have a higher role
			return nil, nil, fmt.Errorf("--token-file: %s is empty; omit the flag to use the stored login", tokenFile)
		}
		open, err = l.open()
	} else {
		open, err = WithToken(text)
	}
	return open, masters, err
}

// Token returns the token of a file or, without a path, of FIRESTEEL_TOKEN; empty if there is none.
func Token(path string) (string, error) {
	text := os.Getenv(token.Variable)
	from := token.Variable
	if path != "" {
		b, err := textfile.Read(path)
		if err != nil {
			return "", fmt.Errorf("--token-file: %w", err)
		}
		text, from = string(b), path
	}
	text = strings.TrimSpace(text)
	if text == "" {
		return "", nil
	}
	t, err := token.Parse(text)
	switch {
	case err != nil:
		return "", fmt.Errorf("%s: %w", from, err)
	case t.Role.Machine() && from == token.Variable:
		return "", nil // clusterd reads the same variable
	case t.Role.Machine():
		return "", fmt.Errorf("%s contains a %s join token, not a user token", from, t.Role)
	}
	return text, nil
}

// Login is what clusterctl Login has stored.
type Login struct {
	Masters []string `json:"masters"` // host:port, all of the cluster
	Token   string   `json:"token"`
	// Known identifies the entries of Masters, by address. Older versions neither write nor read it.
	Known map[string]Master `json:"known,omitempty"`
	// Cluster is the cluster's ID. A login of a version before 0.7.0 gets it at its next use.
	Cluster string `json:"cluster,omitempty"`
	// DNSAddress is the cluster's DNS name with a master's port, if it has such a name. It finds the cluster after
	// all of Masters have been replaced.
	DNSAddress string `json:"dnsAddress,omitempty"`
	// Others are the logins of other clusters, the latest first. Only the default login has them.
	Others []Login `json:"others,omitempty"`
}

// Path returns the file of the login, in the user's folder for settings.
func Path() (string, error) {
	dir, err := configDir(runtime.GOOS)
	if err != nil {
		return "", fmt.Errorf("find the configuration directory: %w", err)
	}
	return filepath.Join(dir, "firesteel", "login.json"), nil
}

// configDir returns the directory for the user's settings on an operating system. The usual one of macOS
// has a space in its name, which Spark's scripts do not support. That of Windows roams to other hosts.
func configDir(system string) (string, error) {
	switch dir := os.Getenv("XDG_CONFIG_HOME"); {
	case filepath.IsAbs(dir):
		return dir, nil
	case dir != "":
		return "", errors.New("path in XDG_CONFIG_HOME is relative")
	case system == "windows":
		if dir = os.Getenv("LOCALAPPDATA"); dir == "" {
			return "", errors.New("LOCALAPPDATA is not defined")
		}
		return dir, nil
	}
	if home, err := os.UserHomeDir(); err == nil {
		return filepath.Join(home, ".config"), nil
	}
	account, err := user.Current() // cloud-init and systemd set no HOME
	if err != nil {
		return "", fmt.Errorf("HOME is not defined: %w", err)
	}
	return filepath.Join(account.HomeDir, ".config"), nil
}

// Read returns the default login; an empty one if there is none.
func Read() (l Login, err error) {
	path, err := Path()
	if err != nil {
		return l, nil //nolint:nilerr // without a home there is no login
	}
	if err := trusted.Check(path); err != nil {
		return l, fmt.Errorf("read the login: %w", err)
	}
	text, err := textfile.Read(path)
	if errors.Is(err, fs.ErrNotExist) {
		return l, nil
	}
	if err == nil {
		err = json.Unmarshal(text, &l)
	}
	if err != nil {
		return l, fmt.Errorf("read the login in %s: %w; clusterctl logout removes it", path, err)
	}
	return l, nil
}

// Write stores a login, readable by its user alone.
func Write(l Login) (path string, err error) {
	if path, err = Path(); err != nil {
		return "", err
	}
	text, err := json.MarshalIndent(l, "", "  ")
	if err == nil {
		err = trusted.MkdirAllDurable(filepath.Dir(path), 0o700)
	}
	if err == nil {
		err = atomicfile.Write(path, append(text, '\n'), 0o600)
	}
	if err != nil {
		return "", fmt.Errorf("store the login: %w", err)
	}
	return path, nil
}

// dialWith returns a function that connects to the masters of a token's cluster, and to no others.
func dialWith(text string) (rpc.Dial, error) {
	t, err := token.Parse(text)
	if err != nil {
		return nil, err
	}
	return authority.WithoutCertificate(t.Fingerprint).Dial, nil
}

// WithToken returns what opens connections that show a token; plain ones if it is empty.
func WithToken(text string) (Open, error) {
	if text == "" {
		return func(addr string) (*grpc.ClientConn, error) { return rpc.NewConn(addr) }, nil
	}
	dial, err := dialWith(text)
	if err != nil {
		return nil, err
	}
	return func(addr string) (*grpc.ClientConn, error) { return rpc.NewConnTo(dial, addr, tokenOptions(text)...) }, nil
}

// ParseAddresses returns host:port of each master of a list with commas.
func ParseAddresses(list string) ([]string, error) {
	var out []string
	for part := range strings.SplitSeq(list, ",") {
		// The port of a Spark URL also serves gRPC.
		part = strings.TrimSuffix(strings.TrimPrefix(strings.TrimSpace(part), "spark://"), "/")
		if strings.Contains(part, "://") {
			return nil, fmt.Errorf("%q: use a master's host:port (%s) or spark://HOST:PORT, not a URL of another kind",
				part, DefaultPort)
		}
		host, port, err := net.SplitHostPort(part)
		if err != nil {
			host, port = strings.Trim(part, "[]"), DefaultPort
		}
		if host == "" || port == "" {
			return nil, fmt.Errorf("%q is not a valid host:port", part)
		}
		if addr := net.JoinHostPort(host, port); !slices.Contains(out, addr) {
			out = append(out, addr)
		}
	}
	return out, nil
}

package authority

import (
	"crypto/ecdsa"
	"crypto/sha256"
	"crypto/x509"
	"encoding/json"
	"encoding/pem"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"syscall"

	"github.com/firesteel/firesteel/lib/atomicfile"
	"github.com/firesteel/firesteel/lib/trusted"
)

// Files in the directory of a machine's credentials. Both are readable by their owner only.
const (
	machineFile = "machine.pem"  // this machine's certificate and key
	clusterFile = "cluster.json" // a Bundle
)

// ErrNone means that a directory has no credentials: the machine has not joined a cluster yet.
var ErrNone = errors.New("this host has no credentials")

// Bundle has the secrets that the machines of a cluster share. It never is in Raft's log or in a
// snapshot: masters send it to each other, and to workers without the key of the authority.
type Bundle struct {
	// Revision is raised with every change. Of two bundles the one with the higher revision counts.
	Revision int64 `json:"revision"`
	// Trusted are the certificates of the authorities that are trusted, in PEM. Certificates are
	// issued by the first one.
	Trusted []string `json:"trusted"`
	// Retired are the certificates of former authorities, the oldest first. No machine trusts them.
	// Masters show them to programs whose token has the fingerprint of one.
	Retired []string `json:"retired,omitempty"`
	// Keys are the keys of these authorities, in PEM; none on workers.
	Keys []string `json:"keys,omitempty"`
	// DerivationKeys are ordered by time; none on workers.
	DerivationKeys []DerivationKey `json:"derivation_keys,omitempty"`
	// GossipKeys are in the form of a key file (membership.ParseKey). The first one encrypts, and all
	// decrypt.
	GossipKeys []string `json:"gossip_keys"`
	// SparkSecret is spark.authenticate.secret of all Spark programs that have no other one.
	SparkSecret string `json:"spark_secret"`
	// OldSparkSecrets were replaced, and are accepted until they are revoked; the newest first.
	OldSparkSecrets []string `json:"old_spark_secrets,omitempty"`
	// Masters is how many masters clusterd init was told of: as many get a vote.
	Masters int `json:"masters"`
	// Generation or NewCluster is set unless releases before 0.10.0 gave this cluster's drivers no spark-defaults.conf
	// by default. The conversion of old data depends on that.
	Generation int  `json:"generation,omitempty"`
	NewCluster bool `json:"new_cluster,omitempty"`
	// Setup is what clusterd setup has chosen for all hosts, in JSON. It is empty after clusterd init.
	Setup string `json:"setup,omitempty"`
	// Seeds are the gossip addresses of masters when this machine got the bundle; empty on the first
	// master.
	Seeds []string `json:"seeds,omitempty"`

	AuthorityReplacement Replacement `json:"authority_replacement,omitzero"`
	GossipReplacement    Replacement `json:"gossip_replacement,omitzero"`
	// LastRequest identifies the request that made the last change, so that its retry makes none.
	LastRequest string `json:"last_request,omitempty"`
}

// SparkSecrets returns the secrets that are accepted of Spark's programs, the newest first.
func (b Bundle) SparkSecrets() []string { return append([]string{b.SparkSecret}, b.OldSparkSecrets...) }

// ForWorker returns the part of a bundle that workers get.
func (b Bundle) ForWorker() Bundle {
	b.Keys, b.DerivationKeys, b.Retired, b.LastRequest = nil, nil, nil, ""
	return b
}

// Authority returns the authority that issues certificates. On workers it is an error.
func (b Bundle) Authority() (*Authority, error) {
	if len(b.Keys) == 0 || len(b.Trusted) == 0 {
		return nil, errors.New("the CA key is stored only on masters")
	}
	cert, err := parseCertificate(b.Trusted[0])
	if err != nil {
		return nil, err
	}
	key, err := parseKey(b.Keys[0])
	if err != nil {
		return nil, err
	}
	if !key.PublicKey.Equal(cert.PublicKey) {
		return nil, errors.New("the CA key does not match the CA certificate")
	}
	return &Authority{cert, key}, nil
}

// Trusts reports whether a trusted authority has a fingerprint.
func (b Bundle) Trusts(fingerprint string) bool {
	all, _ := b.trusted() // a corrupt bundle trusts none
	return slices.ContainsFunc(all, func(der []byte) bool {
		return fmt.Sprintf("%x",
			sha256.Sum256(der)) == fingerprint
	})
}

// trusted returns the certificates of the trusted authorities.
func (b Bundle) trusted() (all [][]byte, err error) {
	for _, text := range b.Trusted {
		cert, err := parseCertificate(text)
		if err != nil {
			return nil, err
		}
		all = append(all, cert.Raw)
	}
	return all, nil
}

func parseCertificate(text string) (*x509.Certificate, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil || block.Type != certificateBlock {
		return nil, errors.New("invalid CA certificate: expected PEM format")
	}
	return x509.ParseCertificate(block.Bytes)
}

const (
	certificateBlock = "CERTIFICATE"
	keyBlock         = "EC PRIVATE KEY"
)

func certificateText(der []byte) string {
	return string(pem.EncodeToMemory(&pem.Block{Type: certificateBlock, Bytes: der}))
}

func keyText(key *ecdsa.PrivateKey) (string, error) {
	der, err := x509.MarshalECPrivateKey(key)
	if err != nil {
		return "", fmt.Errorf("write a key: %w", err)
	}
	return string(pem.EncodeToMemory(&pem.Block{Type: keyBlock, Bytes: der})), nil
}

func parseKey(text string) (*ecdsa.PrivateKey, error) {
	block, _ := pem.Decode([]byte(text))
	if block == nil || block.Type != keyBlock {
		return nil, errors.New("invalid key: expected PEM format")
	}
	return x509.ParseECPrivateKey(block.Bytes)
}

// Load reads the credentials in a directory. The error wraps ErrNone if there are none.
func Load(dir string) (*Credentials, error) {
	text, err := readSecret(filepath.Join(dir, machineFile))
	if errors.Is(err, fs.ErrNotExist) || errors.Is(err, syscall.ENOTDIR) {
		return nil, fmt.Errorf("%w in %s", ErrNone, dir)
	}
	if err != nil {
		return nil, err
	}
	bundle, err := loadBundle(dir)
	if err != nil {
		return nil, err
	}
	block, rest := pem.Decode(text)
	if block == nil || block.Type != certificateBlock {
		return nil, damaged(dir, machineFile, errors.New("it does not begin with a certificate"))
	}
	key, err := parseKey(string(rest))
	if err != nil {
		return nil, damaged(dir, machineFile, err)
	}
	c := &Credentials{}
	if err := c.set(key, block.Bytes, bundle); err != nil {
		return nil, damaged(dir, machineFile, err)
	}
	c.dir = dir
	return c, nil
}

func loadBundle(dir string) (b Bundle, err error) {
	text, err := readSecret(filepath.Join(dir, clusterFile))
	if err != nil {
		return b, err
	}
	if err := json.Unmarshal(text, &b); err != nil {
		return b, damaged(dir, clusterFile, err)
	}
	return b, nil
}

func damaged(dir, file string, err error) error {
	return fmt.Errorf("%s cannot be used: %w; restore it from a backup, or delete %s and rejoin with a new token",
		filepath.Join(dir, file), err, dir)
}

// readSecret reads a file that only its owner may read or write.
func readSecret(path string) ([]byte, error) {
	info, err := os.Stat(path)
	if err != nil {
		return nil, fmt.Errorf("read this host's credentials: %w", err)
	}
	if mode := info.Mode().Perm(); mode&0o077 != 0 {
		return nil, fmt.Errorf("%s has mode %04o, so other users can read its keys: run chmod 600 on it, and treat "+
			"the keys as compromised",
			path, mode)
	}
	text, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("read this host's credentials: %w", err)
	}
	return text, nil
}

// Store writes the credentials into a directory, which it creates if needed. Later changes are written
// there too.
func (c *Credentials) Store(dir string) error {
	c.mu.Lock()
	defer c.mu.Unlock()
	if err := trusted.MkdirAllDurable(dir, 0o700); err != nil {
		return fmt.Errorf("store this host's credentials: %w", err)
	}
	if err := c.current.Load().save(dir); err != nil {
		return err
	}
	c.dir = dir
	return nil
}

func (m *material) save(dir string) error {
	// The bundle first: the certificate may have been issued by an authority that is new in it.
	if err := saveBundle(dir, m.bundle); err != nil {
		return err
	}
	text, err := keyText(m.own.PrivateKey.(*ecdsa.PrivateKey))
	if err != nil {
		return err
	}
	return writeSecret(dir, machineFile, []byte(certificateText(m.own.Leaf.Raw)+text))
}

func saveBundle(dir string, b Bundle) error {
	text, err := json.MarshalIndent(b, "", "  ")
	if err != nil {
		return fmt.Errorf("store the cluster's keys: %w", err)
	}
	return writeSecret(dir, clusterFile, append(text, '\n'))
}

// writeSecret replaces a file so that a crash leaves the old or the new one, never a part.
func writeSecret(dir, file string, text []byte) error {
	if err := atomicfile.Write(filepath.Join(dir, file), text, 0o600); err != nil {
		return fmt.Errorf("store this host's credentials: %w", err)
	}
	return nil
}

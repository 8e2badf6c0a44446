// Package objectstore runs SeaweedFS or MinIO, S3-compatible stores that check keys, for tests.
package objectstore

import (
	"context"
	"crypto/rand"
	"crypto/tls"
	"crypto/x509"
	"fmt"
	"net"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"time"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/proc"
	"github.com/firesteel/firesteel/test/harness/servercert"
	"github.com/firesteel/firesteel/test/testutil/testtool/scope"
)

// Region is the region of every bucket.
const Region = "us-east-1"

// Administrator is the identity of Store.Admin.
const Administrator = "store-administrator"

const startTimeout = 2 * time.Minute

// Config describes a store.
type Config struct {
	// IP is the address of the S3 endpoint: 127.0.0.1, or the reference deployment's TestIP.
	IP  string
	TLS bool
	// Buckets lists, for each identity, the only buckets that it can read and write. They are created.
	Buckets map[string][]string
	// MinIO selects that store, in which all identities have the administrator's keys.
	MinIO bool
	// TableBuckets are created for the Iceberg REST catalog of SeaweedFS.
	TableBuckets []string
}

// Keys are the credentials of an identity.
type Keys struct {
	ID     string `json:"accessKey"`
	Secret string `json:"secretKey"`
}

// Store is a running store.
type Store struct {
	Endpoint string          // a URL; clients must use path-style access
	CA       []byte          // the CA certificate in PEM format, with TLS
	Keys     map[string]Keys // by identity
	Admin    *minio.Client   // has access to all buckets
	REST     string          // the URL of the Iceberg catalog, with Config.TableBuckets

	t      scope.T
	config Config
	dir    string
	ports  []int // S3 is on the first, and the Iceberg catalog on the last
	server *exec.Cmd
}

// Start starts a store, which runs until the test has completed.
func Start(t scope.T, c Config) *Store {
	t.Helper()
	dir, err := os.MkdirTemp("", "firesteel-objectstore-")
	scope.Must(t, err)
	t.Cleanup(func() { scope.Must(t, os.RemoveAll(dir)) })
	ports, err := proc.Ports(9)
	scope.Must(t, err)
	admin := Keys{ID: rand.Text()[:20], Secret: rand.Text()}
	s := &Store{Keys: map[string]Keys{Administrator: admin}, t: t, config: c, dir: dir, ports: ports}
	for name := range c.Buckets {
		s.Keys[name] = Keys{ID: rand.Text(), Secret: rand.Text()}
		if c.MinIO {
			s.Keys[name] = admin
		}
	}
	transport := &http.Transport{}
	t.Cleanup(transport.CloseIdleConnections)
	if c.TLS {
		s.CA = servercert.Write(t, c.IP, filepath.Join(dir, "public.crt"), filepath.Join(dir, "private.key"))
		transport.TLSClientConfig = &tls.Config{RootCAs: x509.NewCertPool()}
		transport.TLSClientConfig.RootCAs.AppendCertsFromPEM(s.CA)
	}
	s.Admin, err = minio.New(net.JoinHostPort(c.IP, fmt.Sprint(ports[0])), &minio.Options{Secure: c.TLS, Region: Region,
		Creds: credentials.NewStaticV4(admin.ID, admin.Secret, ""), Transport: transport, MaxRetries: 1})
	scope.Must(t, err)
	s.Endpoint = s.Admin.EndpointURL().String()
	s.Start()
	for _, name := range c.TableBuckets {
		s.createTableBucket(name)
	}
	return s
}

// Start starts a stopped store, and waits until its buckets can be written.
func (s *Store) Start() {
	if s.config.MinIO {
		s.server = s.minIO()
	} else {
		s.server = s.seaweedFS()
	}
	log, err := os.Create(filepath.Join(s.dir, "log"))
	scope.Must(s.t, err)
	defer log.Close()
	s.server.Stdout, s.server.Stderr = log, log
	if err := s.server.Start(); err != nil {
		s.t.Fatalf("object store not started: install micromamba, and run scripts/setup --storage: %v", err)
	}
	s.t.Cleanup(s.Stop)
	ctx, cancel := context.WithTimeout(s.t.Context(), startTimeout)
	defer cancel()
	for _, buckets := range s.config.Buckets {
		for _, bucket := range buckets {
			err := client.Poll(ctx, "the store", func(ctx context.Context) error { return s.createBucket(ctx, bucket) })
			if err != nil {
				text, _ := os.ReadFile(log.Name())
				s.t.Fatalf("%v\n%s", err, text[max(0, len(text)-4000):])
			}
		}
	}
}

// Stop kills the store.
func (s *Store) Stop() {
	_ = s.server.Process.Kill() // it may have exited
	_ = s.server.Wait()
}

// Revoke removes an identity from SeaweedFS, which restarts for that.
func (s *Store) Revoke(identity string) {
	delete(s.Keys, identity)
	s.Stop()
	s.Start()
}

// Properties returns the Spark properties with which S3A reaches the store as an identity.
func (s *Store) Properties(identity string) map[string]string {
	const prefix = "spark.hadoop.fs.s3a."
	return map[string]string{prefix + "endpoint": s.Endpoint, prefix + "endpoint.region": Region,
		prefix + "path.style.access": "true", prefix + "access.key": s.Keys[identity].ID,
		prefix + "secret.key": s.Keys[identity].Secret}
}

// createBucket succeeds when the bucket can be written, which needs a volume server.
func (s *Store) createBucket(ctx context.Context, bucket string) error {
	exists, err := s.Admin.BucketExists(ctx, bucket)
	if err == nil && !exists {
		err = s.Admin.MakeBucket(ctx, bucket, minio.MakeBucketOptions{})
	}
	if err != nil {
		return err
	}
	_, err = s.Admin.PutObject(ctx, bucket, "ready", strings.NewReader("x"), 1, minio.PutObjectOptions{})
	if err != nil {
		return err
	}
	return s.Admin.RemoveObject(ctx, bucket, "ready", minio.RemoveObjectOptions{})
}

package fetch

import (
	"context"
	"crypto/md5"
	"encoding/hex"
	"errors"
	"fmt"
	"io/fs"
	"net/http"
	"net/url"
	"strings"

	"github.com/minio/minio-go/v7"
	"github.com/minio/minio-go/v7/pkg/credentials"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/worker/starterror"
)

// s3Attempts is how often a request is sent if the connection breaks or the server is temporarily
// unavailable.
const s3Attempts = 3

func isS3(u *url.URL) bool { return u.Scheme == "s3a" || u.Scheme == "s3" }

// openS3 opens s3a://BUCKET/KEY with the built-in client. values are the resolved fs.s3a.* settings.
func openS3(ctx context.Context, r *request, values map[string]string, env config.Env) (source, error) {
	conf := bucketConf{values: values, env: env, bucket: r.url.Host}
	client, err := newS3(ctx, conf, r)
	if err != nil {
		return source{}, s3Error(err)
	}
	key := strings.TrimPrefix(r.url.Path, "/")
	body, info, header, err := client.GetObject(ctx, conf.bucket, key, minio.GetObjectOptions{})
	if err != nil {
		return source{}, s3Error(err)
	}
	src := source{body: body, size: info.Size}
	if !conf.is("checksum.validation", "false") {
		src.checksum = etagChecksum(conf.bucket, header)
	}
	return src, nil
}

func newS3(ctx context.Context, conf bucketConf, r *request) (*minio.Core, error) {
	at, err := conf.endpoint()
	if err != nil {
		return nil, err
	}
	creds, err := conf.credentials(ctx, &http.Client{Transport: r.transport()}, at.amazon)
	if err != nil {
		return nil, err
	}
	transport, err := newS3Transport(r, conf, at, creds)
	if err != nil {
		return nil, err
	}
	options := &minio.Options{
		Creds:  credentials.NewStaticV4(creds.AccessKeyID, creds.SecretAccessKey, creds.SessionToken),
		Secure: at.secure, Transport: transport, Region: conf.region(), BucketLookup: conf.lookup(at),
		MaxRetries: s3Attempts,
	}
	client, err := minio.NewCore(at.host, options)
	if err != nil {
		return nil, fmt.Errorf("%w: fs.s3a.endpoint: %w", ErrSettings, err)
	}
	_, err = client.GetBucketLocation(ctx, conf.bucket) // no request if the region is known
	switch minio.ToErrorResponse(err).StatusCode {
	case http.StatusNotImplemented, http.StatusMethodNotAllowed: // a store without regions
		options.Region = "us-east-1"
		return minio.NewCore(at.host, options)
	}
	return client, err
}

// etagChecksum returns the checksum from an ETag, if that is the object's MD5 (SkipMd5CheckStrategy
// of the AWS SDK): not for multipart uploads, not with encryption by a customer's or KMS key, not
// in directory buckets.
func etagChecksum(bucket string, h http.Header) *checksum {
	if h.Get("X-Amz-Server-Side-Encryption-Customer-Algorithm") != "" ||
		strings.HasPrefix(h.Get("X-Amz-Server-Side-Encryption"), "aws:kms") || strings.HasSuffix(bucket, "--x-s3") {
		return nil
	}
	want, err := hex.DecodeString(strings.Trim(h.Get("ETag"), `"`))
	if err != nil || len(want) != md5.Size {
		return nil
	}
	return &checksum{Hash: md5.New(), name: "MD5 (ETag)", want: want, err: errETag}
}

// s3Error returns the server's error in its own words.
func s3Error(err error) error {
	var answer minio.ErrorResponse
	if !errors.As(err, &answer) {
		var inURL *url.Error
		if !errors.As(err, &inURL) {
			return err
		}
		if strings.HasPrefix(inURL.Err.Error(), "Connection closed by foreign host") { // it replaces io.EOF
			return starterror.Mark(inURL.Err)
		}
		return inURL.Err
	}
	said := fmt.Sprintf("the server answered %s (%s)", answer.Code, strings.TrimSuffix(answer.Error(), "."))
	switch answer.Code {
	case minio.NoSuchKey, minio.NoSuchBucket, "NoSuchVersion":
		return fmt.Errorf("%s: %w", said, fs.ErrNotExist)
	case minio.AccessDenied, "InvalidAccessKeyId", "SignatureDoesNotMatch", "ExpiredToken", "InvalidToken",
		"AllAccessDisabled":
		return fmt.Errorf("%s: %w", said, fs.ErrPermission)
	}
	if answer.StatusCode == http.StatusNotFound {
		return fmt.Errorf("%s: %w", said, fs.ErrNotExist)
	}
	if starterror.IsStatus(answer.StatusCode) || answer.Code == "RequestTimeout" {
		return starterror.Mark(errors.New(said))
	}
	return errors.New(said)
}

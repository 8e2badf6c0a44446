package replay

import (
	"bytes"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/anypb"
)

// maxReply is the size of the largest reply that is stored, in bytes.
const maxReply = 256 << 10

var errReplyTooLarge = status.Error(codes.FailedPrecondition,
	"request already completed: an earlier attempt has succeeded, but its response was too large to retain")

// seal encrypts a value as stored secrets are encrypted, since a reply can contain a token. The result is
// the ID of the key, a colon and the ciphertext. A cluster without authentication has no key.
func (s *Store) seal(key string, value []byte) ([]byte, error) {
	if s.Keys == nil {
		return append([]byte(":"), value...), nil
	}
	id, ciphertext, err := s.Keys.Bundle().Seal(value, label(key), time.Now())
	return append([]byte(id+":"), ciphertext...), err
}

// open decrypts a result of seal. The error is a gRPC status.
func (s *Store) open(key string, sealed []byte) ([]byte, error) {
	id, value, _ := bytes.Cut(sealed, []byte(":"))
	if s.Keys == nil {
		return value, nil
	}
	value, err := s.Keys.Bundle().Open(string(id), value, label(key))
	if err != nil { // another master may have a newer key
		return nil, status.Errorf(codes.Unavailable, "read the result of an earlier attempt: %v", err)
	}
	return value, nil
}

func label(key string) []byte { return []byte("request " + key) }

// sealReply encodes a reply with its type. One that is too large becomes the empty value.
func (s *Store) sealReply(key string, reply proto.Message) ([]byte, error) {
	if proto.Size(reply) > maxReply {
		return s.seal(key, nil)
	}
	typed, err := anypb.New(reply)
	if err != nil {
		return nil, err
	}
	b, err := proto.Marshal(typed)
	if err != nil {
		return nil, err
	}
	return s.seal(key, b)
}

// openReply decodes a result of sealReply. The error is a gRPC status.
func (s *Store) openReply(key string, sealed []byte) (reply proto.Message, err error) {
	b, err := s.open(key, sealed)
	if err != nil {
		return nil, err
	}
	if len(b) == 0 {
		return nil, errReplyTooLarge
	}
	var typed anypb.Any
	if err = proto.Unmarshal(b, &typed); err == nil {
		reply, err = typed.UnmarshalNew()
	}
	if err != nil {
		return nil, status.Errorf(codes.Internal, "read the result of an earlier attempt: %v", err)
	}
	return reply, nil
}

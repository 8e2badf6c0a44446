package servers

import (
	"context"
	"errors"
	"fmt"
	"hash/crc32"
	"io"
	"maps"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/jvm/serverjar"
	pb "github.com/firesteel/firesteel/master/connect/connectpb"
	"github.com/google/uuid"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
)

const (
	releaseTimeout = 2 * time.Second
	// artifactChunk is the size of the parts in which a file is sent, in bytes.
	artifactChunk = 256 << 10
)

// session is a master's connection to a Spark Connect session.
type session struct {
	ctx  context.Context
	conn *grpc.ClientConn
	id   string
	user *pb.UserContext
	// failFast makes a call fail if the server is unreachable. Otherwise it waits until ctx ends.
	failFast bool
}

// openSession returns a user's session. The caller closes its connection.
func (m *Manager) openSession(ctx context.Context, server Server, user, id string) (*session, error) {
	conn, err := grpc.NewClient("passthrough:///"+server.ID, grpc.WithTransportCredentials(insecure.NewCredentials()),
		grpc.WithContextDialer(func(ctx context.Context, _ string) (net.Conn, error) { return m.Dial(ctx, server) }))
	if err != nil {
		return nil, err
	}
	ctx = metadata.NewOutgoingContext(ctx, metadata.Pairs("authorization", "Bearer "+server.Token))
	return &session{ctx: ctx, conn: conn, id: id, user: &pb.UserContext{UserId: user}}, nil
}

// inSession calls f with a new session, and releases that afterwards.
func (m *Manager) inSession(ctx context.Context, server Server, f func(*session) error) error {
	c, err := m.openSession(ctx, server, serverjar.ControlUser, uuid.NewString())
	if err != nil {
		return err
	}
	defer c.conn.Close()
	err = f(c)
	var cancel context.CancelFunc
	c.ctx, cancel = context.WithTimeout(context.WithoutCancel(c.ctx), releaseTimeout)
	defer cancel()
	if _, live := m.deps.State().Driver(server.ID); live {
		_ = c.release() // otherwise it expires
	}
	return err
}

// property reads a property of a server in a session of its own.
func (m *Manager) property(ctx context.Context, server Server, key string) (value string, err error) {
	err = m.inSession(ctx, server, func(c *session) (err error) {
		value, err = c.get(key)
		return err
	})
	return value, err
}

// hasTrait reports whether a property that is fixed for the life of a server is "true". A server from before the
// property lacks the trait.
func (m *Manager) hasTrait(ctx context.Context, server Server, key string) (bool, error) {
	d, live := m.deps.State().Driver(server.ID)
	if !live {
		return false, ErrNotReady
	}
	traits := &m.startOf(d).traits
	if has, known := traits.Load(key); known {
		return has.(bool), nil
	}
	ctx, cancel := m.whileRunning(ctx, server, questionTimeout)
	defer cancel()
	var response *pb.ConfigResponse
	err := m.inSession(ctx, server, func(c *session) (err error) {
		response, err = c.configure(&pb.ConfigOperation{Get: &pb.ConfigKeys{Keys: []string{key}}})
		return err
	})
	if err != nil && !lacksProperty(err, key) {
		return false, err
	}
	value, _ := firstValue(response, err)
	if len(response.GetPairs()) > 0 && value == "" { // a response without the property would never get one
		return false, fmt.Errorf("%s is not known yet: %w", key, ErrNotReady)
	}
	traits.Store(key, value == "true")
	return value == "true", nil
}

// lacksProperty reports whether an error is that of a server which does not know a property.
func lacksProperty(err error, key string) bool {
	return err != nil && strings.Contains(status.Convert(err).Message(), key)
}

func (c *session) configure(operation *pb.ConfigOperation) (*pb.ConfigResponse, error) {
	response := &pb.ConfigResponse{}
	return response, c.call("Config", &pb.ConfigRequest{SessionId: c.id, UserContext: c.user, Operation: operation},
		response)
}

func (c *session) set(key, value string) error {
	_, err := c.configure(&pb.ConfigOperation{Set: &pb.ConfigSet{Pairs: []*pb.KeyValue{{Key: key, Value: &value}}}})
	return err
}

// setAll sets properties as PySpark's builder does: Spark returns a warning for each one that it rejects.
func (c *session) setAll(settings map[string]string) (warnings []string, err error) {
	set := &pb.ConfigSet{Silent: true}
	for _, key := range slices.Sorted(maps.Keys(settings)) {
		set.Pairs = append(set.Pairs, &pb.KeyValue{Key: key, Value: proto.String(settings[key])})
	}
	response, err := c.configure(&pb.ConfigOperation{Set: set})
	return response.GetWarnings(), err
}

// get returns an error for a property that has neither a value nor a default.
func (c *session) get(key string) (string, error) {
	return firstValue(c.configure(&pb.ConfigOperation{Get: &pb.ConfigKeys{Keys: []string{key}}}))
}

// getOption returns "" for a property that is not set.
func (c *session) getOption(key string) (string, error) {
	return firstValue(c.configure(&pb.ConfigOperation{GetOption: &pb.ConfigKeys{Keys: []string{key}}}))
}

func firstValue(response *pb.ConfigResponse, err error) (string, error) {
	if err != nil || len(response.GetPairs()) == 0 {
		return "", err
	}
	return response.GetPairs()[0].GetValue(), nil
}

func (c *session) unset(key string) error {
	_, err := c.configure(&pb.ConfigOperation{Unset: &pb.ConfigKeys{Keys: []string{key}}})
	return err
}

func (c *session) release() error {
	return c.call("ReleaseSession", &pb.ReleaseSessionRequest{SessionId: c.id, UserContext: c.user}, &pb.Empty{})
}

// exists releases an execution that does not exist, which unlike other calls creates no session. See isUnknownSession
// for its error.
func (c *session) exists() error {
	return c.call("ReleaseExecute", &pb.ReleaseExecuteRequest{SessionId: c.id, UserContext: c.user,
		OperationId: uuid.NewString(), ReleaseAll: &pb.Empty{}}, &pb.Empty{})
}

// isUnknownSession reports whether an error is Spark's for a session that is closed, invalid or not found.
func isUnknownSession(err error) bool {
	return err != nil && strings.Contains(err.Error(), "INVALID_HANDLE.")
}

// isRejection reports whether an error is an exception of Spark, and not a failure of the connection.
func isRejection(err error) bool {
	s, ok := status.FromError(err)
	return ok && len(s.Details()) > 0
}

// addArtifact sends a file of a size in bytes. Spark ignores one that the session has already.
func (c *session) addArtifact(name string, size int64, content io.Reader) error {
	ctx, cancel := context.WithCancel(c.ctx)
	defer cancel()
	stream, err := c.conn.NewStream(ctx, &grpc.StreamDesc{ClientStreams: true}, pb.ServicePath+"AddArtifacts")
	if err != nil {
		return err
	}
	chunks := max(1, (size+artifactChunk-1)/artifactChunk)
	// Spark does not complete a file that has only its initial chunk, so that one is empty.
	sendErr := stream.SendMsg(&pb.AddArtifactsRequest{SessionId: c.id, UserContext: c.user,
		BeginChunk: &pb.BeginChunkedArtifact{Name: name, TotalBytes: size, NumChunks: 1 + chunks,
			InitialChunk: &pb.ArtifactChunk{}}})
	for i := int64(0); i < chunks && sendErr == nil; i++ { // RecvMsg returns the cause of sendErr
		data := make([]byte, min(artifactChunk, size-i*artifactChunk))
		if _, err := io.ReadFull(content, data); err != nil {
			return err
		}
		sendErr = stream.SendMsg(&pb.AddArtifactsRequest{SessionId: c.id, UserContext: c.user,
			Chunk: &pb.ArtifactChunk{Data: data, Crc: int64(crc32.ChecksumIEEE(data))}})
	}
	_ = stream.CloseSend()
	var response pb.AddArtifactsResponse
	if err := stream.RecvMsg(&response); err != nil {
		return err
	}
	if !slices.ContainsFunc(response.GetArtifacts(), (*pb.ArtifactSummary).GetIsCrcSuccessful) {
		return errors.New("checksum mismatch")
	}
	return nil
}

// call sends one request and keeps only the last response.
func (c *session) call(method string, request, response proto.Message) error {
	stream, err := c.conn.NewStream(c.ctx, &grpc.StreamDesc{ServerStreams: true}, pb.ServicePath+method,
		grpc.WaitForReady(!c.failFast))
	if err != nil {
		return fmt.Errorf("%s: %w", method, err)
	}
	_ = stream.SendMsg(request) // RecvMsg returns the error
	_ = stream.CloseSend()
	for err == nil {
		err = stream.RecvMsg(response)
	}
	if errors.Is(err, io.EOF) {
		return nil
	}
	return fmt.Errorf("%s: %w", method, err)
}

package master

import (
	"context"
	"slices"
	"testing"
	"time"

	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"
	"google.golang.org/protobuf/types/known/emptypb"
)

// methods returns all methods of our protos.
func methods() (all []protoreflect.MethodDescriptor) {
	pack := clusterpb.File_rpc_clusterpb_cluster_proto.Package()
	protoregistry.GlobalFiles.RangeFilesByPackage(pack, func(f protoreflect.FileDescriptor) bool {
		for i := range f.Services().Len() {
			service := f.Services().Get(i)
			for j := range service.Methods().Len() {
				all = append(all, service.Methods().Get(j))
			}
		}
		return true
	})
	return all
}

// Every method of a cluster with authentication refuses those who belong to no cluster, and machines of
// another one.
func TestUnauthenticatedPeersAreRefused(t *testing.T) {
	t.Parallel()
	own, other := newAuthority(t), newAuthority(t)
	m := openOne(t, func(cfg *Config) { cfg.Credentials = credentialsOf(t, own, authority.Master, cfg.ID) })
	refusals := []codes.Code{codes.Unauthenticated, codes.PermissionDenied, codes.Unavailable}
	for who, dial := range map[string]rpc.Dial{
		"a program without encryption":             nil,
		"a program without a certificate":          authority.WithoutCertificate(own.Fingerprint()).Dial,
		"a master of another cluster":              credentialsOf(t, other, authority.Master, "m1").Dial,
		"a program that expects another authority": authority.WithoutCertificate(other.Fingerprint()).Dial,
	} {
		conn, err := patientConn(dial, m.RPCAddr())
		if err != nil {
			t.Fatal(err)
		}
		defer conn.Close()
		for _, method := range methods() {
			err := call(t, conn, method)
			if method.Name() == "Join" && status.Code(err) == codes.InvalidArgument {
				continue // who joins has a token in the message; the empty one has none
			}
			if !slices.Contains(refusals, status.Code(err)) {
				t.Errorf("%s calls %s: %v", who, method.FullName(), err)
			}
		}
	}
	if n := len(methods()); n < 50 {
		t.Errorf("only %d methods were tried", n)
	}
	wantNothing(t, m, "unauthenticated peers")
}

// call calls a method with an empty message and returns how that ends.
func call(t *testing.T, conn *grpc.ClientConn, method protoreflect.MethodDescriptor) error {
	t.Helper()
	ctx, cancel := context.WithTimeout(t.Context(), 5*time.Second)
	defer cancel()
	name := "/" + string(method.Parent().FullName()) + "/" + string(method.Name())
	if !method.IsStreamingClient() && !method.IsStreamingServer() {
		return conn.Invoke(ctx, name, &emptypb.Empty{}, &emptypb.Empty{})
	}
	stream, err := conn.NewStream(ctx, &grpc.StreamDesc{ServerStreams: true, ClientStreams: true}, name)
	if err != nil {
		return err
	}
	_ = stream.SendMsg(&emptypb.Empty{}) // RecvMsg has the reason
	return stream.RecvMsg(&emptypb.Empty{})
}

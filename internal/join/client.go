package join

import (
	"context"
	"crypto/ecdsa"
	"encoding/json"
	"errors"
	"fmt"
	"net"
	"strings"
	"time"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/lib/delay"
	"github.com/firesteel/firesteel/rpc"
	"github.com/firesteel/firesteel/rpc/authority"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// DefaultPort is where masters serve gRPC, unless --rpc-port says otherwise.
const DefaultPort = "7078"

// Invitation is what an operator gives to a new machine: a token, and where the masters are. Its text
// is "TOKEN@HOST[:PORT][,HOST[:PORT]...]".
type Invitation struct {
	Token   string
	Masters []string // host:port of their gRPC
	parsed  token.Token
}

// ParseInvitation reads an invitation for a machine with a role.
func ParseInvitation(text string, role authority.Role) (Invitation, error) {
	secret, hosts, found := strings.Cut(strings.TrimSpace(text), "@")
	parsed, err := token.Parse(secret)
	if err != nil {
		return Invitation{}, err
	}
	if parsed.Role == fsm.RoleNone {
		return Invitation{}, errors.New("this is a user token, not a join token")
	}
	if parsed.Role.String() != string(role) {
		return Invitation{}, fmt.Errorf("this token is for a %s, not for a %s", parsed.Role, role)
	}
	i := Invitation{Token: secret, parsed: parsed}
	for _, host := range config.SplitList(strings.TrimPrefix(hosts, "spark://")) {
		if _, _, err := net.SplitHostPort(host); err != nil {
			host = net.JoinHostPort(config.Unbracket(host), DefaultPort)
		}
		i.Masters = append(i.Masters, host)
	}
	if !found || len(i.Masters) == 0 {
		return Invitation{}, errors.New("the token has no master address: write it as TOKEN@HOST, with the hostname " +
			"of any master, and :PORT unless its --rpc-port is " + DefaultPort)
	}
	return i, nil
}

const (
	callTimeout = 10 * time.Second
	firstPause  = 250 * time.Millisecond
	maxPause    = 5 * time.Second
)

// Join gets credentials for a machine. It tries the masters until one answers, or ctx ends. A refusal
// ends it at once. report is called with the reason of each failure, while it tries again.
func (i Invitation) Join(ctx context.Context, id string, report func(error)) (*authority.Credentials, error) {
	key, request, err := authority.NewRequest()
	if err != nil {
		return nil, err
	}
	dial := authority.WithoutCertificate(i.parsed.Fingerprint).Dial
	for backoff := (delay.Backoff{First: firstPause, Max: maxPause}); ; {
		for _, addr := range rpc.ReachableFirst(ctx, i.Masters) {
			reply, err := ask(ctx, dial, addr, func(ctx context.Context, c clusterpb.CertificatesClient) (
				*clusterpb.CertificateReply, error) {
				return c.Join(ctx, &clusterpb.JoinRequest{Token: i.Token, Id: id, CertificateRequest: request})
			})
			if err == nil {
				return credentials(key, reply)
			}
			err = fmt.Errorf("join the cluster through %s: %w", addr, err)
			switch status.Code(err) {
			case codes.PermissionDenied, codes.InvalidArgument, codes.Unimplemented, codes.FailedPrecondition:
				return nil, err
			}
			if ctx.Err() != nil {
				return nil, err
			}
			report(err)
		}
		if !backoff.Wait(ctx) {
			return nil, fmt.Errorf("join the cluster: %w", context.Cause(ctx))
		}
	}
}

func ask[R any](
	ctx context.Context, dial rpc.Dial, addr string,
	call func(context.Context, clusterpb.CertificatesClient) (*R, error),
) (*R, error) {
	conn, err := rpc.NewConnTo(dial, addr)
	if err != nil {
		return nil, err
	}
	defer conn.Close()
	ctx, cancel := context.WithTimeout(ctx, callTimeout)
	defer cancel()
	return call(ctx, clusterpb.NewCertificatesClient(conn))
}

func credentials(key *ecdsa.PrivateKey, reply *clusterpb.CertificateReply) (*authority.Credentials, error) {
	var bundle authority.Bundle
	if err := json.Unmarshal(reply.GetBundle(), &bundle); err != nil {
		return nil, fmt.Errorf("read the cluster's keys: %w", err)
	}
	return authority.NewCredentials(key, reply.GetCertificate(), bundle)
}

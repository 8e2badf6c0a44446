package access

import (
	"crypto/hmac"
	"errors"
	"fmt"
	"strings"

	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/rpc/token"
)

// ErrRunEnded is the error of a token that belongs to no running Connect client.
var ErrRunEnded = errors.New("the token does not belong to a running driver")

// OfConnectClient returns the bearer token of the present run of a Connect client. Only the Spark Connect gateway
// accepts it. It is "" for other drivers, and until the state has its key.
func (k Secrets) OfConnectClient(s *fsm.State, d *fsm.Driver) string {
	secret := k.derive(s.TicketKey(), d.Submitted, fmt.Sprintf("connect client %d %s", d.Seq, d.RunID))
	if d.Client == nil || secret == nil {
		return ""
	}
	return fmt.Sprintf("%s%x-%s", token.RunPrefix, secret, d.RunID)
}

// ConnectClient returns the running Connect client that has a token, or ErrRunEnded.
func (k Secrets) ConnectClient(s *fsm.State, credential string) (*fsm.Driver, error) {
	_, runID, _ := strings.Cut(strings.TrimPrefix(credential, token.RunPrefix), "-")
	d, ok := s.Driver(runID)
	if !ok || d.State != fsm.DriverRunning || !hmac.Equal([]byte(credential), []byte(k.OfConnectClient(s, d))) {
		return nil, ErrRunEnded
	}
	return d, nil
}

// CallerOfConnectClient returns the user for whom a running Connect client acts, as a submitter whatever their role.
func (k Secrets) CallerOfConnectClient(s *fsm.State, credential string) (*Caller, error) {
	d, err := k.ConnectClient(s, credential)
	if err != nil {
		return nil, err
	}
	holder, known := s.UserRecord(d.Client.User)
	switch {
	case !d.Client.Verified:
		return nil, errors.New("the driver was submitted without a token")
	case known && holder.Removed >= d.Submitted:
		return nil, errors.New("the driver's user has been removed")
	}
	return &Caller{Role: fsm.RoleSubmitter, User: d.Client.User, Groups: d.Admission.Groups, Managed: true,
		holder: holder}, nil
}

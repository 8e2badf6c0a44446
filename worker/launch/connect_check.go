package launch

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net"
	"net/http"
	"regexp"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/spec/driverspec"
	"github.com/firesteel/firesteel/internal/spec/storage"
	"github.com/firesteel/firesteel/internal/util/textfile"
)

// checkTimeout includes the time in which the queries of a previous job are cancelled.
const checkTimeout = 30 * time.Second

// pythonFunction matches the names of PySpark's methods that send Python code to the server.
var pythonFunction = regexp.MustCompile(
	`(?i)udt?f|mapIn(Pandas|Arrow)|applyIn(Pandas|Arrow)|foreach|transformWithState|dataSource\.register`)

// describeClient returns what the submission and the script of a Connect client reveal of its sessions. maySelect
// is set if the script may choose a catalog, and thereby another server.
func (p *preparation) describeClient() (check driverspec.ClientCheck, maySelect bool) {
	source, err := textfile.ReadRaw(p.userJar)
	mentions := func(text string) bool { return bytes.Contains(source, []byte(text)) }
	submitted := driverspec.CommandOf(&p.driver.spec.Command)
	hasOtherCode := submitted.Get(pyFilesKey) != "" || err != nil
	return driverspec.ClientCheck{Settings: driverspec.SessionSettings(submitted.Properties()),
		Functions: hasOtherCode || pythonFunction.Match(source),
		Complete:  !hasOtherCode && mentions("builder") && !mentions("config(")}, mentions(storage.CatalogProperty)
}

// checkServer fails a Connect client before its script starts if a server with other settings is in its way. Any
// doubt lets it start, since the gateway checks each session.
func checkServer(p *preparation) error {
	check, maySelect := p.describeClient()
	if maySelect {
		return nil
	}
	conflict, err := p.driver.spec.Client.check(p.ctx, check)
	if err != nil {
		p.log.Info("server of Connect client not checked", "error", err)
	}
	if conflict != "" {
		return errors.New(conflict)
	}
	return nil
}

// check returns the gateway's reason against a run, or "" if it has none.
func (c *ClientSpec) check(ctx context.Context, check driverspec.ClientCheck) (conflict string, err error) {
	ctx, cancel := context.WithTimeout(ctx, checkTimeout)
	defer cancel()
	body, err := json.Marshal(check)
	if err != nil {
		return "", err
	}
	request, err := http.NewRequestWithContext(ctx, http.MethodPost, "http://gateway"+driverspec.ClientCheckPath,
		bytes.NewReader(body))
	if err != nil {
		return "", err
	}
	request.Header.Set("Authorization", "Bearer "+c.Token)
	var protocols http.Protocols
	protocols.SetUnencryptedHTTP2(true) // DialGateway encrypts the connection on a secured cluster
	transport := &http.Transport{Protocols: &protocols,
		DialContext: func(context.Context, string, string) (net.Conn, error) {
			conn, _, err := c.DialGateway(ctx)
			if err != nil {
				return nil, err
			}
			context.AfterFunc(ctx, func() { conn.Close() })
			return struct{ net.Conn }{conn}, nil // the transport would take a *tls.Conn for its own
		}}
	response, err := transport.RoundTrip(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusConflict {
		return "", nil
	}
	text, err := io.ReadAll(io.LimitReader(response.Body, 4<<10))
	return strings.TrimSpace(string(text)), err
}

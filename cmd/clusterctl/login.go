package main

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/sparkconf"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/fsm"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/client/userlogin"
	"github.com/firesteel/firesteel/lib/textfile"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/firesteel/firesteel/rpc/token"
	"github.com/urfave/cli/v2"
	"golang.org/x/term"
)

func loginCommand() *cli.Command {
	return &cli.Command{
		Name: "login", Usage: "store a token for later commands", ArgsUsage: "[TOKEN]",
		Description: "Without TOKEN, the token is read from --token-file, FIRESTEEL_TOKEN or standard input.\n" +
			"It is verified, and stored with the master addresses in your configuration directory, where\n" +
			"only you can read it. Later commands update the addresses when masters are added, moved or\n" +
			"removed.\n\n" +
			"Each cluster has its own login, which --address selects. The latest login is the default.\n" +
			"If all masters of the default cluster have moved, use --switch with a new address.",
		Flags: []cli.Flag{&cli.BoolFlag{Name: "switch",
			Usage: "make the stored login of --address the default, instead of reading a token"}},
		Action: runLogin,
	}
}

func logoutCommand() *cli.Command {
	return &cli.Command{
		Name: "logout", Usage: "delete the stored token and the Spark secrets of clusterctl env",
		Description: "Both stay valid. To revoke them, use clusterctl users rotate or clusterctl tokens revoke.",
		Action:      runLogout,
	}
}

func whoamiCommand() *cli.Command {
	return &cli.Command{Name: "whoami", Usage: "show your user name, role and groups", Action: runWhoami}
}

type personJSON struct {
	User      string   `json:"user"`
	Role      string   `json:"role"`
	Groups    []string `json:"groups"`
	Everybody bool     `json:"everybody"` // the cluster has no authentication: everybody may do everything
	ClusterID string   `json:"clusterId"`
}

func (p *personJSON) Table(t *output.Table) {
	if p.Everybody {
		t.Line("This cluster has no authentication: anyone who can reach it has full access.")
		return
	}
	groups := ""
	if len(p.Groups) > 0 {
		groups = ", groups " + strings.Join(p.Groups, ", ")
	}
	t.Line("%s, %s%s", p.User, p.Role, groups)
}

func whoami(ctx context.Context, cl *client.Client) (*personJSON, error) {
	p, err := clusterpb.NewAccessClient(cl).WhoAmI(ctx, &clusterpb.WhoAmIRequest{})
	return &personJSON{User: p.GetUser(), Role: p.GetRole(), Groups: append([]string{}, p.GetGroups()...),
		Everybody: p.GetEverybody(), ClusterID: p.GetClusterId()}, err
}

func runWhoami(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		p, err := whoami(ctx, cl)
		if err != nil {
			return err
		}
		return show(c, p)
	})
}

func runLogin(c *cli.Context) error {
	if err := cmp.Or(arguments(c, 0, 1, ""), checkOutput(c)); err != nil {
		return err
	}
	text, err := c.Args().First(), error(nil)
	if text == "" && c.Bool("switch") {
		text, err = storedToken(c)
		if err == nil && text == "" { // all masters may have moved; a token is sent only to its own cluster
			var current userlogin.Login
			current, err = userlogin.For(nil)
			text = current.Token
		}
		if err == nil && text == "" {
			err = errors.New("no stored login for this address: omit --switch")
		}
	} else if text == "" {
		text, err = userlogin.Token(tokenFile(c))
	}
	if err == nil && text == "" {
		text, err = enterToken(c)
	}
	if err != nil {
		return err
	}
	if t, err := token.Parse(strings.Split(text, "@")[0]); err == nil && t.Role.Machine() {
		return fmt.Errorf("this token joins a %s, with clusterd setup --join: a login needs a token that begins "+
			"with fs-user", t.Role)
	}
	cl, err := connect(c)
	if err != nil {
		return err
	}
	config := cl.Config()
	if config.Open, err = userlogin.WithToken(text); err != nil {
		return err
	}
	cl = client.New(config)
	defer cl.Close()
	p, err := whoami(c.Context, cl)
	if err != nil {
		return err
	}
	login := userlogin.Login{Masters: cl.Addresses(), Token: text}
	login.Discover(c.Context, config.Open)
	path, err := userlogin.Add(login)
	if err != nil {
		return err
	}
	login.CacheAddresses(c.Context, path)
	progress(c)("Login stored in %s\nThe default cluster is now %s", path, strings.Join(login.Masters, ","))
	if p.Role != fsm.RoleViewer.String() {
		_, command := shellOfSystem()
		progress(c)("To use spark-submit and pyspark, run in each shell: %s", command)
	}
	return show(c, p)
}

// enterToken asks for a token, and does not show it on a terminal.
func enterToken(c *cli.Context) (string, error) {
	in, ok := c.App.Reader.(*os.File)
	if !ok || !term.IsTerminal(int(in.Fd())) {
		piped := textfile.NewReader(io.LimitReader(c.App.Reader, 1000))
		text, err := piped.ReadString('\n')
		if err := piped.Check(text); err != nil {
			return "", fmt.Errorf("read the token from the standard input: %w", err)
		}
		if text = strings.TrimSpace(text); text == "" {
			return "", errors.Join(
				errors.New("missing token: use --token-file, FIRESTEEL_TOKEN or standard input"), unlessEOF(err))
		}
		return text, nil
	}
	fmt.Fprint(c.App.ErrWriter, "Token: ")
	text, err := term.ReadPassword(int(in.Fd()))
	fmt.Fprintln(c.App.ErrWriter)
	if err != nil {
		return "", fmt.Errorf("read the token: %w", err)
	}
	return strings.TrimSpace(string(text)), nil
}

func unlessEOF(err error) error {
	if errors.Is(err, io.EOF) {
		return nil
	}
	return err
}

func runLogout(c *cli.Context) error {
	if err := arguments(c, 0, 0, ""); err != nil {
		return err
	}
	masters, err := givenMasters(c)
	if err != nil {
		return err
	}
	remaining, err := userlogin.Remove(masters)
	if err != nil {
		return err
	}
	if userlogin.IsRootOnMaster() {
		warn(c, "without a login, root administers the cluster of this host's master")
	}
	var clusters []string
	for _, login := range remaining {
		clusters = append(clusters, login.Cluster)
		warn(c, "still logged in with --address %s", strings.Join(login.Masters, ","))
	}
	return sparkconf.RemoveSecrets(clusters...)
}

// givenMasters returns the masters of --address, or nil if it is not set.
func givenMasters(c *cli.Context) ([]string, error) {
	if address := cliflags.GivenIn(c, "address"); address.IsSet("address") {
		return userlogin.ParseAddresses(address.String("address"))
	}
	return nil, nil
}

// storedToken returns the token of the login that --address selects, or "".
func storedToken(c *cli.Context) (string, error) {
	masters, err := givenMasters(c)
	if err != nil {
		return "", err
	}
	login, err := userlogin.For(masters)
	return login.Token, err
}

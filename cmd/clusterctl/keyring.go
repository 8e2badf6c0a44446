package main

import (
	"context"
	"fmt"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/cmd/internal/cliflags"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func keyringCommand() *cli.Command {
	return &cli.Command{
		Name: "keyring", Usage: "manage the gossip key and the Spark shared secret",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "show the number of valid keys of each kind",
				Action: runKeyringList},
			{Name: "rotate", Usage: "rotate the gossip key without downtime, within half an hour",
				Flags: []cli.Flag{stepFlag(), &cli.BoolFlag{Name: "spark",
					Usage: "create and print a new spark.authenticate.secret instead; the old secret stays valid " +
						"until keyring revoke"}},
				Action: runKeyringRotate},
			{Name: "revoke", Usage: "revoke all Spark shared secrets except the newest",
				Description: "Applications that still use an older secret can no longer start executors.",
				Action:      runKeyringRevoke},
		},
	}
}

// keyringJSON is the result of keyring list: the numbers of valid keys.
type keyringJSON struct {
	Authorities int `json:"authorities"`
	Gossip      int `json:"gossip"`
	Spark       int `json:"spark"`
}

func (k *keyringJSON) Table(t *output.Table) {
	row := func(name string, valid int, several string) []string {
		if valid < 2 {
			several = ""
		}
		return []string{name, fmt.Sprint(valid), several}
	}
	t.Rows([]string{"KEY", "VALID", "NOTE"}, [][]string{row("authority", k.Authorities, "rotation in progress"),
		row("gossip", k.Gossip, "rotation in progress"),
		row("spark", k.Spark, "keyring revoke removes the older secrets")})
}

func runKeyringList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		r, err := listCertificates(ctx, cl)
		if err != nil {
			return err
		}
		return show(c, &keyringJSON{len(r.GetAuthorities()), int(r.GetGossipKeys()), int(r.GetSparkSecrets())})
	})
}

// secretJSON is the result of keyring rotate --spark.
type secretJSON struct {
	Secret string `json:"secret"`
}

// Table writes the secret alone, for scripts that keep it.
func (s *secretJSON) Table(t *output.Table) { t.Line("%s", s.Secret) }

func runKeyringRotate(c *cli.Context) error {
	if !c.Bool("spark") {
		return replaceKey(clusterpb.ReplaceKeyRequest_KEY_GOSSIP)(c)
	}
	if c.Duration("step") != 0 {
		return cliflags.Errorf(c, "--step cannot be combined with --spark: use keyring revoke to revoke the old secret")
	}
	return replaceKey(clusterpb.ReplaceKeyRequest_KEY_SPARK)(c)
}

func runKeyringRevoke(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		_, err := clusterpb.NewCertificatesClient(cl).RevokeSecrets(ctx, &clusterpb.RevokeSecretsRequest{})
		if err != nil {
			return err
		}
		return showDone(c, view.Result{ID: "older secrets", Done: "revoked", Note: "Existing connections stay open."})
	})
}

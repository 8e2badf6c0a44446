package main

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
	"github.com/firesteel/firesteel/internal/client"
	"github.com/firesteel/firesteel/internal/view"
	"github.com/firesteel/firesteel/rpc/clusterpb"
	"github.com/urfave/cli/v2"
)

func certsCommand() *cli.Command {
	return &cli.Command{
		Name: "certs", Usage: "manage the certificates for mutual TLS between masters and workers",
		Subcommands: []*cli.Command{
			{Name: "list", Aliases: []string{"ls"}, Usage: "list the certificate authorities and the nodes connected " +
				"to the leader",
				Action: runCertsList},
			{Name: "revoke", Usage: "revoke a node's certificate; the node stops and needs a new join token",
				Description: "NAME is a name from certs list, a master ID, or a worker's ID or hostname.",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "force",
					Usage: "treat NAME as the name in the certificate, even if the cluster does not know it"}},
				ArgsUsage: "master|worker NAME", Action: runCertsRevoke},
			{Name: "rotate", Usage: "rotate the cluster CA without downtime",
				Description: "All nodes trust the new CA for a day before it issues certificates, and trust the\n" +
					"old CA for another 30 days. A node that is offline for the whole first day must\n" +
					"rejoin.",
				Flags: []cli.Flag{&cli.BoolFlag{Name: "quick",
					Usage: "complete both steps within half an hour, for a key that may be compromised"}, stepFlag()},
				Action: replaceKey(clusterpb.ReplaceKeyRequest_KEY_AUTHORITY)},
		},
	}
}

func stepFlag() cli.Flag {
	return &cli.DurationFlag{Name: "step",
		Usage: "`DURATION` until the new key is used, and again until the old key is dropped; a node that is offline " +
			"for longer may have to rejoin"}
}

// certsJSON is the result of certs list.
type certsJSON struct {
	Authorities []authorityJSON `json:"authorities"`
	Machines    []certJSON      `json:"machines"`
	Revoked     []certJSON      `json:"revoked"`
	GossipKeys  int             `json:"gossip_keys"`
}

type authorityJSON struct {
	Fingerprint string    `json:"fingerprint"`
	Issues      bool      `json:"issues"`
	Expires     time.Time `json:"expires"`
}

type certJSON struct {
	Machine string    `json:"machine"`
	Address string    `json:"address,omitempty"`
	Time    time.Time `json:"time"` // when it expires, or was revoked
}

func (c *certsJSON) Table(t *output.Table) {
	const day = "2006-01-02 15:04"
	var rows [][]string
	for _, a := range c.Authorities {
		use := "trusted"
		if a.Issues {
			use = "issues certificates"
		}
		rows = append(rows, []string{a.Fingerprint, use, a.Expires.Local().Format(day)})
	}
	t.Rows([]string{"AUTHORITY", "USE", "EXPIRES"}, rows)
	rows = nil
	for _, m := range c.Machines {
		rows = append(rows, []string{m.Machine, "valid", m.Time.Local().Format(day), m.Address})
	}
	for _, m := range c.Revoked {
		rows = append(rows, []string{m.Machine, "revoked", m.Time.Local().Format(day), ""})
	}
	t.Line("")
	t.Rows([]string{"NODE", "CERTIFICATE", "UNTIL", "ADDRESS"}, rows)
	if c.GossipKeys > 1 {
		t.Line("")
		t.Line("Gossip key rotation is in progress.")
	}
}

func listCertificates(ctx context.Context, cl *client.Client) (*clusterpb.ListCertificatesReply, error) {
	return clusterpb.NewCertificatesClient(cl).ListCertificates(ctx, &clusterpb.ListCertificatesRequest{})
}

func runCertsList(c *cli.Context) error {
	return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
		r, err := listCertificates(ctx, cl)
		if err != nil {
			return err
		}
		out := &certsJSON{Authorities: []authorityJSON{}, Machines: []certJSON{}, Revoked: []certJSON{},
			GossipKeys: int(r.GetGossipKeys())}
		for _, a := range r.GetAuthorities() {
			out.Authorities = append(out.Authorities,
				authorityJSON{a.GetFingerprint(), a.GetIssues(), time.UnixMilli(a.GetExpiresMs()).UTC()})
		}
		for _, m := range r.GetMachines() {
			out.Machines = append(out.Machines,
				certJSON{m.GetIdentity(), m.GetAddress(), time.UnixMilli(m.GetExpiresMs()).UTC()})
		}
		for _, m := range r.GetRevoked() {
			out.Revoked = append(out.Revoked, certJSON{m.GetIdentity(), "", time.UnixMilli(m.GetAtMs()).UTC()})
		}
		return show(c, out)
	})
}

func runCertsRevoke(c *cli.Context) error {
	return with(c, 2, 2, "master or worker, followed by a name "+
		"from certs list", func(ctx context.Context, cl *client.Client) error {
		identity := strings.Join(c.Args().Slice(), " ")
		r, err := clusterpb.NewCertificatesClient(cl).RevokeCertificates(ctx,
			&clusterpb.RevokeCertificatesRequest{Identity: identity, Force: c.Bool("force")})
		if err != nil {
			return err
		}
		note := "The node is disconnected and stops. " + rotateAdvice(c.Args().First() == "master")
		if c.Bool("force") {
			note = "The name was not verified: the revocation applies only if it matches the node's " +
				"certificate. " + rotateAdvice(c.Args().First() == "master")
		}
		return showDone(c, view.Result{ID: cmp.Or(strings.Join(r.GetIdentities(), ", "), identity), Done: "revoked",
			Note: note})
	})
}

// rotateAdvice returns what is left to do after the certificate of a machine was revoked.
func rotateAdvice(master bool) string {
	const shared = "clusterctl keyring rotate and clusterctl keyring rotate --spark."
	if master {
		return "Its data directory still holds the key of the cluster CA: unless the disk is wiped, run " +
			"clusterctl certs rotate --quick, " + shared
	}
	return "Its data directory still holds the gossip key and the Spark secret: unless the disk is wiped, run " + shared
}

// revokedNote returns what masters remove has done to a master's certificate; "" on a cluster without any.
func revokedNote(ctx context.Context, cl *client.Client, id string) string {
	list, err := listCertificates(ctx, cl)
	if err != nil {
		return ""
	}
	for _, r := range list.GetRevoked() {
		if r.GetIdentity() == "master "+id {
			return " Its certificate is revoked, so it also needs a new token. " + rotateAdvice(true)
		}
	}
	return " WARNING: its certificate is still valid: run clusterctl certs revoke master " + id + "."
}

// replaceKey returns the action that begins to replace a key.
func replaceKey(key clusterpb.ReplaceKeyRequest_Key) cli.ActionFunc {
	return func(c *cli.Context) error {
		return with(c, 0, 0, "", func(ctx context.Context, cl *client.Client) error {
			r, err := clusterpb.NewCertificatesClient(cl.Once()).ReplaceKey(ctx,
				&clusterpb.ReplaceKeyRequest{Key: key, Quick: c.Bool("quick"),
					StepMs: c.Duration("step").Milliseconds()})
			if err != nil {
				return err
			}
			fmt.Fprintln(c.App.ErrWriter, "Back up a master's security directory again once the new key is in use.")
			if secret := r.GetSparkSecret(); secret != "" {
				fmt.Fprintln(c.App.ErrWriter, "Put the secret into every spark-defaults.conf, including the one in "+
					"that directory.")
				return show(c, &secretJSON{secret})
			}
			when := func(ms int64) string { return time.UnixMilli(ms).Format("2006-01-02 15:04") }
			return showDone(c, view.Result{ID: "new key", Done: "created and sent to all nodes",
				Note: "It is used from " +
					when(r.GetUsedMs()) + ", and the old key is dropped at " + when(r.GetDroppedMs()) + "."})
		})
	}
}

package reference

import (
	"context"
	"strings"

	"github.com/firesteel/firesteel/spark/auth"
	"github.com/firesteel/firesteel/test/harness/client"
	"github.com/firesteel/firesteel/test/harness/cluster"
)

// RESTServers returns the URLs of the masters' REST servers, with a token as their password.
func (d *Deployment) RESTServers(token string) (urls []string) {
	for _, m := range d.Masters {
		urls = append(urls, strings.Replace(m.REST(), "://", "://user:"+token+"@", 1))
	}
	return urls
}

// SparkAuth returns the settings of a simulated application: with bob's Spark secret, or with the
// cluster's if he is not a managed user.
func (d *Deployment) SparkAuth() auth.Settings {
	secret := d.Secrets.Spark
	if !d.config.TokensOnly {
		secret = d.Bob.Output(`eval "$(clusterctl env)"
sed -n 's/^spark.authenticate.secret[ =]*//p' "$SPARK_CONF_DIR/spark-defaults.conf"`)
	}
	return auth.Settings{Secrets: []string{secret}, Method: auth.CTR1, SkipProbe: true}
}

// PendingDriver returns a submission that the masters accept, and that no worker is large enough for.
func (d *Deployment) PendingDriver() client.Submission {
	return client.Submission{Version: d.releases[0].Version, Resource: "file:///pending.jar", MainClass: "Pending"}.
		With("spark.driver.memory", "9g")
}

// TransferLeadership makes a master the leader, as an administrator does.
func (d *Deployment) TransferLeadership(ctx context.Context, to *cluster.Master) error {
	_, err := d.Admin.Try(ctx, "exec clusterctl masters transfer-leadership "+to.ID)
	return err
}

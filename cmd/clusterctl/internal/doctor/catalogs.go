package doctor

import (
	"context"
	"fmt"
	"regexp"

	"github.com/firesteel/firesteel/cmd/clusterctl/internal/diagnose"
	"github.com/firesteel/firesteel/cmd/clusterctl/internal/output"
)

const (
	// fewConnections is found after the table was written, so it is only a warning.
	fewConnections  = "the catalog works, but its database allows too few connections"
	moreConnections = "raise max_connections in PostgreSQL, and any limit of the role"
)

// catalogCauses name the usual mistakes, by the errors that they cause in a driver. The first match applies.
var catalogCauses = []struct{ pattern, cause, advice string }{
	{`libraries of team catalog`, "libraries are missing", "add them as the message says, or pass --spark-version"},
	{`Storage not writable`, "the storage is full or read-only", "see clusterctl storage usage"},
	{`Catalog in use`, "another driver holds it, and does not respond", "stop the driver that the message names"},
	{`not in the warehouse`, "new tables would be saved elsewhere",
		"correct the warehouse with clusterctl catalog update, or the database's location in the metastore"},
	{`ignores If-None-Match|conditional write to .*(NotImplemented|Status Code: 501)`,
		"the object store has no conditional writes, which keep Delta Lake's writers apart",
		"upgrade the store, or see docs/reference/catalogs.md#stores-without-conditional-writes"},
	{`too few database connections`, fewConnections, moreConnections},
	{`too many (clients|connections)|remaining connection slots`, "the database has no free connection",
		moreConnections},
	{`Invalid method name: 'get_table'`, "the metastore is Hive 4.0.1 or later, which Spark's own client cannot use",
		"use a metastore up to 4.0.0, or --database or --rest"},
	{`MissingContentMD5|header for this request: Content-M[Dd]5`, "the AWS SDK is too new for the object store",
		"update the library set s3 with clusterctl libraries add"},
	{`NoSuchNamespace|SCHEMA_NOT_FOUND`, "its current database does not exist",
		"allow its credentials to create the namespace, or create that on the catalog's server"},
	{`check namespace: attribute not found: s3tables`, "SeaweedFS has lost the catalog's namespace",
		"upgrade SeaweedFS, and see docs/reference/catalogs.md#rest-catalogs"},
	{`Could not open SSL root certificate`, "a worker lacks the database's CA certificate",
		"copy the file of PGSSLROOTCERT to the same path on every worker, readable by all"},
	{`RequestTimeTooSkewed|Signature expired|request time and the (server|current)'?s? time`, "the clock is wrong",
		"synchronize the clocks of the workers and the object store"},
	{`InvalidAccessKeyId|[Aa]ccess [Kk]ey I[Dd] you provided`, "the access key is unknown",
		"correct the secret of AWS_ACCESS_KEY_ID with clusterctl secrets set"},
	{`SignatureDoesNotMatch|request signature we calculated`, "the secret key is wrong",
		"correct the secret of AWS_SECRET_ACCESS_KEY with clusterctl secrets set"},
	{`NoAuthWithAWSException|NoAwsCredentials|No AWS Credentials`, "it has no keys",
		"add them with clusterctl catalog update --secret"},
	{`NoSuchBucket|UnknownStoreException`, "the bucket does not exist",
		"create it, or correct its name with clusterctl catalog update --warehouse"},
	{`AuthorizationHeaderMalformed|PermanentRedirect|AWSRedirectException`, "the region is wrong",
		"correct it with clusterctl catalog update --region"},
	{`AccessDenied|Status Code: 403`, "the key has no access to the bucket",
		"check the bucket's name, and allow the key to list, read, write and delete in it"},
	{`PKIX|SunCertPathBuilder|subject alternative`, "a TLS certificate is not trusted",
		"add its CA to Java's trust store on every worker, and use a host name that it lists"},
	{`PSQLException|PostgreSQL|pg_hba`, "the database cannot be used",
		"check its address and password, and listen_addresses and pg_hba.conf"},
	{`MetaException.*(meta ?store|URIs)|TTransportException`, "the metastore is unreachable", "check its address"},
	{`UnknownHost|Connect(Timeout)?Exception|SocketTimeout|SSLException|Unable to execute HTTP request`,
		"the endpoint is unreachable", "correct it with clusterctl catalog update --endpoint"},
}

// catalogTimeouts multiplies the timeout of the test job. One that opens a catalog takes several times as long.
const catalogTimeouts = 3

// checkCatalogs runs a job in each team catalog that the user can see.
func (d *doctor) checkCatalogs(ctx context.Context, o Options) (all []diagnose.Finding) {
	for _, c := range d.catalogs {
		run := canaryRun{doctor: d, version: o.SparkVersion, limit: catalogTimeouts * o.CanaryTimeout,
			catalog: c.GetName()}
		_, found := run.run(ctx)
		found.Check, found.Where = "catalog", c.GetName()
		if found.Level == diagnose.OK {
			found.Text = fmt.Sprintf("%s wrote, read and dropped a table of %s with %s", run.member, c.GetName(),
				run.driver.GetRelease())
		} else if cause, advice := catalogCause(run.driver.GetException()); cause != "" {
			found.Text = fmt.Sprintf("%s: %.400s", cause, output.FirstLine(run.driver.GetException()))
			found.Advice = advice + "; details: clusterctl logs --stderr " + run.out.Driver
			if cause == fewConnections {
				found.Level = diagnose.Warning
			}
		}
		all = append(all, found)
	}
	return all
}

// catalogCause returns the mistake that explains the failure of a catalog's test job, or "".
func catalogCause(failure string) (cause, advice string) {
	for _, c := range catalogCauses {
		if regexp.MustCompile(c.pattern).MatchString(failure) {
			return c.cause, c.advice
		}
	}
	return "", ""
}

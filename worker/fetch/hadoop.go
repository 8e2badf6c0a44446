package fetch

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"maps"
	"slices"
	"strings"
	"syscall"

	"github.com/firesteel/firesteel/internal/config"
	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/worker/fetch/hadoopjvm"
	"github.com/firesteel/firesteel/worker/starterror"
)

// openHadoop opens a file with the Hadoop libraries of the driver's Spark home. If they have no S3
// connector, they only resolve the settings for the built-in S3 client.
func openHadoop(ctx context.Context, r *request) (source, error) {
	var s3Keys []string
	if isS3(r.url) {
		if r.url.Host == "" || r.url.Port() != "" {
			return source{}, fmt.Errorf("%w: write %s://BUCKET/KEY, and set the server in "+
				appconf.HadoopFSS3AEndpointKey, ErrURL, r.url.Scheme)
		}
		s3Keys = s3SettingKeys(r.url.Host)
	}
	home, err := r.home(ctx)
	if err != nil {
		return source{}, err
	}
	conf := mergeHadoopSettings(r, home.Env, s3Keys)
	if !conf.private {
		env := config.Env{}
		maps.Copy(env, home.Env)
		maps.Copy(env, r.secrets)
		home.Env = env
	}
	src, err := r.openIn(ctx, home, conf, s3Keys)
	return src, conf.annotate(err)
}

func (r *request) openIn(ctx context.Context, home Home, conf hadoopSettings, s3Keys []string) (source, error) {
	if !home.hasHadoop() {
		if s3Keys == nil {
			return source{}, fmt.Errorf("%w %q, use one of %s, or add Hadoop to the Spark home (for a build without "+
				"Hadoop, set SPARK_DIST_CLASSPATH in spark-env.sh)", ErrScheme, r.url.Scheme, schemes)
		}
		values, err := resolveWithoutHadoop(home, conf.values, s3Keys)
		if err != nil {
			return source{}, err
		}
		return openS3(ctx, r, values, home.Env)
	}
	for _, name := range []string{"core-site.xml", "hdfs-site.xml"} {
		if _, err := home.siteFile(name); err != nil {
			return source{}, err
		}
	}
	principal, keytab := r.settings.kerberos()
	src, err := openInJVM(ctx, home, conf, hadoopjvm.Request{
		URL: r.url, Timeout: r.conns.idle, Principal: principal, Keytab: keytab,
		System: conf.system, Settings: conf.values, Resolve: s3Keys,
	})
	missing, ok := errors.AsType[*hadoopjvm.NoConnectorError](err)
	switch {
	case ok && s3Keys != nil:
		return openS3(ctx, r, missing.Settings, home.Env)
	case ok:
		return source{}, fmt.Errorf("%w %q, use one of %s, or add its jars to the Spark home %s, which has %s",
			ErrScheme, r.url.Scheme, schemes, home.Dir, conf.oneLine(missing.Error()))
	case errors.Is(err, hadoopjvm.ErrDirectory):
		return source{}, fmt.Errorf("%s %w but a directory", r.url.Path, ErrNotFile)
	}
	return src, err
}

// javaError is a Java exception as one line, together with the equivalent Go error, if any.
type javaError struct {
	text string
	kind error
}

func (e *javaError) Error() string { return e.text }
func (e *javaError) Unwrap() error { return e.kind }

var exceptionKinds = []struct {
	class string
	kind  error
}{
	{"AccessControlException", fs.ErrPermission},
	{"AccessDeniedException", fs.ErrPermission},
	{"KerberosAuthException", fs.ErrPermission},
	{"FtpLoginException", fs.ErrPermission},
	{"FileNotFoundException", fs.ErrNotExist},
	{"UnknownStoreException", fs.ErrNotExist},
	{"ChecksumException", ErrChecksum},
	{"SocketTimeoutException", ErrSilent},
	{"ConnectTimeoutException", ErrSilent},
	{"ConnectException", syscall.ECONNREFUSED},
	{"UnknownHostException", starterror.ErrUnknownHost},
	{"RemoteException", errServerUnavailable}, // any other error of the NameNode, such as its safe mode
}

var errServerUnavailable = starterror.Mark(errors.New("the server is unavailable"))

func newJavaError(e *hadoopjvm.Exception, conf hadoopSettings) error {
	out := &javaError{text: conf.oneLine(e.Error())}
	if slices.ContainsFunc(starterror.JavaExceptions, e.Has) {
		out.kind = errServerUnavailable // unless the table is more specific
	}
	for _, k := range exceptionKinds {
		if e.Has(k.class) {
			out.kind = k.kind
			break
		}
	}
	switch {
	case strings.Contains(out.text, "Client cannot authenticate via"):
		out.text += "; set spark.kerberos.principal and spark.kerberos.keytab, or run kinit as the driver's account"
		out.kind = fs.ErrPermission
	case strings.Contains(out.text, "Incomplete HDFS URI"):
		out.text += "; write hdfs://NAMENODE:PORT/PATH, or set fs.defaultFS in the worker's core-site.xml"
		out.kind = ErrSettings
	case e.Has("UnknownHostException"):
		out.text += "; use a host name that the workers can resolve, or a name service from their hdfs-site.xml"
	}
	return out
}

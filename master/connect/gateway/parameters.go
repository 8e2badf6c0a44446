package gateway

import (
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/firesteel/firesteel/internal/config/appconf"
	"github.com/firesteel/firesteel/internal/job/driverspec"
	"github.com/firesteel/firesteel/master/connect/servers"
	"google.golang.org/grpc/codes"
)

// parameters are those of a client's URL, which it sends as headers of every call.
//
// gRPC converts their names to lower case, so only well-known properties can be names. Any other is in a value:
// ;conf1=NAME:VALUE. The number is needed because clients keep one value for each name. JVM and Go clients decode
// the URL before they split it at ";" and "=", so values are decoded once more.
type parameters struct {
	server     string
	parent     string // see parentParameter
	settings   map[string]string
	workerPort int // see driverspec.ClientPortParameter
	restarts   int // see driverspec.ClientRestartsParameter
}

// parentParameter has the ID of the session that firesteel.session() has opened. The sessions from its newSession()
// send it too, and so get its server and its cache. The protocol does not distinguish them from those of a new client.
const parentParameter = "Firesteel-Parent"

var (
	confParameter     = regexp.MustCompile(`^conf\d*$`)
	propertyParameter = regexp.MustCompile(`^(spark|hive|hadoop|fs|javax\.jdo)\.`)
)

// takeParameters returns the parameters of a call, and removes the settings from its headers.
func takeParameters(h http.Header) (parameters, error) {
	p := parameters{server: h.Get("Server"), parent: h.Get(parentParameter), settings: map[string]string{}}
	p.workerPort, _ = strconv.Atoi(h.Get(driverspec.ClientPortParameter)) // 0 if there is none
	p.restarts, _ = strconv.Atoi(h.Get(driverspec.ClientRestartsParameter))
	for _, header := range slices.Sorted(maps.Keys(h)) {
		for _, text := range h[header] {
			key, value, err := settingOf(strings.ToLower(header), text)
			if err != nil {
				return p, err
			}
			if key == "" {
				continue
			}
			if earlier, set := p.settings[key]; set && earlier != value {
				return p, failure(codes.InvalidArgument, "invalid URL: it has two values for %.100s", key)
			}
			p.settings[key] = value
			delete(h, header)
		}
	}
	return p, nil
}

// settingOf returns the setting in a parameter; key is empty if it has none.
func settingOf(name, text string) (key, value string, err error) {
	var ok bool
	switch {
	case confParameter.MatchString(name):
		if key, value, ok = strings.Cut(text, ":"); !ok || key == "" {
			return "", "", failure(codes.InvalidArgument, "invalid URL parameter %.40s: write ;%.40s=NAME:VALUE, "+
				"such as ;conf1=spark.executor.memory:4g", name, name)
		}
	case propertyParameter.MatchString(name):
		if key, ok = appconf.Spelling(name); !ok {
			return "", "", failure(codes.InvalidArgument, "invalid URL parameter %.100s: gRPC does not preserve the "+
				"case of names, so write this property as ;conf1=NAME:VALUE, the next as ;conf2=NAME:VALUE", name)
		}
		value = text
	}
	if decoded, err := url.PathUnescape(value); err == nil { // otherwise "%" stands for itself
		value = decoded
	}
	return key, value, nil
}

// properties returns what a server is started with. Most clients have no other way to configure a session, so
// it includes session properties, as the server's defaults.
func (p parameters) properties() map[string]string {
	out := map[string]string{}
	for key, value := range p.applicable() {
		if appconf.ScopeOf(key) != appconf.Python {
			out[appconf.ServerKey(key)] = value
		}
	}
	return out
}

func (p parameters) applicable() map[string]string {
	out := maps.Clone(p.settings)
	maps.DeleteFunc(out, func(key, _ string) bool { return dropReasons[appconf.ScopeOf(key)] != "" })
	return out
}

// check returns an error if a session has joined a server with other values, as a later session of a job can. JDBC
// and Go clients would not display a warning.
func (p parameters) check(started map[string]string, server servers.Server) error {
	other := p.applicable()
	maps.DeleteFunc(other, func(key, value string) bool { return hasSetting(started, key, value) })
	if len(other) == 0 {
		return nil
	}
	return failure(codes.FailedPrecondition, "%s", notApplied(slices.Sorted(maps.Keys(other)), server))
}

package rest

import (
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"time"

	"github.com/firesteel/firesteel/internal/config/appconf"
	jose "github.com/go-jose/go-jose/v4"
	"github.com/go-jose/go-jose/v4/jwt"
)

// Filter is called before the protocol's handler and may refuse a request.
type Filter func(http.Handler) http.Handler

// jwsFilter is the only servlet filter that Spark has for its REST server, and the only one
// supported here.
const jwsFilter = "org.apache.spark.ui.JWSFilter"

// ErrFilter is returned for filters in spark.master.rest.filters that are not supported or not
// configured. The master does not start then: without the filter, requests that it should refuse
// would be accepted.
var ErrFilter = errors.New(appconf.MasterRESTFiltersKey)

// NewFilter returns the filter for spark.master.rest.filters: names are its classes, parameter
// returns the value of spark.CLASS.param.NAME.
func NewFilter(names []string, parameter func(class, name string) string) (Filter, error) {
	all := Filter(func(h http.Handler) http.Handler { return h })
	for _, name := range names {
		if name != jwsFilter {
			return nil, fmt.Errorf("%w: %s is a Java class, which only a JVM could load; only %s is "+
				"supported. Remove it, or put an authenticating proxy in front of the master", ErrFilter, name,
				jwsFilter)
		}
		key, err := jwsKey(parameter(name, "secretKey"))
		if err != nil {
			return nil, fmt.Errorf("%w: spark.%s.param.secretKey %w", ErrFilter, name, err)
		}
		inner := all
		all = func(h http.Handler) http.Handler { return inner(jws{key, time.Now, h}) }
	}
	return all, nil
}

// jwsKey reads a key as JWSFilter.init does: base64 for URLs, of at least 256 bits.
func jwsKey(text string) ([]byte, error) {
	if text == "" {
		return nil, errors.New("must be given")
	}
	key, err := base64.RawURLEncoding.DecodeString(strings.TrimRight(text, "="))
	if err != nil {
		return nil, errors.New("must be base64url-encoded")
	}
	if len(key) < sha256.Size {
		return nil, fmt.Errorf("has %d bits: at least 256 are needed", 8*len(key))
	}
	return key, nil
}

// jws accepts requests with a token that is signed with the key (JSON Web Signature, RFC 7515, with
// HMAC).
type jws struct {
	key  []byte
	now  func() time.Time
	next http.Handler
}

func (f jws) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	header := r.Header.Get("Authorization")
	token, bearer := strings.CutPrefix(header, "Bearer ")
	switch {
	case header == "":
		page(w, r, http.StatusForbidden, "Authorization header is missing.")
	case !bearer:
		page(w, r, http.StatusForbidden, "Malformed Authorization header.")
	case f.check(token) != nil:
		page(w, r, http.StatusForbidden, "JWT Validate Fail") // the reason is not disclosed
	default:
		f.next.ServeHTTP(w, r)
	}
}

// check verifies the signature and the validity period of a token. go-jose rejects a key that is shorter
// than the hash of the token's algorithm, as Spark's library does.
func (f jws) check(token string) error {
	parsed, err := jwt.ParseSigned(token, []jose.SignatureAlgorithm{jose.HS256, jose.HS384, jose.HS512})
	if err != nil {
		return err
	}
	var claims struct {
		Expiry    *jwt.NumericDate `json:"exp"`
		NotBefore *jwt.NumericDate `json:"nbf"`
	}
	if err := parsed.Claims(f.key, &claims); err != nil {
		return err
	}
	period := jwt.Claims{Expiry: claims.Expiry, NotBefore: claims.NotBefore}
	return period.ValidateWithLeeway(jwt.Expected{Time: f.now()}, 0)
}

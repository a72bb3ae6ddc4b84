package restcatalog

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"encoding/hex"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
)

// authenticator adds a token, a password or a signature to requests. Only the user's configuration determines which: a
// catalog cannot ask for the keys of the process. It may be used concurrently.
type authenticator struct {
	properties map[string]string
	http       *http.Client
	// fixed is the header Authorization unless oauth is set; "" for none.
	fixed string
	oauth *clientcredentials.Config

	token atomic.Pointer[oauth2.Token]
	aws   atomic.Pointer[aws.Config]
}

func newAuthenticator(c Config, sender *http.Client) (*authenticator, error) {
	p := c.properties
	a := &authenticator{properties: p, http: sender}
	switch kind := strings.ToLower(p["auth.type"]); {
	case kind == "basic":
		a.fixed = "Basic " + base64.StdEncoding.EncodeToString([]byte(p["auth.basic.username"]+":"+p["auth.basic.password"]))
	case kind == "oauth2":
		a.oauth = oauthConfig(c, p["auth.oauth2.client-id"], p["auth.oauth2.client-secret"])
		a.oauth.AuthStyle = oauth2.AuthStyleAutoDetect
	case kind != "" && kind != "noop" && kind != "legacyoauth2":
		return nil, fmt.Errorf("auth.type %s is not supported; use token, credential or rest.sigv4-enabled", kind)
	case p["credential"] != "": // it comes first, because a token is not renewed
		id, secret, hasID := strings.Cut(p["credential"], ":")
		if !hasID {
			id, secret = "", id
		}
		a.oauth = oauthConfig(c, id, secret)
	case p["token"] != "":
		a.fixed = "Bearer " + p["token"]
	}
	return a, nil
}

func oauthConfig(c Config, id, secret string) *clientcredentials.Config {
	p := c.properties
	config := &clientcredentials.Config{
		ClientID: id, ClientSecret: secret, AuthStyle: oauth2.AuthStyleInParams, EndpointParams: url.Values{},
		Scopes: []string{cmp.Or(p["auth.oauth2.scope"], p["scope"], "catalog")},
		TokenURL: cmp.Or(p["auth.oauth2.token-url"], p["oauth2-server-uri"], p["rest.authorization-url"],
			routesOf(c.URI)+"/oauth/tokens"),
	}
	for _, name := range []string{"audience", "resource"} {
		if p[name] != "" {
			config.EndpointParams.Set(name, p[name])
		}
	}
	return config
}

// secrets returns the secrets that the configuration does not contain in this form.
func (a *authenticator) secrets() []string {
	_, fixed, _ := strings.Cut(a.fixed, " ")
	if token := a.token.Load(); token != nil {
		return []string{token.AccessToken}
	}
	return []string{fixed}
}

// discardToken makes the next request get a new token. It reports whether there was one to discard.
func (a *authenticator) discardToken() bool { return a.token.Swap(nil) != nil }

// authorize completes a request whose other headers are set.
func (a *authenticator) authorize(r *http.Request, body []byte) *Error {
	header := a.fixed
	if a.oauth != nil {
		token, failed := a.validToken(r.Context())
		if failed != nil {
			return failed
		}
		header = "Bearer " + token.AccessToken
	}
	signs := strings.EqualFold(a.properties["rest.sigv4-enabled"], "true")
	switch {
	case header != "" && signs:
		r.Header.Set("Original-Authorization", header) // as Iceberg's Java client does
	case header != "":
		r.Header.Set("Authorization", header)
	}
	if !signs {
		return nil
	}
	if err := a.sign(r, body); err != nil {
		return &Error{text: "the request cannot be signed: " + err.Error()}
	}
	return nil
}

// validToken returns a token of OAuth2 that has not expired.
func (a *authenticator) validToken(ctx context.Context) (*oauth2.Token, *Error) {
	if token := a.token.Load(); token.Valid() {
		return token, nil
	}
	token, err := a.oauth.Token(context.WithValue(ctx, oauth2.HTTPClient, a.http))
	if err == nil {
		a.token.Store(token)
		return token, nil
	}
	// Sent makes callers repeat the request. Any other status would be taken for an answer about the table.
	failed := &Error{Sent: true, text: fmt.Sprintf("no token from %s: %v", a.oauth.TokenURL, err)}
	var refusal *oauth2.RetrieveError
	if errors.As(err, &refusal) && !(&Error{Sent: true, Status: refusal.Response.StatusCode}).Transient() {
		failed.Status = http.StatusUnauthorized
	}
	return nil, failed
}

// sign adds a signature of SigV4.
func (a *authenticator) sign(r *http.Request, body []byte) error {
	config, err := a.awsConfig(r.Context())
	if err != nil {
		return err
	}
	keys, err := config.Credentials.Retrieve(r.Context())
	if err != nil {
		return err
	}
	sum := sha256.Sum256(body)
	digest := hex.EncodeToString(sum[:])
	r.Header.Set("X-Amz-Content-Sha256", digest)
	service := cmp.Or(a.properties["rest.signing-name"], "execute-api")
	return v4.NewSigner().SignHTTP(r.Context(), keys, r, digest, service, config.Region, time.Now())
}

func (a *authenticator) awsConfig(ctx context.Context) (*aws.Config, error) {
	if known := a.aws.Load(); known != nil {
		return known, nil
	}
	p := a.properties
	config, err := awsconfig.LoadDefaultConfig(ctx, awsconfig.WithSharedConfigProfile(p["client.profile-name"]),
		awsconfig.WithRegion(cmp.Or(p["rest.signing-region"], p["client.region"])))
	if err != nil {
		return nil, err
	}
	if config.Region == "" {
		return nil, errors.New("no region is known: set rest.signing-region")
	}
	if p["client.access-key-id"] != "" {
		config.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{
				AccessKeyID: p["client.access-key-id"], SecretAccessKey: p["client.secret-access-key"],
				SessionToken: p["client.session-token"],
			}, nil
		})
	}
	a.aws.Store(&config)
	return &config, nil
}

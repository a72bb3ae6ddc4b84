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
	"strings"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	v4 "github.com/aws/aws-sdk-go-v2/aws/signer/v4"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
	"golang.org/x/oauth2"
	"golang.org/x/sync/singleflight"
)

// authenticator adds a token, a password or a signature to requests. Only the user's configuration determines which: a
// catalog cannot ask for the keys of the process. It may be used concurrently.
type authenticator struct {
	properties map[string]string
	// fixed is the header Authorization unless issuer is set; "" for none.
	fixed  string
	issuer *issuer

	fetching singleflight.Group
	token    atomic.Pointer[oauth2.Token]
	aws      atomic.Pointer[aws.Config]
}

func newAuthenticator(c Config, sender *http.Client) (*authenticator, error) {
	p := c.properties
	a := &authenticator{properties: p}
	var err error
	switch kind := strings.ToLower(p["auth.type"]); {
	case kind == "basic":
		a.fixed = "Basic " + base64.StdEncoding.EncodeToString([]byte(p["auth.basic.username"]+":"+p["auth.basic.password"]))
	case kind == "oauth2":
		config := oauthConfig(c, p["auth.oauth2.client-id"], p["auth.oauth2.client-secret"], "")
		config.AuthStyle = oauth2.AuthStyleAutoDetect
		a.issuer, err = oauthIssuer(c, config, sender)
	case kind == "google":
		a.issuer = googleIssuer(p)
	case kind != "" && kind != "noop" && kind != "legacyoauth2":
		return nil, fmt.Errorf("auth.type %s is not supported; use basic, oauth2 or google, or instead token, "+
			"credential or rest.sigv4-enabled", kind)
	case p["credential"] != "": // it comes first, because a token is not renewed
		id, secret, hasID := strings.Cut(p["credential"], ":")
		if !hasID {
			id, secret = "", id
		}
		a.issuer, err = oauthIssuer(c, oauthConfig(c, id, secret, "catalog"), sender)
	case p["token"] != "":
		a.fixed = "Bearer " + p["token"]
	}
	return a, err
}

// secrets returns the secrets that the configuration does not contain in this form.
func (a *authenticator) secrets() []string {
	_, fixed, _ := strings.Cut(a.fixed, " ")
	if token := a.token.Load(); token != nil {
		return []string{token.AccessToken}
	}
	return []string{fixed}
}

// authorize completes a request whose other headers are set. token is the result of validToken.
func (a *authenticator) authorize(r *http.Request, body []byte, token *oauth2.Token) *Error {
	header := a.fixed
	if token != nil {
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

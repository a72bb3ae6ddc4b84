package restcatalog

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strings"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/clientcredentials"
	"golang.org/x/oauth2/google"

	"github.com/sluice-engine/sluice/internal/redact/echo"
	"github.com/sluice-engine/sluice/storage"
)

const (
	// googleFile is the property that names a file with credentials of Google.
	googleFile = "auth.google.credentials-path"
	// googleScope is the only scope that all kinds of Google's credentials accept.
	googleScope = "https://www.googleapis.com/auth/cloud-platform"
)

// issuer is a source of tokens.
type issuer struct {
	name string // for messages
	// issue returns a new token with each call.
	issue func(context.Context) (*oauth2.Token, error)
}

// misconfigured is an error of an issuer that no repetition avoids.
type misconfigured struct{ error }

// oauthConfig returns the configuration for the grant of client credentials. As in pyiceberg, only the property
// credential has a default scope.
func oauthConfig(c Config, id, secret, defaultScope string) *clientcredentials.Config {
	p := c.properties
	config := &clientcredentials.Config{
		ClientID: id, ClientSecret: secret, AuthStyle: oauth2.AuthStyleInParams, EndpointParams: url.Values{},
		Scopes: strings.Fields(cmp.Or(p["auth.oauth2.scope"], p["scope"], defaultScope)),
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

func oauthIssuer(c Config, config *clientcredentials.Config, sender *http.Client) (*issuer, error) {
	catalog, err := url.Parse(c.URI)
	if err != nil {
		return nil, err
	}
	return &issuer{name: config.TokenURL, issue: func(ctx context.Context) (*oauth2.Token, error) {
		client := *sender
		client.Transport = tokenTransport{below: sender.Transport, catalog: catalog, header: headersIn(c.properties)}
		return config.Token(context.WithValue(ctx, oauth2.HTTPClient, &client))
	}}, nil
}

// googleIssuer returns the issuer for a file with credentials, or for the Application Default Credentials. Google's
// servers get neither the headers nor the certificates of the catalog.
func googleIssuer(p map[string]string) *issuer {
	scopes := strings.Fields(strings.ReplaceAll(cmp.Or(p["auth.google.scopes"], googleScope), ",", " "))
	return &issuer{name: "Google (auth.type google)", issue: func(ctx context.Context) (*oauth2.Token, error) {
		direct := &http.Transport{Proxy: http.ProxyFromEnvironment}
		client := &http.Client{Transport: echo.Transport{Transport: direct}, Timeout: requestTimeout}
		defer client.CloseIdleConnections()
		credentials, err := googleCredentials(context.WithValue(ctx, oauth2.HTTPClient, client), p[googleFile], scopes)
		if err != nil {
			return nil, misconfigured{fmt.Errorf("%w; run gcloud auth application-default login, or set "+
				"GOOGLE_APPLICATION_CREDENTIALS or auth.google.credentials_path", err)}
		}
		return credentials.TokenSource.Token()
	}}
}

func googleCredentials(ctx context.Context, file string, scopes []string) (*google.Credentials, error) {
	if file == "" {
		return google.FindDefaultCredentials(ctx, scopes...)
	}
	text, err := os.ReadFile(file)
	if err != nil {
		return nil, err
	}
	var stated struct{ Type google.CredentialsType }
	if json.Unmarshal(text, &stated) != nil {
		return nil, fmt.Errorf("%s is not a JSON file with credentials", file)
	}
	return google.CredentialsFromJSONWithType(ctx, text, stated.Type, scopes...)
}

// validToken returns a token that has not expired; nil if the configuration has no issuer.
func (a *authenticator) validToken(ctx context.Context) (*oauth2.Token, *Error) {
	if token := a.token.Load(); a.issuer == nil || token.Valid() {
		return token, nil
	}
	for {
		if failed := together(ctx, &a.fetching, func() *Error { return a.fetchToken(ctx) }); failed != nil {
			return nil, failed
		}
		// A token with a short life is used although it does not count as valid. It is nil if it was refused meanwhile.
		if token := a.token.Load(); token != nil {
			return token, nil
		}
	}
}

func (a *authenticator) fetchToken(ctx context.Context) *Error {
	if a.token.Load().Valid() {
		return nil
	}
	token, err := a.issuer.issue(ctx)
	if err == nil {
		a.token.Store(token)
		return nil
	}
	// Sent makes callers repeat the request. Any other status would be taken for an answer about the table.
	failed := &Error{Sent: true, text: fmt.Sprintf("no token from %s: %v", a.issuer.name, err),
		wrongAddress: storage.IsWrongAddress(err)}
	final := errors.As(err, new(misconfigured))
	if refusal, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refusal.Response != nil {
		failed.noteOverload(refusal.Response)
		final = !(&Error{Sent: true, Status: refusal.Response.StatusCode}).Transient()
	}
	if final {
		failed.Status = http.StatusUnauthorized
	}
	return failed
}

package gcsstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/oauth2"
	"golang.org/x/oauth2/google"
	"golang.org/x/sync/singleflight"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const (
	// emulatorEnv is the address of a server that replaces Google's and needs no credentials.
	emulatorEnv = "STORAGE_EMULATOR_HOST"
	// scope limits nothing; the roles of the account do. It is the only scope that all kinds of credentials accept.
	scope = "https://www.googleapis.com/auth/cloud-platform"

	loginAdvice   = "run gcloud auth application-default login, or set GOOGLE_APPLICATION_CREDENTIALS"
	noCredentials = "no Google credentials: " + loginAdvice

	publicEndpoint = "https://storage.googleapis.com"
)

// Store is one bucket. It may be used concurrently.
type Store struct {
	client *http.Client
	// endpoint returns the scheme and the host. It can wait for a metadata server, unless authorize has succeeded.
	endpoint func() string
	bucket   string
	granted  *grant.Grant // replaces tokens if it is set
	// unsigned is set for an emulator, and if no credentials are configured. missing is set in the second case.
	unsigned, missing bool

	find    finder
	renewal singleflight.Group
	tokens  oauth2.TokenSource     // used only within renewal
	last    *oauth2.Token          // likewise; nil if the store has refused it
	refused atomic.Pointer[string] // the last token that the store has refused
	first   request.Tokens
}

var (
	_ storage.WritableBackend = (*Store)(nil)
	_ storage.Joiner          = (*Store)(nil)
)

// Open finds the Application Default Credentials. If there are none, requests have no token, which suffices for a
// public bucket. It sends no request to the bucket. connections is the number of connections that are kept open. A
// failure is of ReasonUser.
func Open(bucket string, connections int) (*Store, error) {
	return openWith(bucket, connections, google.FindDefaultCredentials)
}

// finder searches for credentials.
type finder func(ctx context.Context, scopes ...string) (*google.Credentials, error)

func openWith(bucket string, connections int, find finder) (*Store, error) {
	s := &Store{client: request.NewClient(connections), bucket: bucket, find: find}
	if host := os.Getenv(emulatorEnv); host != "" {
		s.endpoint, s.unsigned = endpointOf(host), true
		return s, nil
	}
	if redact.IsContent(os.Getenv("GOOGLE_APPLICATION_CREDENTIALS")) {
		return nil, model.Failf(model.ReasonUser, "gs://%s: GOOGLE_APPLICATION_CREDENTIALS names no file, and looks like "+
			"the key itself: store the key in a file, and give the path of that file", bucket)
	}
	credentials, err := s.findCredentials()
	switch {
	case err == nil:
		s.use(credentials)
	case strings.Contains(err.Error(), "could not find default credentials"): // the library has no type for this error
		s.endpoint = endpointOf(publicEndpoint)
		s.unsigned, s.missing = true, true
	default:
		return nil, model.Failf(model.ReasonUser, "gs://%s: %s (%w)", bucket, noCredentials, redact.Error(err))
	}
	return s, nil
}

func (s *Store) findCredentials() (*google.Credentials, error) {
	// The library keeps the context for all later renewals, so it cannot be that of the first job.
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient,
		&http.Client{Transport: s.client.Transport, Timeout: request.CredentialTime})
	return s.find(ctx, scope)
}

// use sets the source of tokens, and the endpoint at which they are valid.
func (s *Store) use(credentials *google.Credentials) {
	s.endpoint = sync.OnceValue(func() string {
		domain, err := credentials.GetUniverseDomain()
		if err != nil {
			// Only metadata servers fail here. Those that imitate Google's often lack the entry.
			domain = "googleapis.com"
		}
		return "https://storage." + domain
	})
	s.tokens = credentials.TokenSource
}

// Close closes the connections.
func (s *Store) Close() error {
	s.client.CloseIdleConnections()
	return nil
}

// authorize adds a token to the header of a request. The library cannot cancel its own requests, so one goroutine waits
// for them, until the library's time limit, while callers can return earlier.
func (s *Store) authorize(ctx context.Context, header http.Header) error {
	if s.granted != nil {
		keys, err := s.granted.Keys(ctx)
		header.Set("Authorization", "Bearer "+keys.Token)
		return err
	}
	if s.unsigned {
		return nil
	}
	return s.first.Get(ctx, loginAdvice, func(ctx context.Context) error {
		select {
		case <-ctx.Done():
			return ctx.Err()
		case result := <-s.renewal.DoChan("", s.renew):
			if result.Err != nil {
				return noToken(result.Err)
			}
			token, _ := result.Val.(*oauth2.Token)
			header.Set("Authorization", token.Type()+" "+token.AccessToken)
			return nil
		}
	})
}

// renew returns a valid token. With the first one it also determines the endpoint.
func (s *Store) renew() (any, error) {
	token, err := s.tokens.Token()
	refused := s.refused.Swap(nil)
	if refused != nil && s.last != nil && *refused == s.last.AccessToken {
		s.last = nil
	}
	if err != nil && s.last != nil && time.Now().Before(s.last.Expiry) {
		return s.last, nil // the library renews a token before it expires, and does not return it if that fails
	}
	if err == nil && refused != nil && *refused == token.AccessToken {
		// A source of the library keeps its token until it expires.
		var credentials *google.Credentials
		if credentials, err = s.findCredentials(); err != nil {
			return nil, err
		}
		s.tokens = credentials.TokenSource
		token, err = s.tokens.Token()
	}
	if err == nil {
		s.last = token
		s.endpoint()
	}
	return token, err
}

// explain completes the error of a request with some headers. After 401 the request is repeated with a new token:
// Google sometimes refuses one that has not expired.
func (s *Store) explain(e *storage.Error, header http.Header) *storage.Error {
	if s.missing && e.Kind == storage.Denied {
		e.Advice = "this is not public, and there are " + noCredentials
		return e
	}
	if e.Status != http.StatusUnauthorized && e.Code != "ExpiredToken" {
		return e
	}
	e.Renewed = true
	_, token, _ := strings.Cut(header.Get("Authorization"), " ")
	switch {
	case s.granted == nil:
		s.refused.Store(&token)
	case s.granted.Refused != nil:
		s.granted.Refused(token)
		e.Advice = "the token is that of the catalog (gcs.oauth2.token)"
	}
	return e
}

// noToken classifies the failure to get a token. It is temporary unless the server has refused the credentials.
func noToken(err error) error {
	e := &storage.Error{Kind: storage.Unavailable, Err: fmt.Errorf("no access token: %w", err), Advice: loginAdvice}
	if refused, ok := errors.AsType[*oauth2.RetrieveError](err); ok && refused.Response != nil {
		switch refused.Response.StatusCode {
		case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden:
			e.Kind = storage.Denied
		}
	}
	return e
}

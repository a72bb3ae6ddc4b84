package gcsstore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"sync"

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

	loginAdvice = "run gcloud auth application-default login, or set GOOGLE_APPLICATION_CREDENTIALS"
)

// Store is one bucket. It may be used concurrently.
type Store struct {
	client *http.Client
	// endpoint returns the scheme and the host. It can wait for a metadata server, unless authorize has succeeded.
	endpoint func() string
	bucket   string
	tokens   oauth2.TokenSource // nil for an emulator
	granted  *grant.Grant       // replaces tokens if it is set
	renewal  singleflight.Group
	first    request.Tokens
}

var (
	_ storage.WritableBackend = (*Store)(nil)
	_ storage.Joiner          = (*Store)(nil)
)

// Open finds the Application Default Credentials. It sends no request to the bucket. connections is the number of
// connections that are kept open. A failure is of ReasonUser.
func Open(bucket string, connections int) (*Store, error) {
	s := &Store{client: request.NewClient(connections), bucket: bucket}
	if host := os.Getenv(emulatorEnv); host != "" {
		s.endpoint = endpointOf(host)
		return s, nil
	}
	if err := s.findCredentials(); err != nil {
		return nil, model.Failf(model.ReasonUser, "gs://%s: no Google credentials: %s (%w)", bucket, loginAdvice,
			redact.Error(err))
	}
	return s, nil
}

// findCredentials sets the source of tokens, and the endpoint at which they are valid.
func (s *Store) findCredentials() error {
	// The library keeps the context for all later renewals, so it cannot be that of the first job.
	ctx := context.WithValue(context.Background(), oauth2.HTTPClient,
		&http.Client{Transport: s.client.Transport, Timeout: request.CredentialTime})
	credentials, err := google.FindDefaultCredentials(ctx, scope)
	if err != nil {
		return err
	}
	s.endpoint = sync.OnceValue(func() string {
		domain, err := credentials.GetUniverseDomain()
		if err != nil {
			// Only metadata servers fail here. Those that imitate Google's often lack the entry.
			domain = "googleapis.com"
		}
		return "https://storage." + domain
	})
	s.tokens = credentials.TokenSource
	return nil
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
	if s.tokens == nil {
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
	if err == nil {
		s.endpoint()
	}
	return token, err
}

// noToken classifies the failure to get a token. It is temporary unless the server has refused the credentials.
func noToken(err error) error {
	e := &storage.Error{Kind: storage.Unavailable, Err: fmt.Errorf("no access token: %w", err), Advice: loginAdvice}
	var refused *oauth2.RetrieveError
	if errors.As(err, &refused) && refused.Response != nil {
		switch refused.Response.StatusCode {
		case http.StatusBadRequest, http.StatusUnauthorized, http.StatusForbidden:
			e.Kind = storage.Denied
		}
	}
	return e
}

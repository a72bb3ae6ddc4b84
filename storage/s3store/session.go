package s3store

import (
	"context"
	"errors"
	"net/http"
	"sync"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"golang.org/x/sync/singleflight"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const (
	// sessionMargin is the time before the end of a session at which the next one begins. A short session is renewed
	// after half of its time.
	sessionMargin = 5 * time.Minute
	// renewalPause is the time after a failed renewal for which the old keys are used.
	renewalPause = 10 * time.Second
)

// session has the current keys of a store. The SDK's cache would use them up to their last moment, and never reads a
// file of credentials again.
type session struct {
	load    aws.CredentialsProviderFunc
	renewal singleflight.Group

	mu    sync.Mutex // guards the following fields; not held during load
	keys  aws.Credentials
	renew time.Time
}

// Retrieve implements aws.CredentialsProvider. A request waits for a renewal only if it has no valid keys.
func (s *session) Retrieve(ctx context.Context) (aws.Credentials, error) {
	s.mu.Lock()
	keys, renew := s.keys, s.renew
	s.mu.Unlock()
	if keys.HasKeys() && (!keys.CanExpire || time.Now().Before(renew)) {
		return keys, nil
	}
	renewed := s.renewal.DoChan("", func() (any, error) { return s.reload(context.Background()) })
	if keys.HasKeys() && !keys.Expired() {
		return keys, nil
	}
	select {
	case result := <-renewed:
		keys, _ = result.Val.(aws.Credentials)
		return keys, result.Err
	case <-ctx.Done():
		return aws.Credentials{}, ctx.Err()
	}
}

// reload keeps the old keys if it gets no others. Those of a machine's role last longer than the SDK states.
func (s *session) reload(ctx context.Context) (aws.Credentials, error) {
	ctx, cancel := context.WithTimeout(ctx, request.CredentialTime)
	defer cancel()
	keys, err := s.load(ctx)
	s.mu.Lock()
	defer s.mu.Unlock()
	if err == nil {
		left := time.Until(keys.Expires)
		s.keys, s.renew = keys, time.Now().Add(max(left-min(left/2, sessionMargin), time.Second))
	} else if s.keys.HasKeys() {
		s.renew, err = time.Now().Add(renewalPause), nil
	}
	return s.keys, err
}

// refused drops the keys with a token, unless they were replaced since.
func (s *session) refused(token string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.keys.SessionToken == token {
		s.keys = aws.Credentials{}
	}
}

// renewAfter lets a request be repeated with new keys if its session may have ended. e is the classified form of err.
func (s *Store) renewAfter(e *storage.Error, err error) {
	answer, ok := errors.AsType[*awshttp.ResponseError](err)
	if !ok || s.refused == nil || answer.Response == nil || answer.Response.Request == nil {
		return
	}
	sent := answer.Response.Request
	token := sent.Header.Get("X-Amz-Security-Token")
	unexplained := sent.Method == http.MethodHead // its answer has no code
	switch {
	case e.Code == "ExpiredToken" || e.Code == "TokenRefreshRequired":
	case token == "":
		return
	case e.Code == "InvalidToken" || e.Code == "InvalidTokenId" || e.Code == "InvalidAccessKeyId":
		// Other stores forget a session when it ends.
	case unexplained && e.Status == http.StatusBadRequest:
	case unexplained && e.Status == http.StatusForbidden:
		// This is also the usual answer for a missing object, so it rarely justifies a new session.
		if last := s.doubted.Load(); last != nil && time.Since(last.at) < searchPause {
			e.Renewed = token == last.token
			return
		}
		s.doubted.Store(&doubt{token, time.Now()})
	default:
		return
	}
	s.refused(token)
	e.Renewed = true
}

// doubt is a token that was renewed after a refusal without a reason.
type doubt struct {
	token string
	at    time.Time
}

package azurestore

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"sync/atomic"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const (
	identityAdvice = "run az login, or " + credentialAdvice
	// emptyToken is the token of a process without an identity. The SDK sends no request without a token, so this one is
	// removed afterwards. The SDK searches again after an answer 401, and before emptyTokenTime is over.
	emptyToken     = "none"
	emptyTokenTime = time.Hour
)

// identity classifies the errors of a source of tokens.
type identity struct {
	source azcore.TokenCredential
	tokens request.Tokens
	// missing is the result of the last search if that has found no identity. Requests are then anonymous.
	missing atomic.Pointer[error]
	// found is set once the source has provided a token. A later failure is then returned, so that the SDK keeps the token
	// while it is valid: az login and other programs report every failure as a missing identity.
	found atomic.Bool
}

func (i *identity) GetToken(ctx context.Context, opt policy.TokenRequestOptions) (token azcore.AccessToken, err error) {
	var missing *error
	err = i.tokens.Get(ctx, identityAdvice, func(ctx context.Context) (err error) {
		token, err = i.source.GetToken(ctx, opt)
		if err == nil {
			i.found.Store(true)
		}
		if err == nil || ctx.Err() != nil {
			return err
		}
		e := noToken(err)
		switch {
		case errors.As(err, new(*azidentity.AuthenticationFailedError)):
		case i.found.Load():
			e.Kind = storage.Unavailable
		default: // no source is configured
			missing = new(err)
		}
		return e
	})
	i.missing.Store(missing)
	if missing != nil {
		return azcore.AccessToken{Token: emptyToken, ExpiresOn: time.Now().Add(emptyTokenTime)}, nil
	}
	return token, err
}

// dropEmptyToken makes a request with emptyToken anonymous.
type dropEmptyToken struct{}

func (dropEmptyToken) Do(req *policy.Request) (*http.Response, error) {
	if header := req.Raw().Header; header.Get("Authorization") == "Bearer "+emptyToken {
		header.Del("Authorization")
	}
	return req.Next()
}

// explainAnonymous replaces the refusal of an anonymous request by an error that names the missing credentials. Azure
// can answer that a private container does not exist, which must not be taken for a missing blob.
type explainAnonymous struct{ *identity }

func (e explainAnonymous) Do(req *policy.Request) (*http.Response, error) {
	resp, err := req.Next()
	missing := e.missing.Load()
	if err != nil || missing == nil {
		return resp, err
	}
	code := resp.Header.Get("X-Ms-Error-Code")
	denied := storage.KindOfStatus(resp.StatusCode) == storage.Denied
	if !denied && code != "ResourceNotFound" && code != "PublicAccessNotPermitted" {
		return resp, nil
	}
	defer resp.Body.Close() //nolint:errcheck // the request has failed already
	return nil, &storage.Error{Kind: storage.Denied, Status: resp.StatusCode, Code: code, Advice: identityAdvice,
		Err: fmt.Errorf("this is not public, and there are no Azure credentials (%w)", *missing)}
}

// noToken classifies the failure to get a token.
func noToken(err error) *storage.Error {
	e := &storage.Error{Kind: storage.Denied, Err: fmt.Errorf("no access token: %w", err), Advice: identityAdvice}
	if failed, ok := errors.AsType[*azidentity.AuthenticationFailedError](err); ok && !isRefusal(failed.RawResponse) {
		e.Kind = storage.Unavailable
	}
	return e
}

// isRefusal reports whether a server for tokens has answered that the credentials are wrong. resp may be nil.
func isRefusal(resp *http.Response) bool {
	return resp != nil && resp.StatusCode/100 == 4 && resp.StatusCode != http.StatusTooManyRequests
}

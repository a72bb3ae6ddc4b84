package azurestore

import (
	"context"
	"testing"
	"time"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"

	"github.com/sluice-engine/sluice/storage"
)

// oneToken provides a token, and then fails as the source for az login does.
type oneToken struct{ given bool }

func (o *oneToken) GetToken(context.Context, policy.TokenRequestOptions) (azcore.AccessToken, error) {
	if o.given {
		return azcore.AccessToken{}, azidentity.NewCredentialUnavailableError("az has failed")
	}
	o.given = true
	return azcore.AccessToken{Token: "first", ExpiresOn: time.Now().Add(time.Minute)}, nil
}

// The SDK keeps a valid token after an error, but would replace it by the empty token.
func TestAFailedRenewalDoesNotMakeRequestsAnonymous(t *testing.T) {
	id := &identity{source: &oneToken{}}
	if _, err := id.GetToken(t.Context(), policy.TokenRequestOptions{}); err != nil {
		t.Fatal(err)
	}
	token, err := id.GetToken(t.Context(), policy.TokenRequestOptions{})
	if !storage.IsKind(err, storage.Unavailable) || id.missing.Load() != nil {
		t.Errorf("got %q and %v, want a temporary failure", token.Token, err)
	}
}

package azurestore

import (
	"errors"
	"fmt"
	"net/http"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/runtime"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
)

// openGranted returns a client that has the address of the settings, and the SAS tokens or the key of a grant.
func (s settings) openGranted(name string, opt container.ClientOptions, g *grant.Grant) (*container.Client, error) {
	address, err := s.containerURL(name)
	if s.ConnectionString != "" {
		var own *container.Client
		if own, err = container.NewClientFromConnectionString(s.ConnectionString, name, nil); err == nil {
			address = own.URL()
		}
	}
	if err != nil {
		return nil, err
	}
	address, _, _ = strings.Cut(address, "?")
	if g.Keys == nil {
		key, err := container.NewSharedKeyCredential(s.Name, g.AccountKey)
		if err != nil {
			return nil, fmt.Errorf("adls.account-key: %w", err)
		}
		return container.NewClientWithSharedKeyCredential(address, key, &opt)
	}
	opt.PerRetryPolicies = append(opt.PerRetryPolicies, signature{g})
	return container.NewClientWithNoCredential(address, &opt)
}

// signature adds the current SAS token of a grant to each request, and has one renewed that may have expired.
type signature struct{ grant *grant.Grant }

func (s signature) Do(req *policy.Request) (*http.Response, error) {
	keys, err := s.grant.Keys(req.Raw().Context())
	if err != nil {
		return nil, err
	}
	u := req.Raw().URL
	u.RawQuery = strings.TrimPrefix(u.RawQuery+"&"+strings.TrimPrefix(keys.Token, "?"), "&")
	resp, err := req.Next()
	if err != nil || s.grant.Refused == nil || resp.Header.Get("X-Ms-Error-Code") != "AuthenticationFailed" {
		return resp, err
	}
	defer resp.Body.Close() //nolint:errcheck // the request has failed already
	s.grant.Refused(keys.Token)
	err = classify(runtime.NewResponseError(resp))
	if e, ok := errors.AsType[*storage.Error](err); ok {
		e.Renewed = true
	}
	return nil, err
}

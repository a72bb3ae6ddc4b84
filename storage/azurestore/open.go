// Package azurestore sends requests to Azure Blob Storage through the Azure SDK: one request for every call.
//
// The SDK signs requests and renews tokens. It does not repeat requests: package storage does, within its limits.
package azurestore

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"strconv"
	"strings"

	"github.com/Azure/azure-sdk-for-go/sdk/azcore"
	"github.com/Azure/azure-sdk-for-go/sdk/azcore/policy"
	"github.com/Azure/azure-sdk-for-go/sdk/azidentity"
	"github.com/Azure/azure-sdk-for-go/sdk/storage/azblob/container"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/internal/request"
)

const credentialAdvice = "set AZURE_STORAGE_ACCOUNT, and AZURE_STORAGE_KEY or AZURE_STORAGE_SAS_TOKEN"

// Store is one container. It may be used concurrently.
type Store struct {
	container *container.Client
	client    *http.Client
}

var _ storage.Backend = (*Store)(nil)

// Open finds the account of a container and its credentials in the environment. It sends no request. connections is the
// number of connections that are kept open. A failure is of ReasonUser.
func Open(name string, connections int) (*Store, error) {
	client := request.NewClient(connections)
	c, err := readSettings().open(name, &container.ClientOptions{ClientOptions: azcore.ClientOptions{
		Transport: transport{client},
		Retry:     policy.RetryOptions{MaxRetries: -1},
		Telemetry: policy.TelemetryOptions{ApplicationID: "sluice"},
	}})
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "azblob://%s cannot be opened: %w; %s", name,
			redact.Error(request.WithoutURL(err)), credentialAdvice)
	}
	return &Store{container: c, client: client}, nil
}

// Close closes the connections.
func (s *Store) Close() error {
	s.client.CloseIdleConnections()
	return nil
}

// settings are the variables AZURE_STORAGE_*.
type settings struct {
	account, key, sas, connectionString string
	protocol, domain                    string
	emulator, cdn                       bool
}

func readSettings() settings {
	env := func(name string) string { return os.Getenv("AZURE_STORAGE_" + name) }
	isTrue := func(name string) bool {
		on, err := strconv.ParseBool(env(name))
		return err == nil && on
	}
	s := settings{
		account:          env("ACCOUNT"),
		sas:              strings.TrimPrefix(strings.TrimSpace(env("SAS_TOKEN")), "?"),
		connectionString: cmp.Or(env("CONNECTION_STRING"), os.Getenv("AZURE_STORAGEBLOB_CONNECTIONSTRING")),
		protocol:         env("PROTOCOL"),
		domain:           cmp.Or(env("DOMAIN"), "blob.core.windows.net"),
		emulator:         isTrue("IS_LOCAL_EMULATOR"),
		cdn:              isTrue("IS_CDN"),
	}
	if s.account != "" { // a key is not applied to the account of a connection string
		s.key = env("KEY")
	}
	for field := range strings.SplitSeq(s.connectionString, ";") {
		switch name, value, _ := strings.Cut(field, "="); name {
		case "AccountName":
			s.account = cmp.Or(s.account, value)
		case "DefaultEndpointsProtocol":
			s.protocol = cmp.Or(s.protocol, value)
		}
	}
	return s
}

// open returns a client with the first credential that is set: a key, a SAS token, a connection string, or an identity.
func (s settings) open(name string, opt *container.ClientOptions) (*container.Client, error) {
	if s.key == "" && s.sas == "" && s.connectionString != "" {
		return container.NewClientFromConnectionString(s.connectionString, name, opt)
	}
	address, err := s.containerURL(name)
	if err != nil {
		return nil, err
	}
	switch {
	case s.key != "":
		key, err := container.NewSharedKeyCredential(s.account, s.key)
		if err != nil {
			return nil, fmt.Errorf("AZURE_STORAGE_KEY: %w", err)
		}
		return container.NewClientWithSharedKeyCredential(address, key, opt)
	case s.sas != "":
		return container.NewClientWithNoCredential(address, opt)
	}
	chain, err := azidentity.NewDefaultAzureCredential(nil)
	if err != nil {
		return nil, err
	}
	return container.NewClient(address, identity{chain}, opt)
}

// containerURL returns the address of a container. It includes the SAS token.
func (s settings) containerURL(name string) (string, error) {
	if s.account == "" {
		return "", errors.New("no account is set")
	}
	protocol := cmp.Or(s.protocol, "https")
	if protocol != "http" && protocol != "https" {
		return "", fmt.Errorf("AZURE_STORAGE_PROTOCOL is %q, not http or https", protocol)
	}
	account := s.account + "." + s.domain
	switch {
	case s.emulator || strings.HasPrefix(s.domain, "127.0.0.1") || strings.HasPrefix(s.domain, "localhost"):
		account = s.domain + "/" + s.account
	case s.cdn:
		account = s.domain
	}
	address := protocol + "://" + account
	if s.sas != "" {
		address += "?" + s.sas
	}
	return url.JoinPath(address, name)
}

// transport sends the requests of the SDK. Its errors are classified and contain no URL.
type transport struct{ client *http.Client }

func (t transport) Do(req *http.Request) (*http.Response, error) {
	resp, err := t.client.Do(req)
	if err != nil {
		return nil, request.Unanswered(err, "AZURE_STORAGE_ACCOUNT and AZURE_STORAGE_DOMAIN", "SSL_CERT_FILE")
	}
	return resp, nil
}

// identity classifies the errors of a source of tokens.
type identity struct{ source azcore.TokenCredential }

func (i identity) GetToken(ctx context.Context, opt policy.TokenRequestOptions) (azcore.AccessToken, error) {
	token, err := i.source.GetToken(ctx, opt)
	if err == nil || ctx.Err() != nil {
		return token, err
	}
	e := &storage.Error{Kind: storage.Denied, Err: fmt.Errorf("no access token: %w", err),
		Advice: "run az login, or " + credentialAdvice}
	var failed *azidentity.AuthenticationFailedError
	if errors.As(err, &failed) && !isRefusal(failed.RawResponse) {
		e.Kind = storage.Unavailable
	}
	return token, e
}

// isRefusal reports whether a server for tokens has answered that the credentials are wrong. resp may be nil.
func isRefusal(resp *http.Response) bool {
	return resp != nil && resp.StatusCode/100 == 4 && resp.StatusCode != http.StatusTooManyRequests
}

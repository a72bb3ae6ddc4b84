package restcatalog

import (
	"cmp"
	"context"
	"encoding/base64"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/apache/iceberg-go/catalog/rest"
	"github.com/aws/aws-sdk-go-v2/aws"
	awsconfig "github.com/aws/aws-sdk-go-v2/config"
)

// session is a catalog whose configuration was fetched.
type session struct {
	catalog *rest.Catalog
	// Defaults and Overrides are the properties that the catalog specifies for its clients.
	Defaults  map[string]string `json:"defaults"`
	Overrides map[string]string `json:"overrides"`
}

// connect authenticates, and fetches the configuration of the catalog.
func connect(ctx context.Context, c Config, t *transport, x *exchange) (*session, error) {
	p := c.properties
	headers := map[string]string{}
	if c.OwnCredentials {
		headers["X-Iceberg-Access-Delegation"] = ""
	}
	for key, value := range p {
		if name, ok := strings.CutPrefix(key, "header."); ok {
			headers[http.CanonicalHeaderKey(name)] = value
		}
	}
	options := []rest.Option{
		rest.WithCustomTransport(t), rest.WithHeaders(headers), rest.WithWarehouseLocation(p["warehouse"]),
		rest.WithPrefix(p["prefix"]), rest.WithAdditionalProps(map[string]string{"snapshot-loading-mode": "all"}),
	}
	tokens, err := tokenOptions(p)
	if err != nil {
		return nil, err
	}
	signatures, err := signatureOptions(ctx, c)
	if err != nil {
		return nil, err
	}
	s := &session{}
	s.catalog, err = rest.NewCatalog(withExchange(ctx, x), "", c.URI, slices.Concat(options, tokens, signatures)...)
	if err != nil {
		return nil, err
	}
	return s, json.Unmarshal(x.body, s)
}

// tokenOptions returns the options for a token, OAuth2 or a password.
func tokenOptions(p map[string]string) ([]rest.Option, error) {
	credential := p["credential"]
	switch kind := strings.ToLower(p["auth.type"]); kind {
	case "", "noop", "legacyoauth2":
	case "oauth2":
		credential = p["auth.oauth2.client-id"] + ":" + p["auth.oauth2.client-secret"]
	case "basic":
		return []rest.Option{rest.WithAuthManager(basic(p["auth.basic.username"] + ":" + p["auth.basic.password"]))}, nil
	default:
		return nil, fmt.Errorf("auth.type %s is not supported; use token, credential or rest.sigv4-enabled", kind)
	}
	options := []rest.Option{
		rest.WithCredential(credential), rest.WithScope(cmp.Or(p["auth.oauth2.scope"], p["scope"])),
		rest.WithAudience(p["audience"]), rest.WithResource(p["resource"]),
	}
	if credential == "" { // a credential comes first, because a token is not renewed
		options = append(options, rest.WithOAuthToken(p["token"]))
	}
	if server := cmp.Or(p["auth.oauth2.token-url"], p["oauth2-server-uri"], p["rest.authorization-url"]); server != "" {
		u, err := url.Parse(server)
		if err != nil || u.Host == "" {
			return nil, errors.New("oauth2-server-uri is not a URL")
		}
		options = append(options, rest.WithAuthURI(u))
	}
	return options, nil
}

// basic is "user:password" for HTTP's basic authentication.
type basic string

// AuthHeader implements rest.AuthManager.
func (b basic) AuthHeader() (name, value string, err error) {
	return "Authorization", "Basic " + base64.StdEncoding.EncodeToString([]byte(b)), nil
}

// signatureOptions returns the options for SigV4. A catalog can switch signatures on by its configuration, and the
// library would then use the keys of this process. Only a catalog that the user has configured gets them.
func signatureOptions(ctx context.Context, c Config) ([]rest.Option, error) {
	if !c.named {
		none := aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{}, errors.New("it asks for SigV4, and a URI gets no keys; configure a name for it")
		})
		return []rest.Option{rest.WithAwsConfig(aws.Config{Credentials: none})}, nil
	}
	p := c.properties
	if !strings.EqualFold(p["rest.sigv4-enabled"], "true") {
		return nil, nil
	}
	config, err := awsconfig.LoadDefaultConfig(ctx, awsconfig.WithRegion(p["client.region"]),
		awsconfig.WithSharedConfigProfile(p["client.profile-name"]))
	if err != nil {
		return nil, err
	}
	if p["client.access-key-id"] != "" {
		config.Credentials = aws.CredentialsProviderFunc(func(context.Context) (aws.Credentials, error) {
			return aws.Credentials{
				AccessKeyID: p["client.access-key-id"], SecretAccessKey: p["client.secret-access-key"],
				SessionToken: p["client.session-token"],
			}, nil
		})
	}
	return []rest.Option{
		rest.WithAwsConfig(config), rest.WithSigV4RegionSvc(p["rest.signing-region"], p["rest.signing-name"]),
	}, nil
}

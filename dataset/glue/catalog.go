// Package glue reads and changes the tables of AWS Glue that are directories of files, as Hive's are. It also tells them
// from Iceberg and Delta tables, whose formats have their own packages. It opens no file.
//
//	catalog.go     finds the catalog, and lists it
//	errors.go      decides which calls are repeated
//	table.go       reads a table, and refuses the kinds that Sluice cannot follow
//	columns.go     converts the types of Hive
//	partitions.go  finds the partitions, and the one to which a file belongs
//	values.go      decides which directories can become partitions
//	change.go      creates a table, adds columns, and registers and drops partitions
package glue

import (
	"cmp"
	"context"
	"net/http"
	"strings"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	"github.com/aws/aws-sdk-go-v2/aws/ratelimit"
	"github.com/aws/aws-sdk-go-v2/aws/retry"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/credentials"
	api "github.com/aws/aws-sdk-go-v2/service/glue"
	"github.com/aws/smithy-go/logging"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/restcatalog"
	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/internal/redact/echo"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage/confine"
)

// requestTime limits one try of a call.
const requestTime = time.Minute

// Catalog is the catalog of an account in a region. It may be used concurrently.
type Catalog struct {
	name       string // the value of the option
	configured restcatalog.Config
	client     *api.Client
	// account is nil for that of the credentials.
	account *string
}

// Find returns the catalog for the value of --catalog; nil if that is not Glue. It sends no request. guard is nil outside
// of a cluster.
func Find(name string, guard *confine.Guard) (*Catalog, error) {
	c, err := open(name, "")
	// Unlike a URI, this name cannot send the coordinator to an address of the job's choice.
	if c == nil || c.configured.Name != "" || guard == nil || len(guard.Access().Allow) == 0 {
		return c, err
	}
	address, err := c.address()
	if err != nil {
		return nil, err
	}
	return c, guard.CheckCatalog(address)
}

// open is Find without a guard. region is "" for that of the configuration.
func open(name, region string) (*Catalog, error) {
	configured, isGlue, err := restcatalog.ResolveGlue(name)
	if !isGlue {
		return nil, err
	}
	property := func(key string) string { return setting(configured, key) }
	options := []func(*config.LoadOptions) error{
		config.WithRegion(cmp.Or(region, property("region"))), config.WithSharedConfigProfile(property("profile-name")),
		config.WithLogger(logging.Nop{}), config.WithHTTPClient(awshttp.NewBuildableClient().WithTimeout(requestTime)),
	}
	if id := property("access-key-id"); id != "" {
		options = append(options, config.WithCredentialsProvider(
			credentials.NewStaticCredentialsProvider(id, property("secret-access-key"), property("session-token"))))
	}
	cfg, err := config.LoadDefaultConfig(context.Background(), options...)
	switch {
	case err != nil:
		return nil, model.Failf(model.ReasonUser, "--catalog: the AWS configuration cannot be read: %w", redact.Error(err))
	case cfg.Region == "":
		return nil, model.Failf(model.ReasonUser, "--catalog: Glue has a catalog in each region: set AWS_REGION")
	}
	c := &Catalog{name: name, configured: configured, account: orNil(configured.Property("glue.id"))}
	c.client = api.NewFromConfig(cfg, func(o *api.Options) {
		o.BaseEndpoint = cmp.Or(orNil(configured.Property("glue.endpoint")), o.BaseEndpoint)
		sender, login := o.HTTPClient, o.Credentials
		o.Credentials = aws.CredentialsProviderFunc(func(ctx context.Context) (aws.Credentials, error) {
			found, err := login.Retrieve(ctx)
			if err != nil {
				err = loginError{err}
			}
			return found, err
		})
		o.HTTPClient = smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) {
			return echo.Clean(sender.Do(r))
		})
		o.Retryer = retry.NewStandard(func(r *retry.StandardOptions) {
			r.MaxAttempts, r.RateLimiter = maxTries, ratelimit.None
			r.Backoff = retry.BackoffDelayerFunc(pauseAfter)
			r.Retryables = append(r.Retryables, retry.RetryableErrorCode{Codes: passing})
		})
	})
	return c, nil
}

// setting returns a property that pyiceberg has both for Glue and for all services of AWS.
func setting(c restcatalog.Config, key string) string {
	return cmp.Or(c.Property("glue."+key), c.Property("client."+key))
}

func orNil(text string) *string {
	if text == "" {
		return nil
	}
	return &text
}

// address returns the URL to which requests go.
func (c *Catalog) address() (string, error) {
	o := c.client.Options()
	e, err := o.EndpointResolverV2.ResolveEndpoint(context.Background(), api.EndpointParameters{
		Region: &o.Region, Endpoint: o.BaseEndpoint,
		UseFIPS:      new(o.EndpointOptions.UseFIPSEndpoint == aws.FIPSEndpointStateEnabled),
		UseDualStack: new(o.EndpointOptions.UseDualStackEndpoint == aws.DualStackEndpointStateEnabled)})
	if err != nil {
		return "", model.Failf(model.ReasonUser, "--catalog: %w", err)
	}
	return strings.TrimSuffix(e.URI.String(), "/"), nil
}

// Iceberg returns the configuration for Glue's REST endpoint.
func (c *Catalog) Iceberg() (restcatalog.Config, error) {
	address, err := c.address()
	properties := map[string]string{
		"uri": address + "/iceberg", "warehouse": aws.ToString(c.account), "rest.sigv4-enabled": "true",
		"rest.signing-name": "glue", "rest.signing-region": c.client.Options().Region,
	}
	for _, key := range []string{"profile-name", "access-key-id", "secret-access-key", "session-token"} {
		properties["client."+key] = setting(c.configured, key)
	}
	return c.configured.AsREST(c.name, properties), err
}

// Connect returns an error if no credentials are found.
func (c *Catalog) Connect(ctx context.Context) error {
	_, err := c.client.Options().Credentials.Retrieve(ctx)
	return failure("log in", err)
}

// Close does nothing, because idle connections end by themselves.
func (c *Catalog) Close() {}

// Namespaces returns the databases if parent is empty. They contain no others.
func (c *Catalog) Namespaces(ctx context.Context, parent []string) (found [][]string, _ error) {
	pages := api.NewGetDatabasesPaginator(c.client, &api.GetDatabasesInput{CatalogId: c.account})
	for len(parent) == 0 && pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if err != nil {
			return nil, failure("list the databases", err)
		}
		for _, d := range page.DatabaseList {
			found = append(found, []string{aws.ToString(d.Name)})
		}
	}
	return found, nil
}

// Tables returns the names of the tables in a database; none if it is missing.
func (c *Catalog) Tables(ctx context.Context, namespace []string) (found []string, _ error) {
	pages := api.NewGetTablesPaginator(c.client, &api.GetTablesInput{CatalogId: c.account, DatabaseName: &namespace[0]})
	for len(namespace) == 1 && pages.HasMorePages() {
		page, err := pages.NextPage(ctx)
		if codeOf(err) == notFound {
			return nil, nil
		}
		if err != nil {
			return nil, failure("list the tables of "+namespace[0], err)
		}
		for _, t := range page.TableList {
			found = append(found, aws.ToString(t.Name))
		}
	}
	return found, nil
}

// Package s3store sends requests to S3 through the AWS SDK: one request for every call, with the conditions and the
// control of multipart uploads that publishing needs.
//
// The SDK signs requests, verifies checksums, and finds credentials, region and endpoint (the AWS_* variables,
// AWS_ENDPOINT_URL, profiles, roles). It does not repeat requests: package storage does, within its limits.
package s3store

import (
	"cmp"
	"context"
	"net"
	"net/http"
	"os"
	"strconv"
	"sync/atomic"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"
	awshttp "github.com/aws/aws-sdk-go-v2/aws/transport/http"
	"github.com/aws/aws-sdk-go-v2/config"
	"github.com/aws/aws-sdk-go-v2/service/s3"
	"github.com/aws/smithy-go/logging"
	smithyhttp "github.com/aws/smithy-go/transport/http"

	"github.com/sluice-engine/sluice/internal/redact"
	"github.com/sluice-engine/sluice/internal/redact/echo"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/connections"
	"github.com/sluice-engine/sluice/storage/grant"
)

// Options override the environment. With the zero value the AWS_* variables and profiles determine everything.
type Options struct {
	Endpoint string // URL of a compatible store
	Region   string
	grant.Identity
	// PathStyle puts the bucket into the path instead of the host name. If it is nil, that is done if an endpoint is set,
	// here or in the environment.
	PathStyle *bool
	// Keys, if set, replaces the search for credentials. See grant.Grant.
	Keys func(context.Context) (grant.Keys, error)
	// Refused is that of the same grant.
	Refused func(token string)
	// MaxConnections is the number of connections that are kept open: storage.Config.MaxInFlight.
	MaxConnections int
	// PageSize is the number of objects in a page of a listing; 0 stands for the store's default.
	PageSize int32
}

// Variables that other programs for data lakes support (delta-rs, Polars, GDAL) but the SDK does not.
const (
	// true: the host name contains the bucket's name, even with an endpoint
	hostStyleEnv = "AWS_VIRTUAL_HOSTED_STYLE_REQUEST"
	// requester: this account pays for requests to buckets of other accounts
	payerEnv = "AWS_REQUEST_PAYER"
)

// defaultRegion is the default of compatible stores. S3 answers there with the region of any bucket.
const defaultRegion = "us-east-1"

func envTrue(name string) bool {
	on, err := strconv.ParseBool(os.Getenv(name))
	return err == nil && on
}

// Store is one bucket. It may be used concurrently.
type Store struct {
	client    atomic.Pointer[s3.Client] // see api
	bucket    *string
	pageSize  *int32
	checksums bool // parts are sent with a CRC32C
	search    search
	// refused makes the next request get other keys than those with a token; nil for anonymous access.
	refused func(token string)
	doubted atomic.Pointer[doubt]
}

var _ storage.WritableBackend = (*Store)(nil)

// Open finds credentials and the region for a bucket. It sends no request to the bucket. If no credentials are
// configured, requests are not signed, which suffices for a public bucket. A failure is of ReasonUser.
func Open(ctx context.Context, bucket string, opt Options) (*Store, error) {
	loads := []func(*config.LoadOptions) error{
		config.WithHTTPClient(httpClient(cmp.Or(opt.MaxConnections, 64))),
		config.WithLogger(logging.Nop{}), // relevant messages are returned as errors
	}
	if opt.Region != "" {
		loads = append(loads, config.WithRegion(opt.Region))
	}
	if opt.Profile != "" {
		loads = append(loads, config.WithSharedConfigProfile(opt.Profile))
	}
	switch {
	case opt.Keys != nil:
		loads = append(loads, config.WithCredentialsProvider(granted(opt.Keys)))
	case opt.Anonymous:
		loads = append(loads, config.WithCredentialsProvider(aws.AnonymousCredentials{}))
	}
	configure := func(ctx context.Context) (aws.Config, error) { return config.LoadDefaultConfig(ctx, loads...) }
	cfg, err := configure(ctx)
	if err != nil {
		return nil, model.Failf(model.ReasonUser, "s3://%s: the AWS configuration cannot be read: %w", bucket,
			redact.Error(err))
	}
	s := &Store{bucket: &bucket, checksums: cfg.RequestChecksumCalculation != aws.RequestChecksumCalculationWhenRequired}
	if cfg.Credentials, err = s.findCredentials(ctx, cfg, opt, configure); err != nil {
		return nil, err
	}
	client := s3.NewFromConfig(cfg, func(o *s3.Options) {
		o.HTTPClient = withoutEcho(pooled(o.HTTPClient))
		o.Retryer = aws.NopRetryer{}
		o.DisableLogOutputChecksumValidationSkipped = true
		if opt.Endpoint != "" {
			o.BaseEndpoint = &opt.Endpoint
		}
		o.UsePathStyle = o.BaseEndpoint != nil && !envTrue(hostStyleEnv)
		if opt.PathStyle != nil {
			o.UsePathStyle = *opt.PathStyle
		}
		if payer := os.Getenv(payerEnv); payer != "" {
			o.APIOptions = append(o.APIOptions, smithyhttp.SetHeaderValue("x-amz-request-payer", payer))
		}
		if o.Region == "" && (o.BaseEndpoint != nil || isAnonymous(cfg.Credentials)) {
			o.Region = defaultRegion
		}
	})
	if client.Options().Region == "" {
		return nil, model.Failf(model.ReasonUser,
			"s3://%s: no region is set: set AWS_REGION, or AWS_ENDPOINT_URL for a compatible store", bucket)
	}
	s.client.Store(client)
	if opt.PageSize > 0 {
		s.pageSize = &opt.PageSize
	}
	return s, nil
}

// httpClient keeps as many connections as there are concurrent requests. Time limits come from the contexts.
func httpClient(limit int) aws.HTTPClient {
	return awshttp.NewBuildableClient().
		WithDialerOptions(func(d *net.Dialer) { d.Timeout = 5 * time.Second }).
		WithTransportOptions(func(t *http.Transport) {
			t.MaxIdleConns, t.MaxIdleConnsPerHost = limit, limit
			t.MaxConnsPerHost = limit
			t.IdleConnTimeout = 60 * time.Second
		})
}

// pooled returns a client whose connections belong to the pool of their request. The SDK has added its settings before,
// and would replace the dialer of a client that is not frozen.
func pooled(client s3.HTTPClient) s3.HTTPClient {
	buildable, ok := client.(*awshttp.BuildableClient)
	if !ok {
		return client
	}
	return buildable.WithTransportOptions(func(t *http.Transport) { t.DialContext = connections.Dial }).Freeze()
}

// withoutEcho returns a client whose errors do not repeat the credentials.
func withoutEcho(client s3.HTTPClient) s3.HTTPClient {
	return smithyhttp.ClientDoFunc(func(r *http.Request) (*http.Response, error) { return echo.Clean(client.Do(r)) })
}

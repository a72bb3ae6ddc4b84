package tracing

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"slices"
	"strconv"
	"strings"
	"time"

	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracegrpc"
	"go.opentelemetry.io/otel/exporters/otlp/otlptrace/otlptracehttp"
	sdk "go.opentelemetry.io/otel/sdk/trace"

	"github.com/sluice-engine/sluice/internal/redact/echo"
)

// receiver has the few variables of OpenTelemetry that its SDK leaves to the program. The SDK reads all others.
type receiver struct {
	endpoint *url.URL
	grpc     bool
	timeout  time.Duration // 0 if the variable is not set
}

// keyword returns a variable with one of several fixed values, whose case does not matter.
func keyword(name string) string { return strings.ToLower(strings.TrimSpace(os.Getenv(name))) }

// setting returns a setting of the exporter, and the name of its variable. The variable for traces overrides the one
// for all signals.
func setting(suffix string) (name, value string) {
	name = "OTEL_EXPORTER_OTLP_TRACES_" + suffix
	if keyword(name) == "" {
		name = "OTEL_EXPORTER_OTLP_" + suffix
	}
	return name, strings.TrimSpace(os.Getenv(name))
}

// receiverOfEnvironment returns nil if no traces are to be sent. An error names the variable.
func receiverOfEnvironment() (*receiver, error) {
	exporters := strings.Split(strings.ReplaceAll(cmp.Or(keyword("OTEL_TRACES_EXPORTER"), "otlp"), " ", ""), ",")
	name, endpoint := setting("ENDPOINT")
	if endpoint == "" || !slices.Contains(exporters, "otlp") || keyword("OTEL_SDK_DISABLED") == "true" {
		return nil, nil
	}
	r := new(receiver)
	switch name, protocol := setting("PROTOCOL"); keyword(name) {
	case "", "http/protobuf", "http/json":
	case "grpc":
		r.grpc = true
	default:
		return nil, fmt.Errorf("%s=%s: want http/protobuf or grpc", name, protocol)
	}
	if r.grpc && !strings.Contains(endpoint, "://") {
		scheme := "https://"
		if name, _ := setting("INSECURE"); keyword(name) == "true" {
			scheme = "http://"
		}
		endpoint = scheme + endpoint
	}
	// The SDK would replace an invalid endpoint by localhost.
	var err error
	r.endpoint, err = url.Parse(endpoint)
	if err != nil || r.endpoint.Host == "" || (r.endpoint.Scheme != "http" && r.endpoint.Scheme != "https") {
		return nil, fmt.Errorf("%s: want a URL such as http://collector:4318", name) // the value can contain a password
	}
	_, timeout := setting("TIMEOUT")
	if ms, err := strconv.ParseUint(timeout, 10, 31); err == nil { // else the SDK reports it
		r.timeout = time.Duration(ms) * time.Millisecond
	}
	return r, nil
}

// exporter returns the SDK's exporter for the protocol. It connects with its first request.
func (r *receiver) exporter(ctx context.Context, retries bool) (sdk.SpanExporter, error) {
	if r.grpc {
		options := []otlptracegrpc.Option{otlptracegrpc.WithEndpointURL(r.endpoint.String())}
		if !retries {
			options = append(options, otlptracegrpc.WithRetry(otlptracegrpc.RetryConfig{}))
		}
		return otlptracegrpc.New(ctx, options...)
	}
	options := []otlptracehttp.Option{otlptracehttp.WithProxy(proxyUnlessRedirected)}
	if !retries {
		options = append(options, otlptracehttp.WithRetry(otlptracehttp.RetryConfig{}))
	}
	return otlptracehttp.New(ctx, options...)
}

// proxyUnlessRedirected refuses redirects, because the headers can contain a key that is not for another host. A client
// of our own could do that too, but the SDK would not give it the certificates.
func proxyUnlessRedirected(r *http.Request) (*url.URL, error) {
	if r.Response != nil {
		return nil, errors.New("it answers " + r.Response.Status)
	}
	return http.ProxyFromEnvironment(r)
}

// failure names the receiver in an error, without the secrets of its URL, and those that its answer repeats.
func (r *receiver) failure(err error) error {
	if request, ok := errors.AsType[*url.Error](err); ok {
		err = request.Err
	}
	return fmt.Errorf("receiver %s://%s: %s", r.endpoint.Scheme, r.endpoint.Host, echo.Without(err.Error(), secrets()...))
}

// secrets returns the credentials of the requests. Each vendor has its own name for the header with the key, so all
// headers of the variable count.
func secrets() (all []string) {
	_, headers := setting("HEADERS")
	for header := range strings.SplitSeq(headers, ",") {
		_, value, _ := strings.Cut(header, "=")
		if plain, err := url.PathUnescape(value); err == nil {
			value = plain
		}
		all = append(all, echo.InHeader(strings.TrimSpace(value))...)
	}
	return all
}

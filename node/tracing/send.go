package tracing

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"time"

	tracev1 "go.opentelemetry.io/proto/otlp/trace/v1"
	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"
	"google.golang.org/grpc/credentials/insecure"
	"google.golang.org/grpc/metadata"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/types/known/emptypb"

	"github.com/sluice-engine/sluice/internal/version"
	"github.com/sluice-engine/sluice/model"
)

// The defaults of OTEL_EXPORTER_OTLP_TIMEOUT. That of a queue is the specified one. A command cannot end before its
// trace is sent, so it waits only as long as a distant receiver needs for a new connection.
const (
	commandTimeout = time.Second
	queueTimeout   = 10 * time.Second
)

// Send sends the trace of an ended job, with one try.
func (c *Config) Send(ctx context.Context, st *model.JobStatus) error {
	trace := c.traceOf(st)
	if trace == nil {
		return nil
	}
	return c.send(ctx, trace, commandTimeout)
}

// send opens a connection for one request, because jobs end seldom.
func (c *Config) send(ctx context.Context, trace *tracev1.TracesData, defaultTimeout time.Duration) error {
	timeout := cmp.Or(c.timeout, defaultTimeout)
	ctx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	send := c.post
	if c.grpc {
		send = c.call
	}
	err := send(ctx, trace)
	if err == nil {
		return nil
	}
	if errors.Is(ctx.Err(), context.DeadlineExceeded) {
		err = fmt.Errorf("it has not answered within %v (OTEL_EXPORTER_OTLP_TIMEOUT)", timeout)
	}
	at := url.URL{Scheme: c.endpoint.Scheme, Host: c.endpoint.Host, Path: c.endpoint.Path} // without secrets
	return fmt.Errorf("receiver %s: %w", &at, err)
}

func userAgent() string { return "sluice/" + version.Version }

func (c *Config) post(ctx context.Context, trace *tracev1.TracesData) error {
	body, err := proto.Marshal(trace)
	if err != nil {
		return err
	}
	req, err := http.NewRequestWithContext(ctx, http.MethodPost, c.endpoint.String(), bytes.NewReader(body))
	if err != nil {
		return err
	}
	req.Header.Set("User-Agent", userAgent())
	for key, value := range c.headers {
		req.Header.Set(key, value)
	}
	req.Header.Set("Content-Type", "application/x-protobuf")
	client := http.Client{
		Transport: &http.Transport{Proxy: http.ProxyFromEnvironment, TLSClientConfig: c.tls, DisableKeepAlives: true},
		// The headers can contain a key, which is not for another host.
		CheckRedirect: func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse },
	}
	resp, err := client.Do(req)
	if of := new(url.Error); errors.As(err, &of) {
		return of.Err // without the URL
	} else if err != nil {
		return err
	}
	if resp.StatusCode/100 != 2 {
		err = httpRefusal(resp)
	}
	return errors.Join(err, resp.Body.Close())
}

// exportMethod is the RPC of OTLP for traces.
const exportMethod = "/opentelemetry.proto.collector.trace.v1.TraceService/Export"

func (c *Config) call(ctx context.Context, trace *tracev1.TracesData) error {
	security := insecure.NewCredentials()
	port := ":80"
	if c.endpoint.Scheme == "https" {
		security, port = credentials.NewTLS(c.tls), ":443"
	}
	if c.endpoint.Port() != "" {
		port = ""
	}
	conn, err := grpc.NewClient("passthrough:///"+c.endpoint.Host+port, grpc.WithTransportCredentials(security),
		grpc.WithUserAgent(userAgent()))
	if err != nil {
		return err
	}
	err = conn.Invoke(metadata.NewOutgoingContext(ctx, metadata.New(c.headers)), exportMethod, trace, &emptypb.Empty{})
	if err != nil {
		err = grpcRefusal(err)
	}
	return errors.Join(err, conn.Close())
}

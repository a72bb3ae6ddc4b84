package transport

import (
	"context"

	"google.golang.org/grpc"
	"google.golang.org/grpc/status"

	"github.com/sluice-engine/sluice/internal/redact/echo"
)

// withoutToken returns the error of a call without the token. A proxy that refuses a call can repeat it.
func (t tokenCredentials) withoutToken(err error) error {
	st, ok := status.FromError(err)
	if err == nil || !ok || len(st.Details()) > 0 { // only our own servers add details
		return err
	}
	if text := echo.Without(st.Message(), t.tokens.First()); text != st.Message() {
		return status.Error(st.Code(), text)
	}
	return err
}

func (t tokenCredentials) unary(ctx context.Context, method string, request, reply any, conn *grpc.ClientConn,
	invoke grpc.UnaryInvoker, options ...grpc.CallOption) error {
	return t.withoutToken(invoke(ctx, method, request, reply, conn, options...))
}

func (t tokenCredentials) stream(ctx context.Context, desc *grpc.StreamDesc, conn *grpc.ClientConn, method string,
	open grpc.Streamer, options ...grpc.CallOption) (grpc.ClientStream, error) {
	s, err := open(ctx, desc, conn, method, options...)
	if err != nil {
		return nil, t.withoutToken(err)
	}
	return streamWithoutToken{s, t}, nil
}

// streamWithoutToken overrides only RecvMsg, which is where gRPC reports the server's status.
type streamWithoutToken struct {
	grpc.ClientStream
	credentials tokenCredentials
}

func (s streamWithoutToken) RecvMsg(m any) error {
	return s.credentials.withoutToken(s.ClientStream.RecvMsg(m))
}

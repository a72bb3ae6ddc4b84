package transport

import (
	"fmt"
	"net"
	"strings"
	"sync"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"

	"github.com/sluice-engine/sluice/model"
)

func TestTheRefusalOfAProxyDoesNotRepeatTheToken(t *testing.T) {
	proxy := grpc.NewServer(grpc.UnknownServiceHandler(func(_ any, s grpc.ServerStream) error {
		sent := metadata.ValueFromIncomingContext(s.Context(), authHeader)
		return status.Errorf(codes.PermissionDenied, "no entry for %s", sent)
	}))
	lis, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	var serving sync.WaitGroup
	serving.Go(func() { _ = proxy.Serve(lis) })
	defer serving.Wait()
	defer proxy.Stop()
	tokens, err := tokensOfVariable(strings.Repeat("a1", 16))
	if err != nil {
		t.Fatal(err)
	}
	conn, err := Dial(lis.Addr().String(), DialOptions{Tokens: tokens})
	if err != nil {
		t.Fatal(err)
	}
	defer conn.Close()
	client := NewJobsClient(conn)
	_, ofCall := client.Executors(t.Context())
	ofStream := client.Logs(t.Context(), "j", false, func([]model.LogLine) error { return nil })
	for _, err := range []error{ofCall, ofStream} {
		if !strings.Contains(fmt.Sprint(err), "no entry for [Bearer REDACTED]") {
			t.Errorf("got %v, want the refusal without the token", err)
		}
	}
}

package transport

import (
	"bytes"
	"context"
	"errors"
	"log/slog"
	"maps"
	"slices"
	"strings"
	"testing"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/proto/certs"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// methodsOf returns the names of all RPCs of a server.
func methodsOf(s *grpc.Server) (methods []string) {
	for name, info := range s.GetServiceInfo() {
		for _, m := range info.Methods {
			methods = append(methods, "/"+name+"/"+m.Name)
		}
	}
	slices.Sort(methods)
	return methods
}

func TestEveryRPCHasARole(t *testing.T) {
	s := grpc.NewServer()
	registerEverything(s)
	methods := methodsOf(s)
	for _, m := range methods {
		if routes[m] == Anyone {
			t.Errorf("%s has no role: add it to the table routes", m)
		}
	}
	for route := range maps.Keys(routes) {
		if rpc := strings.HasPrefix(route, "/") && route != "/"; rpc && !slices.Contains(methods, route) {
			t.Errorf("%s is in the table and does not exist", route)
		}
	}
}

// Every RPC answers callers with its role or a greater one, and no others: by token, by certificate, and by both.
func TestRoles(t *testing.T) {
	const suffix = "-token-0123456789"
	var lines []string
	for _, r := range roleNames[1:] {
		lines = append(lines, r+suffix+" "+r+" the-"+r)
	}
	tokens, err := clusterTokens.parse([]byte(strings.Join(lines, "\n")), "test")
	if err != nil {
		t.Fatal(err)
	}
	all := fixedTokens(tokens)
	ours := newAuthority(t)
	server := ours.open("coordinator")
	quiet := slog.New(slog.DiscardHandler)
	certificate := map[Role]*certs.Store{
		Read: ours.open("read"), Submit: ours.open("submit"), Administer: ours.open("administer"),
		Member: ours.open("executor"),
	}
	var methods []string
	register := func(s *grpc.Server) {
		registerEverything(s)
		methods = methodsOf(s)
	}
	byToken := serve(t, ServerOptions{Tokens: all, Log: quiet}, register)
	byCertificate := serve(t, ServerOptions{TLS: server, Log: quiet}, register)
	byBoth := serve(t, ServerOptions{Tokens: all, TLS: server, Log: quiet}, register)
	for role := Read; role <= Member; role++ {
		token := NewTokens(role.String() + suffix)
		for _, c := range []struct {
			name, addr string
			o          DialOptions
			role       Role
		}{
			{"a token", byToken, DialOptions{Tokens: token}, role},
			{"a certificate", byCertificate, DialOptions{TLS: certificate[role]}, role},
			{"a token without a certificate", byBoth, DialOptions{Tokens: token, TLS: ours.open("")}, min(role, Administer)},
			{"a token and a member's certificate", byBoth, DialOptions{Tokens: token, TLS: certificate[Member]}, role},
			{"a certificate and a member's token", byBoth, DialOptions{Tokens: NewTokens("member" + suffix),
				TLS: certificate[role]}, role},
		} {
			conn := dial(t, c.addr, c.o)
			for _, m := range methods {
				permitted := c.role >= routes[m]
				if permitted && strings.HasSuffix(m, "Health/Watch") {
					continue // never ends by itself
				}
				if got := status.Code(callAny(t.Context(), conn, m)) != codes.PermissionDenied; got != permitted {
					t.Errorf("%s of the role %s, %s: permitted: %v", c.name, role, m, got)
				}
			}
		}
	}
}

// Without --allow, a server starts work only for the cluster's own token, also if a member forwards the call.
func TestOnlyMembersSubmitUnconfinedJobs(t *testing.T) {
	const user, boss = "alice-0123456789", "carol-0123456789"
	lines, err := clusterTokens.parse([]byte(testToken+"\n"+user+" submit alice\n"+boss+" administer carol"), "test")
	if err != nil {
		t.Fatal(err)
	}
	tokens, ours := fixedTokens(lines), newAuthority(t)
	start := func(tokens *Tokens, tls *certs.Store) string {
		return serve(t, ServerOptions{Tokens: tokens, TLS: tls, Unconfined: true, Log: slog.New(slog.DiscardHandler)},
			registerEverything)
	}
	byToken, byCertificate := start(tokens, nil), start(nil, ours.open("coordinator"))
	byBoth := start(tokens, ours.open("coordinator"))
	for name, c := range map[string]struct {
		addr, token string
		tls         *certs.Store
		forwards    *Caller
		refused     bool
	}{
		"own token":                           {addr: byToken, token: testToken},
		"submit":                              {addr: byToken, token: user, refused: true},
		"administer":                          {addr: byToken, token: boss, refused: true},
		"own token without a certificate":     {addr: byBoth, token: testToken, tls: ours.open("")},
		"own token, a user's certificate":     {addr: byBoth, token: testToken, tls: ours.open("submit")},
		"a user's token, own certificate":     {addr: byBoth, token: user, tls: ours.open("executor"), refused: true},
		"only a member's certificate":         {addr: byCertificate, tls: ours.open("executor")},
		"only an administrator's certificate": {addr: byCertificate, tls: ours.open("administer"), refused: true},
		"insecure, without tokens":            {addr: start(nil, nil)},
		"forwarded for the own token":         {addr: byToken, token: testToken, forwards: &Caller{Role: Administer}},
		"forwarded for a guest": {addr: byToken, token: testToken, forwards: &Caller{Role: Submit, Guest: true},
			refused: true},
		"a guest claims to forward": {addr: byToken, token: user, forwards: &Caller{Role: Member}, refused: true},
	} {
		ctx := t.Context()
		if c.forwards != nil {
			ctx = Forward(context.WithValue(ctx, callerKey{}, *c.forwards))
		}
		conn := dial(t, c.addr, DialOptions{Tokens: NewTokens(c.token), TLS: c.tls})
		for method, startsWork := range map[string]bool{"SubmitExact": true, "Cancel": false, "List": false} {
			st := status.Convert(callAny(ctx, conn, "/sluice.jobs.v1.JobService/"+method))
			refused := st.Code() == codes.PermissionDenied
			if refused != (c.refused && startsWork) || (refused && !strings.Contains(st.Message(), "--allow DIR")) {
				t.Errorf("%s, %s: %v", name, method, st)
			}
		}
	}
}

// A refusal names the role, the file to change, and in the log the user.
func TestRefusedRoles(t *testing.T) {
	tokens, err := clusterTokens.parse([]byte(testToken+"\nalice-0123456789 read alice"), "test")
	if err != nil {
		t.Fatal(err)
	}
	var logged bytes.Buffer
	ours := newAuthority(t)
	addr := serve(t, ServerOptions{Tokens: fixedTokens(tokens), TLS: ours.open("coordinator"),
		Log: slog.New(slog.NewTextHandler(&logged, nil))}, registerEverything)
	for _, c := range []struct {
		token, role, want string
	}{
		{"alice-0123456789", "",
			"Submit requires the role submit, and the token has the role read: give another --token-file"},
		{testToken, "read", "and the certificate has the role read: give another --tls-cert"},
	} {
		conn := dial(t, addr, DialOptions{Tokens: NewTokens(c.token), TLS: ours.open(c.role)})
		_, err := NewJobsClient(conn).Submit(t.Context(), model.JobSpec{}, "")
		if !errors.Is(err, ErrDenied) || !strings.Contains(err.Error(), c.want) {
			t.Errorf("want %q, got %v", c.want, err)
		}
	}
	if got := logged.String(); !strings.Contains(got, "user=alice") || !strings.Contains(got, "user=read.sluice") {
		t.Errorf("logged %s", got)
	}
}

func TestTokensWithRoles(t *testing.T) {
	for text, want := range map[string]string{
		testToken + " read":                                        "line 1: want TOKEN, or TOKEN ROLE NAME",
		"\n" + testToken + " reed bob":                             `line 2: the role "reed" does not exist: want read, submit, administer`,
		testToken + " read bob\n" + testToken + " submit bob":      "line 2: another line has this token",
		testToken + " read " + strings.Repeat("b", maxNameBytes+1): "the name has 65 bytes",
		"short read bob":                                           "line 1: the token has 5 characters",
	} {
		if _, err := clusterTokens.parse([]byte(text), "F"); err == nil || !strings.HasPrefix(err.Error(), "F, ") ||
			!strings.Contains(err.Error(), want) || strings.Contains(err.Error(), testToken) {
			t.Errorf("%q: got %v, want an error with the file and %q, without the token", text, err, want)
		}
	}
	if _, err := gossipKeys.parse([]byte(testToken+" read bob"), "F"); err == nil {
		t.Error("a key for gossip has a role")
	}
	all, err := clusterTokens.parse([]byte("reader-0123456789 read bob\n"+testToken+"\nnode-token-0123456789 member node"),
		"F")
	if err != nil {
		t.Fatal(err)
	}
	tokens := fixedTokens(all)
	if got := tokens.Members(); tokens.First() != testToken ||
		!slices.Equal(got, []string{testToken, "node-token-0123456789"}) ||
		tokens.CheckMember() != nil {
		t.Errorf("sends %q, members %q", tokens.First(), got)
	}
	if err := fixedTokens(all[:1]).CheckMember(); err == nil ||
		!strings.Contains(err.Error(), "no token has the role member") {
		t.Errorf("only clients: %v", err)
	}
}

// The gossip of a cluster does not depend on the tokens of clients, and is protected if other machines reach it.
func TestGossipBeyondLoopback(t *testing.T) {
	tls := newAuthority(t).open("executor")
	if err := checkListen("0.0.0.0:1", Protection{TLS: tls}); err == nil ||
		!strings.Contains(err.Error(), "--gossip-key-file") {
		t.Errorf("gossip without a key: %v", err)
	}
	file := writeToken(t, t.TempDir()+"/key", testToken, 0o600)
	keys, err := LoadGossipKeys(vfs.OS, file, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	if err := checkListen("0.0.0.0:1", Protection{TLS: tls, GossipKeys: keys}); err != nil {
		t.Error(err)
	}
}

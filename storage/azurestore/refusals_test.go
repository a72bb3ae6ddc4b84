package azurestore

import (
	"context"
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
)

func TestTheExplanationOfAnErrorIsShown(t *testing.T) {
	mac := strings.Repeat("A", 43) + "="
	for body, want := range map[string]string{
		"<Message>The value is wrong.\nRequestId:1\nTime:2</Message><HeaderName>x-ms-version</HeaderName>" +
			"<HeaderValue>2021-12-02</HeaderValue>": "Code: The value is wrong. (x-ms-version: 2021-12-02)",
		"<Message>Failed.</Message><AuthenticationErrorDetail>The signature '" + mac + "' differs. Server used " +
			"following string to sign: 'GET'</AuthenticationErrorDetail>": "Code: Failed. The signature differs",
		"<Message>Wrong.</Message><QueryParameterName>sig</QueryParameterName><QueryParameterValue>" + secret +
			"</QueryParameterValue>": "Code: Wrong. (sig)",
	} {
		serve(t, func(w http.ResponseWriter, _ *http.Request) {
			refuse(w, http.StatusBadRequest, "Code")
			_, _ = fmt.Fprint(w, "\ufeff<?xml version=\"1.0\" encoding=\"utf-8\"?><Error>"+body+"</Error>")
		})
		if _, _, err := open(t).Get(t.Context(), "a"); !strings.HasSuffix(fmt.Sprint(err), want) {
			t.Errorf("got %v, want %q at its end", err, want)
		}
	}
}

func TestAPublicContainerNeedsNoCredentials(t *testing.T) {
	var f fake
	f.Put("public", []byte("rows"))
	handler := http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.Header.Get("Authorization") != "" || strings.HasSuffix(r.URL.Path, "/private") {
			refuse(w, http.StatusNotFound, "ResourceNotFound")
			return
		}
		f.ServeHTTP(w, r)
	})
	for _, server := range []*httptest.Server{httptest.NewServer(handler), httptest.NewTLSServer(handler)} {
		t.Cleanup(server.Close)
		protocol, host, _ := strings.Cut(server.URL, "://")
		// The key belongs to another account.
		setEnv(t, map[string]string{"_ACCOUNT": "account", "_DOMAIN": host, "_PROTOCOL": protocol,
			"_ACCOUNT_NAME": "other", "_ACCOUNT_KEY": key})
		t.Setenv("AZURE_TOKEN_CREDENTIALS", "EnvironmentCredential") // the only source, which reads variables
		t.Setenv("AZURE_AUTHORITY_HOST", "https://"+host)
		t.Setenv("AZURE_POD_IDENTITY_AUTHORITY_HOST", server.URL)
		store, err := Open("lake", 1, nil)
		if err != nil {
			t.Fatal(err)
		}
		store.client.Transport = server.Client().Transport
		b := bucket(t, store)
		if got, _, err := b.Get(t.Context(), "public"); err != nil || string(got) != "rows" {
			t.Errorf("%s: got %q, %v; want the blob", protocol, got, err)
		}
		if _, _, err := b.Get(t.Context(), "missing"); !storage.IsKind(err, storage.NotFound) {
			t.Errorf("%s: got %v, want no such blob", protocol, err)
		}
		_, _, err = b.Get(t.Context(), "private")
		if !storage.IsKind(err, storage.Denied) || !strings.Contains(err.Error(), "no Azure credentials") {
			t.Errorf("%s: got %v, want a refusal that names the missing credentials", protocol, err)
		}
	}
}

func TestARequestWithAnExpiredTokenIsRepeated(t *testing.T) {
	var f fake
	f.Put("a", []byte("rows"))
	var expired atomic.Bool
	serve(t, func(w http.ResponseWriter, r *http.Request) {
		switch {
		case r.URL.Query().Get("sig") != "new":
			refuse(w, http.StatusForbidden, "AuthenticationFailed")
		case expired.Swap(false):
			refuse(w, http.StatusUnauthorized, "InvalidAuthenticationInfo")
		default:
			f.ServeHTTP(w, r)
		}
	})
	token := "sig=old"
	store, err := Open("lake", 1, &grant.Grant{
		Keys:    func(context.Context) (grant.Keys, error) { return grant.Keys{Token: token}, nil },
		Refused: func(string) { token = "sig=new" },
	})
	if err != nil {
		t.Fatal(err)
	}
	b := bucket(t, store)
	for _, status := range []int{http.StatusForbidden, http.StatusUnauthorized} {
		expired.Store(status == http.StatusUnauthorized)
		if got, _, err := b.Get(t.Context(), "a"); err != nil || string(got) != "rows" {
			t.Errorf("after %d: got %q, %v; want the blob", status, got, err)
		}
	}
}

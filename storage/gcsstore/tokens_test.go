package gcsstore

import (
	"context"
	"errors"
	"fmt"
	"io"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"golang.org/x/oauth2/google"

	"github.com/sluice-engine/sluice/storage"
)

func TestASingle401IsRepeatedWithANewToken(t *testing.T) {
	var tokens, valid, requests atomic.Int64
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		if r.URL.Path == "/token" {
			_, _ = fmt.Fprintf(w, `{"access_token":"t%d","token_type":"Bearer","expires_in":3600}`, tokens.Add(1))
			return
		}
		requests.Add(1)
		body, _ := io.ReadAll(r.Body)
		if r.Header.Get("Authorization") != fmt.Sprint("Bearer t", valid.Load()) || !strings.Contains(string(body), "rows") {
			if valid.Load() == 3 { // as the XML API can answer
				http.Error(w, "<Error><Code>ExpiredToken</Code></Error>", http.StatusBadRequest)
				return
			}
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = fmt.Fprint(w, `{"name":"a","size":"4","generation":"1"}`)
	})
	t.Setenv(emulatorEnv, "")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS",
		writeFile(t, map[string]any{"type": "authorized_user", "refresh_token": "r", "token_uri": url + "/token"}))
	store, b := open(t)
	store.endpoint = func() string { return url }
	for _, token := range []int64{2, 3, 0} {
		valid.Store(token)
		_, err := b.PutAbsent(t.Context(), fmt.Sprint(token), []byte("rows"), nil)
		if n := requests.Swap(0); n != 2 || (err != nil) != (token == 0) {
			t.Errorf("only the token %d is valid: got %v after %d requests, want 2", token, err, n)
		}
	}
}

func TestAPublicBucketNeedsNoCredentials(t *testing.T) {
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Query().Get("prefix") != "public/" || r.Header.Get("Authorization") != "" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = fmt.Fprint(w, "{}")
	})
	t.Setenv(emulatorEnv, "")
	// The library reports this only after it has asked the address of Google's metadata server.
	store, err := openWith("lake", 1, func(context.Context, ...string) (*google.Credentials, error) {
		return nil, errors.New("google: could not find default credentials. See the manual")
	})
	if err != nil {
		t.Fatal(err)
	}
	defer store.Close()
	store.endpoint = func() string { return url }
	if _, err := store.List(t.Context(), storage.ListRequest{Prefix: "public/"}); err != nil {
		t.Errorf("got %v, want the listing", err)
	}
	_, err = store.List(t.Context(), storage.ListRequest{Prefix: "private/"})
	if !storage.IsKind(err, storage.Denied) || !strings.Contains(err.Error(), noCredentials) {
		t.Errorf("got %v, want a refusal that names the missing credentials", err)
	}
}

func TestAValidTokenOutlastsAFailedRenewal(t *testing.T) {
	var renewals atomic.Int64
	url := serve(t, func(w http.ResponseWriter, r *http.Request) {
		w.Header().Set("Content-Type", "application/json")
		switch {
		case r.URL.Path != "/token" && r.Header.Get("Authorization") == "Bearer first":
			_, _ = fmt.Fprint(w, "{}")
		case r.URL.Path == "/token" && renewals.Add(1) == 1: // the library renews a token in its last ten seconds
			_, _ = fmt.Fprint(w, `{"access_token":"first","token_type":"Bearer","expires_in":10}`)
		default:
			w.WriteHeader(http.StatusBadRequest)
		}
	})
	t.Setenv(emulatorEnv, "")
	t.Setenv("GOOGLE_APPLICATION_CREDENTIALS",
		writeFile(t, map[string]any{"type": "authorized_user", "refresh_token": "r", "token_uri": url + "/token"}))
	store, _ := open(t)
	store.endpoint = func() string { return url }
	for range 2 {
		if _, err := store.List(t.Context(), storage.ListRequest{}); err != nil {
			t.Fatal(err)
		}
	}
	if renewals.Load() < 2 {
		t.Error("the token was not renewed")
	}
}

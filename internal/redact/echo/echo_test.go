package echo

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"
)

func TestWithout(t *testing.T) {
	const token = "FwoGZXIvYXdzEBYaDH/kQ3+vR8nT2mW5xZ7bC9dF1g=="
	for _, c := range [][2]string{
		{"bad " + token + ".", "bad REDACTED."},
		{url.QueryEscape(token), "REDACTED"},
		{strings.ReplaceAll(token, "/", `\/`), "REDACTED"},
		{strings.ReplaceAll(token, "=", "&#61;"), "REDACTED/kQ3+REDACTED&#61;&#61;"},
		{`"pa\"ss" pa&#34;ss`, `"REDACTED" REDACTED`},
		{"too short: abc", "too short: abc"},
	} {
		if got := Without(c[0], token, `pa"ss`, "abc", ""); got != c[1] {
			t.Errorf("%s: got %s, want %s", c[0], got, c[1])
		}
	}
}

func TestOnlyARefusalLosesTheCredentialsOfItsRequest(t *testing.T) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		form, _ := io.ReadAll(r.Body)
		_, password, _ := r.BasicAuth()
		if r.URL.Path == "/refused" {
			w.WriteHeader(http.StatusUnauthorized)
		}
		_, _ = fmt.Fprintln(w, r.Header, r.URL, string(form), password)
	}))
	defer server.Close()
	client := &http.Client{Transport: Transport{&http.Transport{}}}
	defer client.CloseIdleConnections()
	for path, want := range map[string]int{"/refused": 0, "/data": 5} {
		r, _ := http.NewRequestWithContext(t.Context(), http.MethodPost, server.URL+path+"?sig=hidden-1&prefix=shown-123",
			strings.NewReader("client_id=shown-456&client_secret=hidden-2"))
		r.SetBasicAuth("ann", "hidden-3")
		r.Header.Set("Content-Type", "application/x-www-form-urlencoded")
		r.Header.Set("X-Amz-Security-Token", "hidden-4")
		r.Header.Set("Original-Authorization", "AWS4-HMAC-SHA256 Credential=shown-789, Signature=hidden-5")
		answer, err := client.Do(r)
		if err != nil {
			t.Fatal(err)
		}
		body, err := io.ReadAll(answer.Body)
		_ = answer.Body.Close()
		if text := string(body); err != nil || strings.Count(text, "hidden") != want || strings.Count(text, "shown") != 3 {
			t.Errorf("%s: %s, %v; want %d secrets, and all else", path, text, err, want)
		}
	}
}

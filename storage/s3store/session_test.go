package s3store

import (
	"context"
	"errors"
	"fmt"
	"net/http"
	"os"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"github.com/aws/aws-sdk-go-v2/aws"

	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/grant"
)

func TestASessionIsRenewedBeforeItEnds(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		start, loads := time.Now(), 0
		s := &session{load: func(context.Context) (aws.Credentials, error) {
			loads++
			if loads == 2 {
				return aws.Credentials{}, errors.New("an outage")
			}
			return aws.Credentials{AccessKeyID: "a", SecretAccessKey: "b", CanExpire: true,
				Expires: time.Now().Add(time.Hour)}, nil
		}}
		for time.Since(start) < 2*time.Hour {
			if keys, err := s.Retrieve(t.Context()); err != nil || time.Until(keys.Expires) < 4*time.Minute {
				t.Fatalf("after %v: got %v, and keys for %v", time.Since(start), err, time.Until(keys.Expires))
			}
			<-time.After(5 * time.Second)
		}
		synctest.Wait()
		if loads != 4 {
			t.Errorf("the keys were loaded %d times, want 4", loads)
		}
	})
}

func TestARequestIsRepeatedWithTheNextSession(t *testing.T) {
	for code, status := range map[string]int{"ExpiredToken": 400, "InvalidAccessKeyId": 403} {
		var valid, handed atomic.Int64
		withoutKeys(t, func(w http.ResponseWriter, r *http.Request) {
			w.Header().Set("ETag", `"1"`)
			if r.Header.Get("X-Amz-Security-Token") != fmt.Sprint(valid.Load()) {
				w.WriteHeader(status)
				_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code></Error>", code)
			}
		})
		file := t.TempDir() + "/credentials"
		t.Setenv("AWS_SHARED_CREDENTIALS_FILE", file)
		login := func() {
			const text = "[default]\naws_access_key_id=a\naws_secret_access_key=b\naws_session_token=%d\n"
			if err := os.WriteFile(file, fmt.Appendf(nil, text, valid.Add(1)), 0o600); err != nil {
				t.Fatal(err)
			}
		}
		ofCatalog := Options{
			Keys: func(context.Context) (grant.Keys, error) {
				return grant.Keys{ID: "a", Secret: "b", Token: fmt.Sprint(handed.Load())}, nil
			},
			Refused: func(string) { handed.Store(valid.Load()) },
		}
		for _, opt := range []Options{ofCatalog, {}} {
			login()
			_, b := openLake(t, opt)
			login()
			_, errHead := b.Stat(t.Context(), "a")
			login()
			_, _, errGet := b.Get(t.Context(), "a")
			login()
			_, errPut := b.PutAbsent(t.Context(), "b", []byte("rows"), nil)
			if err := errors.Join(errHead, errGet, errPut); err != nil {
				t.Error(err)
			}
		}
		_, b := openLake(t, Options{})
		valid.Store(-1)
		_, _, err := b.Get(t.Context(), "a")
		if !storage.IsKind(err, storage.Denied) || !strings.Contains(err.Error(), "tried 2 times") {
			t.Errorf("without a new session: got %v, want a refusal after two tries", err)
		}
	}
}

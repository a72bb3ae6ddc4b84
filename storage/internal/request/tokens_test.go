package request

import (
	"context"
	"errors"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"github.com/sluice-engine/sluice/storage"
)

func slow(ctx context.Context) error {
	select {
	case <-ctx.Done():
		return ctx.Err()
	case <-time.After(time.Minute):
		return nil
	}
}

func unavailable(context.Context) error {
	return &storage.Error{Kind: storage.Unavailable, Err: errors.New("the source is down")}
}

func TestOnlyTheFirstTokenHasALimit(t *testing.T) {
	for want, source := range map[string]func(context.Context) error{"within": slow, "is down": unavailable} {
		synctest.Test(t, func(t *testing.T) {
			var tokens Tokens
			began := time.Now()
			for range 3 { // the requests of one job
				err := tokens.Get(t.Context(), "log in", source)
				if !storage.IsKind(err, storage.Denied) || !strings.Contains(err.Error(), want) {
					t.Errorf("got %v, want a denial with %q", err, want)
				}
			}
			if took := time.Since(began); took >= CredentialTime {
				t.Errorf("the denials took %v, want less than %v", took, CredentialTime)
			}
			<-time.After(time.Minute)
			for _, get := range []func(context.Context) error{context.Context.Err, slow} {
				if err := tokens.Get(t.Context(), "log in", get); err != nil {
					t.Errorf("a later job got %v, want a token", err)
				}
			}
		})
	}
}

func TestTemporaryFailuresAreRepeated(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		var tokens Tokens
		ready := time.Now().Add(5 * time.Second)
		err := tokens.Get(t.Context(), "log in", func(ctx context.Context) error {
			if time.Now().Before(ready) {
				return unavailable(ctx)
			}
			return nil
		})
		if err != nil {
			t.Errorf("got %v, want the token of a source that starts late", err)
		}
	})
}

package gcsstore

import (
	"fmt"
	"net/http"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/storage"
)

func TestAListingShowsHolds(t *testing.T) {
	for field, want := range map[string]storage.Hold{
		`"temporaryHold":true`:                                   storage.OnHold,
		`"eventBasedHold":true`:                                  storage.OnHold,
		`"eventBasedHold":false`:                                 0,
		`"retentionExpirationTime":"2200-01-01T00:00:00Z"`:       storage.Retention,
		`"retentionExpirationTime":"2000-01-01T00:00:00Z"`:       0,
		`"retention":{"retainUntilTime":"2200-01-01T00:00:00Z"}`: storage.Retention,
	} {
		serve(t, func(w http.ResponseWriter, r *http.Request) {
			if name := strings.Split(field, `"`)[1]; !strings.Contains(r.URL.Query().Get("fields"), name) {
				t.Errorf("the listing does not request %s", name)
			}
			_, _ = fmt.Fprintf(w, `{"items":[{"name":"a","size":"1","generation":"1",%s}]}`, field)
		})
		_, b := open(t)
		if got, err := b.List(t.Context(), ""); err != nil || len(got) != 1 || got[0].Hold != want {
			t.Errorf("%s: %v, %v; want an object that %s", field, got, err, want)
		}
	}
}

func TestAHoldKeepsNoOtherObject(t *testing.T) {
	var deleted atomic.Int64
	serve(t, func(w http.ResponseWriter, r *http.Request) {
		if !strings.HasSuffix(r.URL.Path, "/held") {
			deleted.Add(1)
			return
		}
		w.WriteHeader(http.StatusForbidden)
		_, _ = fmt.Fprint(w, `{"error":{"message":"Object 'held' is under active Temporary hold"}}`)
	})
	keys := []string{"held"}
	for i := range 100 {
		keys = append(keys, fmt.Sprint(i))
	}
	_, b := open(t)
	err := b.DeleteAll(t.Context(), keys)
	if !storage.IsKind(err, storage.Denied) || strings.Contains(err.Error(), "role") || deleted.Load() != 100 {
		t.Errorf("%d objects are deleted, and the error is %v; want 100, and a refusal without roles", deleted.Load(), err)
	}
}

package stores

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/storage"
)

func TestTheFilesOfABusyServerShareOneLimit(t *testing.T) {
	var requests atomic.Int64
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if requests.Add(1)%4 != 0 {
			w.WriteHeader(http.StatusTooManyRequests)
			return
		}
		http.ServeContent(w, r, "", time.Unix(1, 0), strings.NewReader("rows"))
	}))
	defer server.Close()
	config := storage.Default()
	config.FirstPause, config.MaxPause = time.Millisecond, time.Millisecond
	set := New(Options{Config: config})
	defer set.Close()
	var readers sync.WaitGroup
	for i := range 50 {
		readers.Go(func() {
			u, _ := storage.FromPath(weburl.Name(fmt.Sprintf("%s/%d/a.csv?sig=1", server.URL, i)))
			b, err := set.Bucket(t.Context(), u)
			if err == nil {
				_, _, err = b.Get(t.Context(), u.Key)
			}
			if err != nil {
				t.Error(err)
			}
		})
	}
	readers.Wait()
	limits := map[string]bool{}
	for _, e := range set.opened() {
		limits[fmt.Sprint(e.bucket.Limits())] = true
	}
	if len(limits) != 1 {
		t.Errorf("got the limits %v, want one", limits)
	}
}

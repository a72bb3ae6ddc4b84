package iceberg

import (
	"net/http"
	"sync/atomic"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
)

func TestThe404OfAProxyDecidesNoCommit(t *testing.T) {
	for name, lands := range map[string]bool{"after the commit": true, "before the commit": false} {
		t.Run(name, func(t *testing.T) {
			w := newWorld(t)
			w.other.Append(rows(0, 3, "a"))
			c := w.writing(table.Append)
			var missed atomic.Int64 // the first commit, and the two requests after it
			w.catalog.SetRelay(func(r *http.Request, execute execute) answer {
				n := missed.Load()
				if n == 3 || (n == 0 && !icebergtest.IsCommit(r)) {
					return execute()
				}
				if missed.Add(1) == 1 && lands {
					execute()
				}
				return answer{Status: http.StatusNotFound, Body: map[string]any{"message": "no Route matched"}}
			})
			w.mustCommit(c)
			w.equal("answers of the proxy", missed.Load(), 3)
			w.has(2, 0)
			w.other.CheckFiles()
		})
	}
}

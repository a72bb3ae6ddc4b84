package azurestore

import (
	"fmt"
	"net/http"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/storage"
)

func TestAListingShowsHoldsAndLeases(t *testing.T) {
	const until = "<ImmutabilityPolicyUntilDate>%s 00:00:00 GMT</ImmutabilityPolicyUntilDate>"
	for properties, want := range map[string]storage.Hold{
		"<LeaseStatus>locked</LeaseStatus><LeaseState>leased</LeaseState>":    storage.Leased,
		"<LeaseStatus>unlocked</LeaseStatus><LeaseState>expired</LeaseState>": 0,
		"<LegalHold>true</LegalHold>":                                         storage.OnHold,
		fmt.Sprintf(until, "Wed, 01 Jan 2200"):                                storage.Retention,
		fmt.Sprintf(until, "Sat, 01 Jan 2000"):                                0,
	} {
		for _, knowsHolds := range []bool{true, false} {
			serve(t, func(w http.ResponseWriter, r *http.Request) {
				asked := strings.Contains(r.URL.Query().Get("include"), "legalhold")
				if asked != knowsHolds {
					refuse(w, http.StatusBadRequest, "InvalidQueryParameterValue")
					return
				}
				_, _ = fmt.Fprintf(w, "<EnumerationResults><Blobs><Blob><Name>a</Name><Properties><Etag>0x1</Etag>"+
					"<Last-Modified>Sat, 01 Jan 2000 00:00:00 GMT</Last-Modified><Content-Length>1</Content-Length>"+
					"%s</Properties></Blob></Blobs></EnumerationResults>", properties)
			})
			if got, err := open(t).List(t.Context(), ""); err != nil || len(got) != 1 || got[0].Hold != want {
				t.Errorf("%s: %v, %v; want a blob that %s", properties, got, err, want)
			}
		}
	}
}

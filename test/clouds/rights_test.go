package clouds

import (
	"fmt"
	"net/http"
	"strings"

	"github.com/sluice-engine/sluice/storage"
)

// tableDir is the folder of a table in its bucket.
const tableDir = "db.mart/"

// rights are the requests that the credentials of a table permit. All of them end at its folder.
type rights struct {
	name string
	// list is the status of a listing, if it is refused.
	list int
	// noDelete refuses deletes. noUploads refuses to abort and to list multipart uploads.
	noDelete, noUploads bool
}

var (
	folderRights   = rights{name: "Folder"}
	polarisRights  = rights{name: "Polaris", noUploads: true}
	s3TablesRights = rights{name: "S3Tables", list: http.StatusMethodNotAllowed}
	getAndPut      = rights{name: "GetAndPut", list: http.StatusForbidden, noDelete: true, noUploads: true}
)

// cleans reports whether gc can remove the files of a dead job.
func (g rights) cleans() bool { return g.list == 0 && !g.noDelete }

// refusal returns the status with which the store refuses a request, or 0.
func (g rights) refusal(l *lake, r *http.Request) int {
	q := r.URL.Query()
	isRead := !changes(r)
	listsUploads := isRead && (q.Has("uploads") || q.Has("uploadId"))
	lists := isRead && (q.Has("prefix") || q.Has("list-type"))
	deletesMany := q.Has("delete")
	inFolder := strings.Contains(r.URL.Path+"/", "/"+tableDir) ||
		strings.HasPrefix(q.Get("prefix")+q.Get("name"), tableDir)
	switch {
	case !inFolder && !deletesMany, strings.Contains(r.URL.Path, "_sluice-uploads"):
		return http.StatusForbidden
	case g.noUploads && (listsUploads || (r.Method == http.MethodDelete && q.Has("uploadId"))):
		return http.StatusForbidden
	case g.noDelete && (r.Method == http.MethodDelete || deletesMany):
		return http.StatusForbidden
	case lists:
		return g.list
	case isRead && g.list == http.StatusForbidden && l.cloud.scheme == storage.S3:
		// S3 does not show a caller without the right to list that an object is missing.
		if _, err := l.bucket.Stat(l.Context(), strings.TrimPrefix(r.URL.Path, "/"+l.name+"/")); err != nil {
			return http.StatusForbidden
		}
	}
	return 0
}

// limit restricts all further processes to the rights.
func (l *lake) limit(g rights) {
	l.rights = func(w http.ResponseWriter, r *http.Request) bool {
		if strings.Contains(r.URL.Path, "/rewriteTo/") || r.Header.Get("X-Amz-Copy-Source") != "" {
			l.Errorf("got %s %s, want no copy", r.Method, r.URL)
		}
		status := g.refusal(l, r)
		if status == 0 {
			return true
		}
		code := map[int]string{http.StatusForbidden: "AccessDenied", http.StatusMethodNotAllowed: "MethodNotAllowed"}[status]
		w.WriteHeader(status)
		_, _ = fmt.Fprintf(w, "<Error><Code>%s</Code><Message>refused</Message></Error>", code) // the program may be dead
		return false
	}
}

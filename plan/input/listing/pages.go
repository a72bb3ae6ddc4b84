package listing

import (
	"cmp"
	"path"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/recordfile"
	"github.com/sluice-engine/sluice/formats"
	"github.com/sluice-engine/sluice/formats/ndjson"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/weburl"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// refusePages refuses an input that is only a part of what its server has, unless the job wants only the first rows.
func refusePages(fsys vfs.FS, job *compiled.Job, files []parquet.Found) error {
	if job.Limit > 0 {
		return nil
	}
	where := map[string]string{} // the field that names the next page of a file
	var withToken []string
	hasLastPage := false
	for _, f := range files {
		if !mayBePage(job, f.Path) {
			continue
		}
		// The step that reads the file reports an error with the advice that fits its format.
		next, err := ndjson.NextPageOf(recordfile.Source(fsys, f.Path, f.Size), job.Encoding, job.JSONRows != "")
		switch where[f.Path] = next.Field; {
		case err != nil:
		case next.Address != "":
			weburl.SetNext(f.Path, next.Address)
		case next.Field != "":
			withToken = append(withToken, f.Path)
		default:
			hasLastPage = true
		}
	}
	continued := weburl.Continued(job.Input)
	if !hasLastPage { // a token does not show the URL of its page, so only the end of the pages can be checked
		continued = slices.Concat(continued, withToken)
	}
	if len(continued) == 0 {
		return nil
	}
	return model.Failf(model.ReasonUser, "%s is only one page: its server names another one (%s). Give the URL of each "+
		"page, or of a complete export; to read only this page, download it first", continued[0],
		cmp.Or(where[continued[0]], `Link: rel="next"`))
}

// mayBePage reports whether a file is on a web server, and may be JSON whose objects have the rows in a list.
func mayBePage(job *compiled.Job, file string) bool {
	if !weburl.Is(file) || job.JSONRows == model.JSONRowsNone {
		return false
	}
	named, _ := formats.Of(file)
	if strings.EqualFold(path.Ext(file), ".parquet") {
		named = model.FormatParquet
	}
	return cmp.Or(job.InputFormat, named, model.FormatNDJSON) == model.FormatNDJSON
}

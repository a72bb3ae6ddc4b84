package ndjson

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/formats/record"
)

func TestNextPageOf(t *testing.T) {
	const rows = `"results": [{"id": 1, "next": "http://h/row"}]`
	long := `"results": [` + strings.Repeat(`{"id": 1},`, sniffBytes) + `{"id": 2}]`
	for text, want := range map[string]NextPage{
		`{"next": "http://h/a?page=2", ` + rows + `}`:                {"next", "http://h/a?page=2"},
		`{` + long + `, "next": "?page=2"}`:                          {"next", "?page=2"},
		`{"status": "ok", ` + rows + `, "next_page": 2}`:             {"next_page", ""},
		`{` + rows + `, "has_more": true}`:                           {"has_more", ""},
		`{"items": [], "nextPageToken": "a/b="}`:                     {"nextPageToken", ""},
		`{` + rows + `, "_links": {"next": {"href": "http://h/2"}}}`: {"next", "http://h/2"},
		`{` + rows + `, "@odata.nextLink": "http://h/2"}`:            {"@odata.nextLink", "http://h/2"},
		`{` + rows + `, "next": null, "previous": "http://h/a"}`:     {},
		`{` + rows + `, "next_cursor": "", "next_page": 0}`:          {},
		`{` + rows + `, "has_more": false, "next_cursor": "abc"}`:    {},
		`{` + rows + `, "current": "v1", "next": "v2"}`:              {},
		`{"id": 1, "tags": ["a"], "next": "http://h/2"}`:             {},
		`{` + rows + `, "has_more": true}` + "\n" + `{` + rows + `}`: {},
		`[{` + rows + `, "has_more": true}]`:                         {},
		`{` + rows + `, "has_more": true`:                            {},
	} {
		src := record.Source{Name: "page", ReaderAt: strings.NewReader(text), Size: int64(len(text))}
		if got, err := NextPageOf(src, "", false); err != nil || got != want {
			t.Errorf("%.100s: got %+v, %v, want %+v", text, got, err, want)
		}
	}
}

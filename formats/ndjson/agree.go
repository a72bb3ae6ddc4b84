package ndjson

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
)

// pageLists describes the files of an input that are pages of results.
type pageLists struct {
	lists    []string
	page     map[string]string // a file for each list
	hasOther bool              // some file is not read as a page
}

func (p *pageLists) add(file string, f *findings) {
	p.hasOther = p.hasOther || f.dialect.Rows == ""
	if f.page && f.dialect.Rows == f.rows && p.page[f.rows] == "" {
		if p.page == nil {
			p.page = map[string]string{}
		}
		p.lists = append(p.lists, f.rows)
		p.page[f.rows] = file
	}
}

// areMixed reports whether there are both pages and other files.
func (p *pageLists) areMixed() bool { return p.hasOther && len(p.lists) > 0 }

// agree reads a file as a page of results if another one is a page, because the last page has no token that identifies
// it. A file that has the list of a page, and fields that no page has, is refused. Files with plain rows are unchanged.
func (s *sampler) agree(ctx context.Context, src record.Source, f *findings, p *pageLists) (*findings, error) {
	if len(p.lists) == 0 || f.dialect.Rows != "" {
		return f, nil
	}
	if f.listless || (f.fits && p.page[f.rows] != "") {
		return s.readAs(ctx, src, &inference{rowsOfOtherFiles: cmp.Or(f.rows, p.lists[0])})
	}
	if k := slices.IndexFunc(p.lists, func(list string) bool { return f.hasField(list, s.options.Renames) }); k >= 0 {
		return nil, fmt.Errorf(
			"it has the list %q and other fields than a page of results, but %s is such a page: use --json-rows %s to read the objects of the list in all files and leave the other fields out, or --json-rows none to read each outer object as one row",
			p.lists[k], p.page[p.lists[k]], quote.Word(p.lists[k]))
	}
	return f, nil
}

// hasField reports whether the outer objects of the file have a field. The objects of an array are rows.
func (f *findings) hasField(name string, renames model.Renames) bool {
	return f.rows == name || (f.dialect.JSON != model.JSONArray && f.table.Result().Schema.HasField(renames.Of(name)))
}

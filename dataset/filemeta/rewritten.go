package filemeta

import (
	"maps"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"
)

// Rewritten returns the metadata of a job that writes some kinds of the collected files again, together with new rows.
// kv are the metadata that Fit returned for the new rows, which have values in the columns added. The result describes
// the old rows as well: their geometries, their calendar, and the keys that all files have in common.
//
// A file whose values would get another meaning is a *model.Failure of ReasonUser.
func (c *Collector) Rewritten(want *schema.Schema, kv metadata.KeyValueMetadata, kinds []int,
	added []string) (metadata.KeyValueMetadata, error) {
	d := describeFile(kv)
	own := newSource("its newest files", want, d.pairs)
	own.extent = d.extent
	if err := own.onto(want); err != nil {
		return nil, err
	}
	from := []*source{own}
	for _, g := range c.sorted() {
		if !slices.Contains(kinds, g.kind) {
			continue
		}
		if err := g.onto(want); err != nil {
			return nil, err
		}
		for i := range want.Root().NumFields() {
			if err := fitColumn(want, i, from[:1], g.source); err != nil {
				return nil, err
			}
		}
		from = append(from, g.source)
	}
	own.name = "this job"
	own.only = map[string]bool{}
	for _, name := range added {
		own.only[name] = true
	}
	geo, err := joinGeo(want, from)
	if err != nil {
		return nil, err
	}
	out := pairs{}
	for key, o := range c.others {
		if c.common(o) {
			out[key] = o.value
		}
	}
	maps.Copy(out, d.others)
	maps.Copy(out, d.pairs)
	if geo != "" {
		out[keyGeo] = geo
	}
	if slices.ContainsFunc(from, func(s *source) bool { return calendarOf(s.pairs) != calendarOf(d.pairs) }) {
		for key := range calendarPairs(d.pairs) { // values are converted only to today's calendar
			delete(out, key)
		}
		maps.Copy(out, today(from))
	}
	addCopies(out, slices.Concat(d.copied, slices.Sorted(slices.Values(c.copied))))
	return out.list(kv.Keys()), nil
}

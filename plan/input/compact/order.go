package compact

import (
	"fmt"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/model/units"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/shuffle/order"
)

// Unless the user or a table specifies an order, a compaction sorts each partition by the order that its files record.
// It does not rely on the records, so a false one causes no wrong rows and is not repeated.

// sortColumn is a top-level column with its direction.
type sortColumn struct {
	name string
	model.SortOrder
}

// like reports whether two columns differ at most in the place of nulls. Writers have different defaults for it, and
// readers skip the same rows with both.
func (c sortColumn) like(o sortColumn) bool { return c.name == o.name && c.Descending == o.Descending }

// rowOrder has sort columns, the most significant one first.
type rowOrder []sortColumn

func (o rowOrder) String() string {
	return strings.Join(lists.Of(o, func(c sortColumn) string {
		if c.Descending {
			return c.name + " descending"
		}
		return c.name
	}), ", ")
}

// includes reports whether rows in the order o also have another order.
func (o rowOrder) includes(other rowOrder) bool {
	return len(other) <= len(o) && slices.EqualFunc(o[:len(other)], other, sortColumn.like)
}

// sortBy returns the names of the columns, and their directions; nil if all ascend.
func (o rowOrder) sortBy() (names []string, orders []model.SortOrder) {
	for _, c := range o {
		names, orders = append(names, c.name), append(orders, c.SortOrder)
	}
	if !slices.ContainsFunc(o, func(c sortColumn) bool { return c.SortOrder != model.SortOrder{} }) {
		return names, nil
	}
	return names, orders
}

// orderRecord is what the footer of a file states about the order of its rows.
type orderRecord struct {
	path  string
	rows  int64
	order rowOrder
	// unsortable is the recorded column after those of order, if a job cannot sort by it.
	unsortable string
	// unknown states that the writer is a release of Sluice that has sorted files without recording it.
	unknown bool
}

// recordOf returns the record of a file that a job reads with the schema sc. leafOf returns the leaf of sc for a leaf
// of the file, or -1.
func recordOf(f *parquet.File, sc *schema.Schema, leafOf func(stored int) int) orderRecord {
	r := orderRecord{path: f.Name(), rows: f.NumRows(), unknown: omitsOrder(f.CreatedBy())}
	for _, s := range f.Sorting() {
		leaf := leafOf(s.Leaf)
		if leaf < 0 {
			r.unsortable = f.Schema().Column(s.Leaf).Path()
			break
		}
		name := sc.ColumnRoot(leaf).Name()
		if !slices.ContainsFunc(r.order, func(c sortColumn) bool { return c.name == name }) {
			r.order = append(r.order, sortColumn{name, s.SortOrder})
		}
	}
	r.restrict(sc)
	return r
}

// omitsOrder reports whether the writer of a file is a release of Sluice before 0.6.0.
func omitsOrder(createdBy string) bool {
	rest, own := strings.CutPrefix(createdBy, "sluice version 0.")
	return own && len(rest) > 1 && rest[0] < '6' && rest[1] == '.'
}

// restrict ends the order before the first column by which rows of a schema cannot be sorted.
func (r *orderRecord) restrict(sc *schema.Schema) {
	for i, c := range r.order {
		if _, err := order.NewKeyer(sc, []string{c.name}); err != nil {
			r.order, r.unsortable = r.order[:i], c.name
			return
		}
	}
}

// prevailingOrder returns the order in which some files are merged. Its first column is the one that at least half of
// the rows record, because a sort destroys the order of arrival in the others. Each further column is decided in the
// same way among the files that record more columns.
func prevailingOrder(records []*orderRecord) (o rowOrder) {
	for {
		var total int64
		var columns []sortColumn // in the order of the files, which decides a tie
		rows := map[sortColumn]int64{}
		for _, r := range records {
			switch {
			case len(r.order) > len(o) && r.order.includes(o):
				c := r.order[len(o)]
				if rows[c] == 0 {
					columns = append(columns, c)
				}
				rows[c] += r.rows
				total += r.rows
			case len(o) == 0 && !r.unknown:
				total += r.rows
			}
		}
		i := slices.IndexFunc(columns, func(c sortColumn) bool {
			otherNulls := c
			otherNulls.NullsLast = !c.NullsLast
			return rows[c] >= rows[otherNulls] && 2*(rows[c]+rows[otherNulls]) >= total
		})
		if i < 0 {
			return o
		}
		o = append(o, columns[i])
	}
}

// chooseOrder returns the order of the partition that has waited longest. A job has one order, so the partitions with
// another one are left to the next job.
func chooseOrder(parts []layout.Compaction, recordAt func(file int) *orderRecord) (o rowOrder) {
	for i, p := range dueFirst(parts) {
		own := prevailingOrder(lists.Of(p.Chosen, recordAt))
		if i == 0 {
			o = own
		}
		if !slices.Equal(own, o) {
			postpone(p)
		}
	}
	return o
}

// chosenOf returns the chosen files of all partitions.
func chosenOf(parts []layout.Compaction) (files []int) {
	for _, p := range parts {
		files = append(files, p.Chosen...)
	}
	return files
}

// notes returns notes about those of some files that lose their order when they are merged in the order o.
func (o rowOrder) notes(records []*orderRecord) (notes model.Notes) {
	note := func(applies func(*orderRecord) bool, text func(files string, first *orderRecord) string) {
		if i := slices.IndexFunc(records, applies); i >= 0 {
			files := units.Counted(int64(lists.Count(records, applies)), "file")
			notes = append(notes, model.CodeRowOrder.Note(text(files+", such as "+records[i].path, records[i])))
		}
	}
	note(func(r *orderRecord) bool { return !o.includes(r.order) }, func(files string, r *orderRecord) string {
		return fmt.Sprintf("the sort order (%s) of %s, is lost, because most rows that are merged with them do not record it",
			r.order, files)
	})
	note(func(r *orderRecord) bool { return r.unsortable != "" }, func(files string, r *orderRecord) string {
		return fmt.Sprintf("the order by column %s of %s, is lost, because the column is nested, has no order, or is not in the new files",
			r.unsortable, files)
	})
	getsSorted := func(r *orderRecord) bool { return len(o) > 0 && len(r.order) == 0 && r.rows > 0 }
	note(getsSorted, func(files string, _ *orderRecord) string {
		return fmt.Sprintf("no sort order is recorded in %s: these rows get the order of the other files (%s)", files, o)
	})
	return notes
}

func (s *Selection) recordAt(file int) *orderRecord      { return &s.files[file].record }
func (t *tableSelection) recordAt(file int) *orderRecord { return &t.files[file].opened.record }

// keepOrder sets the order of a job without sort columns, and excludes the partitions that have another one.
func (s *Selection) keepOrder(job *compiled.Job) {
	if len(job.SortWithin) > 0 {
		return
	}
	chosen := chosenOf(s.Partitions)
	if s.unified != nil {
		for _, i := range chosen {
			s.recordAt(i).restrict(s.unified.Schema)
		}
	}
	// Files whose categories change must do so in one job.
	if slices.ContainsFunc(chosen, func(i int) bool { return s.files[i].layout.OtherCategories }) {
		s.order = prevailingOrder(lists.Of(chosen, s.recordAt))
		return
	}
	s.order = chooseOrder(s.Partitions, s.recordAt)
}

// orderNotes returns the notes about the chosen files that lose their order although the user has asked for no other.
func (s *Selection) orderNotes(job *compiled.Job) model.Notes {
	if len(job.SortWithin) > 0 {
		return nil
	}
	return s.order.notes(lists.Of(chosenOf(s.Partitions), s.recordAt))
}

// keepOrder makes the job sort by the order of the chosen files, unless the user or the table specifies one. It
// excludes the partitions that have another order.
func (t *tableSelection) keepOrder(parts []layout.Compaction) {
	if len(t.job.SortWithin) > 0 {
		return
	}
	o := chooseOrder(parts, t.recordAt)
	t.job.SortWithin, t.output.Orders = o.sortBy()
	t.notes = append(t.notes, o.notes(lists.Of(chosenOf(parts), t.recordAt))...)
}

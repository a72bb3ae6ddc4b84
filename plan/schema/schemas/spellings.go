package schemas

import (
	"cmp"
	"slices"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/formats/record"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/input/footers"
)

// respell gives the parts one spelling for the names that differ only in case, and returns notes about these.
func respell(parts []unify.Input) (notes model.Notes, err error) {
	merged, _, err := merge(parts)
	if err != nil || len(merged.Spellings) == 0 {
		return nil, nil //nolint:nilerr // the caller reports it, with the names of the files
	}
	for i := range parts {
		if parts[i].Schema, err = unify.Respelled(parts[i].Schema, merged.Schema); err != nil {
			return nil, err
		}
	}
	for _, c := range merged.Spellings {
		notes = append(notes, model.CodeColumnName.Note(record.SpellingNote(c.Other, c.Taken)))
	}
	return notes, nil
}

// spellAsNamed gives a column the spelling that an option has for it, if the dataset or another file has that one. So
// the options of a feed keep working on a day on which its source has changed the case of a name.
func (b *builder) spellAsNamed() error {
	named, err := b.namedColumns()
	if err != nil {
		return err
	}
	for _, text := range b.Job.PartitionBy {
		if part, ok := model.ParseTimePart(text); ok {
			named = append(named, part.Column)
		}
	}
	named = slices.Concat(named, b.Job.GivenTypes().Columns())
	var renames model.Renames
	for _, name := range named {
		i := parquet.FieldIndex(b.out.Schema.Root(), name)
		if i < 0 {
			continue
		}
		if own := b.out.Schema.Root().Field(i).Name(); !slices.Contains(named, own) && b.has(name) && b.isSpelling(name) {
			renames = lists.AppendNew(renames, model.Rename{From: own, To: name})
		}
	}
	b.out.Schema, err = unify.Renamed(b.out.Schema, renames)
	return err
}

// isSpelling reports whether the dataset, the feed of a query or a file has a column with exactly this name. For a part
// of the files, the others can have it.
func (b *builder) isSpelling(name string) bool {
	if d := cmp.Or(b.Feed.Dataset(), b.Dataset); d != nil {
		if n, _ := d.Known(name); n != nil { // a later step reports the error
			return true
		}
	}
	has := func(k footers.Kind) bool { return k.Schema.Root().FieldIndexByName(name) >= 0 }
	return b.OneOfMany || slices.ContainsFunc(b.out.Input.Kinds, has)
}

// has reports whether the input has a column, also in another case, unless an earlier file has had both spellings.
func (b *builder) has(name string) bool {
	root := b.out.Schema.Root()
	i := parquet.FieldIndex(root, name)
	if i < 0 || root.Field(i).Name() == name {
		return i >= 0
	}
	distinct := cmp.Or(b.Feed.Dataset(), b.Dataset).Distinct()
	return !slices.Contains(distinct, name) || !slices.Contains(distinct, root.Field(i).Name())
}

// storedDistinct returns the columns of the dataset that another column of the input would be taken for, since the
// dataset stores only one of the two.
func (b *builder) storedDistinct() []string {
	if b.Dataset == nil || b.Dataset.Schema == nil {
		return nil
	}
	return lists.Filter(lists.Without(b.Dataset.Distinct(), unify.Distinct(b.Dataset.Schema)), func(name string) bool {
		return b.Dataset.Schema.Root().FieldIndexByName(name) >= 0 && parquet.FieldIndex(b.out.Schema.Root(), name) >= 0
	})
}

// otherSpellings returns the columns of all that some file has in place of one that the job reads. The job must read
// them too, or a task would take them for that one.
func (b *builder) otherSpellings(all *schema.Schema, read []string) (names []string) {
	distinct := unify.Distinct(all)
	for _, name := range lists.Filter(read, func(name string) bool { return slices.Contains(distinct, name) }) {
		for _, k := range b.out.Input.Kinds {
			if i := parquet.FieldIndex(k.Schema.Root(), name); i >= 0 {
				if own := k.Schema.Root().Field(i).Name(); own != name && slices.Contains(distinct, own) {
					names = lists.AppendNew(names, own)
				}
			}
		}
	}
	return names
}

// DistinctAfter returns model.Forms.Distinct for the output after a job.
func DistinctAfter(job *compiled.Job, in *footers.Input, before model.Forms) []string {
	names := slices.Clone(before.Distinct)
	if len(job.Select) > 0 {
		for _, k := range in.Kinds {
			names = append(names, unify.Distinct(k.Schema)...)
		}
	}
	return slices.Compact(slices.Sorted(slices.Values(names)))
}

package replace

import (
	"context"
	"regexp"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/publish"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/input/listing"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// An overwrite with {input} leaves the outputs of other inputs next to its own. They may be other tables, so the job
// does not take its types from them. But if they are earlier days, a reader takes the types of the first file, and
// DuckDB then rounds 9.99 to 10.

// maxKeptFiles limits the footers that are read, so that day 500 costs what day 50 does.
const maxKeptFiles = 32

// OtherTypes warns if a Parquet file of another input stays, and has the job's columns with other types. out is the
// directory that has the files old.
func OtherTypes(ctx context.Context, fsys vfs.FS, s Findings, out string,
	old []layout.OldFile) (model.Notes, error) {
	if s.Names.isOfInput == nil || s.Job.Format != model.FormatParquet {
		return nil, nil
	}
	names := regexp.MustCompile(s.Names.pattern) // it is made from quoted text
	var kept []parquet.Found
	for _, f := range old {
		if publish.IsData(f) && names.MatchString(f.Path) && !s.Names.isOfInput(f.Path) {
			kept = append(kept, parquet.Found{Path: out + "/" + f.Path, RelPath: f.Path, Size: f.Size, ModTime: f.ModTime})
		}
	}
	kinds, err := existing.Schemas(ctx, fsys, listing.SpreadWithEnds(kept, maxKeptFiles), &s.Job)
	for _, k := range kinds {
		if m := otherType(k.Schema, s.Schema.Columns); m != nil {
			return model.Notes{model.CodeColumnType.Warningf("%s. If you read the folder as one dataset, readers fail or "+
				"round values: convert all inputs in one job, or give each job the same --type",
				m.Between(k.Name, "the new files"))}, err
		}
	}
	return nil, err
}

// otherType returns the first column whose types differ, unless each schema has a column that the other one lacks.
func otherType(a, b *schema.Schema) *parquet.Mismatch {
	inA, inB := parquet.ColumnNames(a), parquet.ColumnNames(b)
	if len(lists.Without(inA, inB)) > 0 && len(lists.Without(inB, inA)) > 0 {
		return nil
	}
	for i, name := range inA {
		if at := b.Root().FieldIndexByName(name); at >= 0 {
			if m := parquet.CompareButNulls(a.Root().Field(i), b.Root().Field(at)); m != nil {
				return m
			}
		}
	}
	return nil
}

package rowchange

import (
	"context"
	"errors"
	"fmt"
	"io/fs"
	"slices"

	arrowparquet "github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/metadata"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/spark"
	"github.com/sluice-engine/sluice/dataset/contract"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/nearest"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

type keyValue = metadata.KeyValueMetadata

// dataset has what differs between plain files and a table whose rows a job changes.
type dataset interface {
	// columns describes the dataset; nil if it has no data files.
	columns() *existing.DataSet
	// paths returns the paths of the files, as far as their directories are columns.
	paths() []string
	// withoutEmptyText returns the partition columns that cannot have an empty text.
	withoutEmptyText() []string
	// find opens the files that may have a row for a condition; all if it is "". They are read as some columns, whose
	// values have the meaning that kv states.
	find(ctx context.Context, columns *schema.Schema, kv keyValue, where string) (stored, error)
	// withColumns returns the rows of a result of find with other columns.
	withColumns(found *stored, columns *schema.Schema) (losers.Rows, error)
	// rewriting returns the configuration of the tasks that write some results of find again, and these files as the
	// tasks read them, in any order.
	rewriting(ctx context.Context, files []layout.File) (model.JobConf, []layout.File, error)
}

// stored are files of a dataset.
type stored struct {
	// conf states how the search reads them.
	conf model.JobConf
	// files all have rows, and old has the same files for a replacement, followed by those without rows.
	files []layout.File
	old   []layout.OldFile
	// categories are the columns for which some of the files list the categories of pandas.
	categories []string
	// declared has the columns that Spark may pad with spaces.
	declared spark.DeclaredTypes
	// proven is losers.Rows.Proven.
	proven map[string]bool
}

// set sets the files.
func (s *stored) set(files []layout.File, old func(*layout.File) layout.OldFile) {
	var empty []layout.OldFile
	for i := range files {
		if f := &files[i]; len(losers.UnitsOf(f)) > 0 {
			s.files, s.old = append(s.files, *f), append(s.old, old(f))
		} else {
			empty = append(empty, old(f))
		}
	}
	s.old = append(s.old, empty...)
}

func (s *stored) rows() losers.Rows {
	return losers.Rows{Conf: &s.conf, Chunks: losers.ChunksOf(s.files), Proven: s.proven}
}

// datasetOf returns the output of the job, whose columns the survey has examined.
func (p *planner) datasetOf(d *existing.DataSet) dataset {
	if p.survey.Table != nil {
		return &tableFiles{planner: p, described: d}
	}
	return &plainFiles{planner: p, described: d, listed: p.survey.Searched}
}

// columnsOf returns some columns of a dataset, those of its directories included. option has named them.
func columnsOf(d *existing.DataSet, option string, names []string) (*schema.Schema, error) {
	all := namesOf(d)
	var fields schema.FieldList
	for i, name := range names {
		if !slices.Contains(all, name) {
			hint := "its columns are " + model.NameSome(all)
			if near, ok := nearest.Of(name, all); ok {
				hint = fmt.Sprintf("did you mean %q?", near)
			}
			return nil, model.Failf(model.ReasonUser, "%s: %s has no column %q: %s", option, d.Dir, name, hint)
		}
		n, err := d.Known(name)
		if err != nil {
			return nil, err
		}
		if slices.Index(names, name) == i {
			fields = append(fields, n)
		}
	}
	return contract.SchemaOf(fields)
}

// namesOf returns the columns of the files of a dataset, and those of its directories.
func namesOf(d *existing.DataSet) []string {
	names := parquet.ColumnNames(d.Schema)
	return append(names, lists.Without(d.DirectoryNames(), names)...)
}

// nullable returns some columns of a schema for reading stored files, which can lack them or have nulls in them.
func nullable(sc *schema.Schema, names []string) (*schema.Schema, error) {
	var fields schema.FieldList
	for _, name := range names {
		i, err := parquet.Field(sc, name)
		if err != nil {
			return nil, err
		}
		n, err := unify.Copy(sc.Root().Field(i), arrowparquet.Repetitions.Optional)
		if err != nil {
			return nil, err
		}
		fields = append(fields, n)
	}
	return contract.SchemaOf(fields)
}

// errReplaced marks the error of a file that another writer has removed or replaced since it was listed.
var errReplaced = errors.New("another writer has changed the output")

// staleIfChanged lets a job be planned again after an error that another writer of its output may have caused. The
// failure keeps its reason and its text, in case the next plan has it, too.
func staleIfChanged(err error) error {
	changed := errors.Is(err, fs.ErrNotExist) || model.UnreachedBy(err, nil) == model.UnreachedRefused
	if err == nil || (!changed && !errors.Is(err, errReplaced)) {
		return err
	}
	f := *model.AsFailure(err, model.ReasonIO)
	f.Stale = true
	return &f
}

package rowchange

import (
	"context"
	"slices"
	"strings"

	"github.com/sluice-engine/sluice/dataset/filemeta"
	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/dataset/hive"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/layout"
	"github.com/sluice-engine/sluice/plan/output/existing"
	"github.com/sluice-engine/sluice/plan/output/loss"
	"github.com/sluice-engine/sluice/shuffle/losers"
)

// A column that a file lacks is null in all its rows. That is right for an old file of a dataset which has gained the
// column. But `mail is null` must not empty countries.parquet next to customers.parquet.

// lacking are stored files with the same columns that lose rows, and lack the same ones among those of a delete.
type lacking struct {
	columns, absent []string
	files           []layout.File
	lost            []int64 // by file
}

// checkOtherTables refuses a delete in plain files if a file that seems to be another table would lose rows only
// because it lacks one of the tested columns. results has an element for each of the files that were found.
func (p *planner) checkOtherTables(ctx context.Context, d dataset, found *stored, tested []string,
	results []losers.Chunk) error {
	plain, isPlain := d.(*plainFiles)
	if !isPlain || p.job.DeletesInOneDataset() {
		return nil
	}
	for _, l := range plain.lacking(found, tested, results) {
		for _, column := range l.absent {
			if p.job.Where != "" && filter.DespiteAbsent(p.job.Where, []string{column}) == p.job.Where {
				continue
			}
			own, err := plain.foreignColumn(ctx, l.columns, column)
			file := ""
			if err == nil && own != "" {
				file, err = p.losesByAbsence(ctx, found.conf, l)
			}
			if err != nil {
				return err
			}
			if file != "" {
				return model.Failf(model.ReasonUser, "%s in %s would lose rows only because it has no column %q, and seems "+
					"to be another table, since no file with that column has its column %q: give each table a directory "+
					"of its own%s", file, p.job.Out, column, own, loss.OrMergeSchema(p.job))
			}
		}
	}
	return nil
}

// lacking returns the files that lose rows and lack some of the tested columns.
func (d *plainFiles) lacking(found *stored, tested []string, results []losers.Chunk) (groups []*lacking) {
	kinds := map[string]int{}
	for i := range d.opened.Files {
		kinds[d.opened.Files[i].Path] = d.opened.KindOf[i]
	}
	type key struct {
		kind        int
		directories string
	}
	known := map[key]*lacking{}
	for i := range results {
		_, lost := results[i].Count()
		if lost == 0 {
			continue
		}
		f := found.files[i]
		k := key{kind: kinds[f.Path], directories: strings.Join(hive.Names(f.RelPath), "/")}
		l := known[k]
		if l == nil {
			l = &lacking{columns: parquet.ColumnNames(d.opened.Kinds[k.kind].Schema)}
			l.absent = withoutNames(tested, slices.Concat(l.columns, hive.Names(f.RelPath)))
			known[k], groups = l, append(groups, l)
		}
		if len(l.absent) > 0 {
			l.files, l.lost = append(l.files, f), append(l.lost, lost)
		}
	}
	return groups
}

// foreignColumn returns one of some columns that all files with a tested column lack; "" if there is none, or if no
// file has the tested one.
func (d *plainFiles) foreignColumn(ctx context.Context, columns []string, tested string) (string, error) {
	var shared []string // the columns of the files with the tested one
	addIfTested := func(names []string) {
		if len(withoutNames([]string{tested}, names)) == 0 {
			shared = append(shared, names...)
		}
	}
	for _, k := range d.opened.Kinds {
		addIfTested(parquet.ColumnNames(k.Schema))
	}
	if len(withoutNames(columns, shared)) == 0 { // the usual dataset needs no further footer
		return "", nil
	}
	byDirectories := map[string][]parquet.Found{}
	for _, f := range d.listed {
		names := strings.Join(hive.Names(f.RelPath), "/")
		byDirectories[names] = append(byDirectories[names], f)
	}
	for _, files := range byDirectories {
		kinds, err := existing.Schemas(ctx, d.FS, files, d.job)
		if err != nil {
			return "", err
		}
		for _, names := range lists.Of(kinds, allColumns) {
			addIfTested(names)
		}
	}
	if own := withoutNames(columns, shared); len(own) > 0 && len(shared) > 0 {
		return own[0], nil
	}
	return "", nil
}

// allColumns returns the columns of a file and of its directories.
func allColumns(f filemeta.Existing) []string {
	return slices.Concat(parquet.ColumnNames(f.Schema), hive.Names(f.Name))
}

// losesByAbsence returns a file that loses a row only because it lacks columns; "" if there is none.
func (p *planner) losesByAbsence(ctx context.Context, conf model.JobConf, l *lacking) (string, error) {
	if p.job.Matching != "" { // only a key with null in these columns can have matched
		return l.files[0].RelPath, nil
	}
	conf.Where = filter.DespiteAbsent(conf.Where, l.absent)
	result, err := losers.Matches(ctx, p.Options, losers.Rows{Conf: &conf, Chunks: losers.ChunksOf(l.files)})
	if err != nil {
		return "", err
	}
	for i := range result.Stored {
		if _, lost := result.Stored[i].Count(); lost < l.lost[i] {
			return l.files[i].RelPath, nil
		}
	}
	return "", nil
}

// withoutNames returns the columns that are not among some others, in any case.
func withoutNames(columns, others []string) []string {
	has := lists.Set(lists.Of(others, strings.ToLower))
	return lists.Filter(columns, func(name string) bool { return !has[strings.ToLower(name)] })
}

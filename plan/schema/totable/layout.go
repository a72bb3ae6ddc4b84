package totable

import (
	"context"
	"regexp"
	"slices"
	"strings"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/dataset/table/source"
	"github.com/sluice-engine/sluice/dataset/table/tableschema"
	"github.com/sluice-engine/sluice/dataset/table/transform"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/quote"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/model/shell"
	"github.com/sluice-engine/sluice/plan/compiled"
	"github.com/sluice-engine/sluice/plan/schema/schemas"
	"github.com/sluice-engine/sluice/plan/survey"
)

// transformed matches an element of --partition-by with a transform, such as bucket[16](id), that is no part of a time.
var transformed = regexp.MustCompile(`^((?:bucket|truncate)\[\d+\])\((.+)\)$`)

// parsePartitionBy parses an element of --partition-by. The name of a column has precedence over a transform.
func parsePartitionBy(text string, fields []table.Field) table.PartitionBy {
	isColumn := slices.ContainsFunc(fields, func(f table.Field) bool { return f.Name == text })
	if part, ok := model.ParseTimePart(text); ok && !isColumn {
		return table.PartitionBy{Column: part.Column, Transform: part.Unit, Name: part.Name}
	}
	if parts := transformed.FindStringSubmatch(text); parts != nil && !isColumn {
		return table.PartitionBy{Column: parts[2], Transform: parts[1]}
	}
	return table.PartitionBy{Column: text, Transform: transform.Identity}
}

// newTable returns the definition of a table for the rows of a job.
func (t *target) newTable(ctx context.Context, job *compiled.Job,
	own *schemas.Columns) (d table.Definition, err error) {
	if d.Fields, err = tableschema.FieldsOf(own.Schema, t.Format); err != nil {
		return d, t.withAdvice(err)
	}
	partitionBy := t.given.AsTyped(func(name string) bool { return has(own.Schema, name) }).PartitionBy
	if t.Format == model.TableDelta {
		if d.Fields, partitionBy, err = t.withTimeColumns(ctx, partitionBy, d.Fields, own); err != nil {
			return d, err
		}
	}
	columns, err := tableschema.Job(d.Fields)
	if err != nil {
		return d, err
	}
	var p model.Partitioning
	for _, text := range partitionBy {
		by := parsePartitionBy(text, d.Fields)
		_, err := parquet.Field(columns, by.Column)
		if err != nil && t.Format != model.TableDelta && parquet.IsExpression(parquet.ColumnNames(columns), by.Column) {
			return d, model.Failf(model.ReasonUser, "partition_by: %q is neither a column nor a transform: the only "+
				"ones are year(ts), month(ts), day(ts), hour(ts), bucket[16](id) and truncate[4](name); compute other "+
				"columns with `sluice query`", text)
		}
		if err != nil {
			return d, model.Failf(model.ReasonUser, "partition_by: %w", err)
		}
		if by.Transform != transform.Identity && t.Format == model.TableDelta {
			return d, model.Failf(model.ReasonUser,
				"partition_by: %s: a Delta table is partitioned only by columns and by parts of times, such as day(ts): "+
					"compute such a column with `sluice query`", text)
		}
		d.PartitionBy = append(d.PartitionBy, by)
		p.PartitionBy = append(p.PartitionBy, text)
		p.Fields = append(p.Fields, model.PartitionField{Source: []string{by.Column}, Transform: by.Transform})
	}
	if _, err := transform.NewSpec(&p, columns); err != nil {
		return d, err
	}
	for _, name := range job.SortWithin {
		if _, err := parquet.Field(columns, name); err != nil {
			return d, model.Failf(model.ReasonUser, "sort_within: %w", err)
		}
	}
	d.SortBy, d.SortOrders = job.SortWithin, job.SortOrders(job.SortWithin)
	return d, nil
}

// currentSpec returns the partition fields for new rows.
func currentSpec(s *table.Snapshot) []table.PartitionField {
	return source.SpecOf(s, s.Spec).Fields
}

// partitionsOfBase returns the partitions of the existing table as elements of --partition-by.
func (t *target) partitionsOfBase() (have []string) {
	for _, f := range currentSpec(t.Base) {
		_, path := table.Find(t.Base.Fields, f.Source)
		switch name := strings.Join(path, "."); f.Transform {
		case transform.Void:
		case transform.Identity:
			have = append(have, name)
		default:
			have = append(have, f.Transform+"("+name+")")
		}
	}
	return have
}

// checkPartitionBy refuses a job that names other partitions than the existing table has. day(ts) names the column
// ts_day, too.
func (t *target) checkPartitionBy() error {
	have := t.partitionsOfBase()
	names := func(given, own string) bool {
		part, isPart := timePartIn(given, t.Base.Fields)
		asTransform := model.TimePart{Unit: part.Unit, Column: part.Column}.String()
		return given == own || (isPart && (own == asTransform || strings.EqualFold(part.Directory(), own)))
	}
	if len(t.partitionBy) == 0 || slices.EqualFunc(t.partitionBy, have, names) {
		return t.checkRules()
	}
	state := "has no partitions"
	if len(have) > 0 {
		state = "is partitioned by " + quote.Word(shell.List(have))
	}
	return model.Failf(model.ReasonUser,
		"partition_by: table %s %s, and new rows get the partitions of the table: remove --partition-by", t.Name, state)
}

// checkPartitionColumns refuses rows without a column from which the existing table computes its partitions, if their
// way into the partition of null cannot be corrected: the job records their file as read, or replaces that partition.
// As in a directory, a job that names day(ts) needs ts. computed are the columns that the job computes.
func (t *target) checkPartitionColumns(job *compiled.Job, rows *schema.Schema, computed []timeColumn) error {
	if t.Base == nil {
		return nil
	}
	for _, field := range currentSpec(t.Base) {
		f, path := table.Find(t.Base.Fields, field.Source)
		if f == nil || f.WriteDefault != nil || field.Transform == transform.Void {
			continue
		}
		name, needed := path[0], job.HasReadList() || job.Replaces == compiled.ReplacePartitions
		if i := slices.IndexFunc(computed, func(c timeColumn) bool { return c.name == name }); i >= 0 && !has(rows, name) {
			name, needed = computed[i].part.Column, needed || t.gives(computed[i])
		}
		if needed && !has(rows, name) {
			advice := "add it, or name it in --select or --type, with which it is null in these rows"
			if t.purpose == schemas.ForResult {
				advice = "add it to the query's result"
			}
			return model.Failf(model.ReasonUser, "the input has no column %q, by which table %s is partitioned: %s",
				name, t.Name, advice)
		}
	}
	return nil
}

// partitionsOf returns how tasks compute the partitions of a table. columns is the schema of its fields.
func partitionsOf(s *table.Snapshot, columns *schema.Schema, hasDeletes bool) (*schemas.Table, error) {
	out := &schemas.Table{KeepColumns: s.PartitionsInFiles}
	leaves := table.Leaves(s.Fields)
	for _, f := range currentSpec(s) {
		leaf := slices.IndexFunc(leaves, func(l *table.Field) bool { return l.ID == f.Source })
		if f.Transform == transform.Void {
			leaf = max(leaf, 0) // its source may have been dropped, and any other one gives the same result
		}
		if leaf < 0 {
			return nil, model.Failf(model.ReasonUser,
				"partition field %s is computed from the field with the id %d, which is not a column with one value for each row",
				f.Name, f.Source)
		}
		name := f.Name
		if !s.PartitionsInFiles {
			name = leaves[leaf].Name
		}
		out.PartitionBy = append(out.PartitionBy, name)
		// A sample reads the null of a delete as an empty text. The commit refuses such a text in any other row.
		emptyIsNull := s.Format == model.TableDelta && (!hasDeletes || !leaves[leaf].Required)
		out.Fields = append(out.Fields, model.PartitionField{Source: columns.Column(leaf).ColumnPath(),
			Transform: f.Transform, EmptyIsNull: emptyIsNull})
	}
	return out, nil
}

// fieldsInFiles returns the fields of a table that its data files have.
func fieldsInFiles(s *table.Snapshot, p *schemas.Table) []table.Field {
	return slices.DeleteFunc(slices.Clone(s.Fields), func(f table.Field) bool {
		return !p.KeepColumns && slices.Contains(p.PartitionBy, f.Name)
	})
}

// checkLayout refuses the options that contradict the partitions of the table.
func (t *target) checkLayout(job *compiled.Job, p *schemas.Table) error {
	if job.FileName.IsPartial() {
		return model.Failf(model.ReasonUser, "file_name: %q: %s", job.FileName, model.UUIDInTables)
	}
	divides := func(f model.PartitionField) bool { return f.Transform != transform.Void }
	if !slices.ContainsFunc(p.Fields, divides) && job.ReplaceWhere != "" {
		return model.Failf(model.ReasonUser, "replace_where: it selects whole partitions, and table %s has none", t.Name)
	}
	if !slices.ContainsFunc(p.Fields, divides) && job.Replaces == compiled.ReplacePartitions {
		return model.Failf(model.ReasonUser, "mode: table %s has no partitions that %s could replace: use --mode overwrite",
			t.Name, job.ModeName())
	}
	for _, o := range []struct {
		flag string
		set  bool
	}{
		{"--rebalance", job.Rebalance},
		{"--initial-partition-num", job.InitialPartitionNum != 0}, {"--min-partition-size", job.MinPartitionSize != 0},
	} {
		if o.set && len(p.Fields) > 0 {
			return model.Failf(model.ReasonUser, "%s applies only to outputs without partitions, and table %s has some: remove it",
				o.flag, t.Name)
		}
	}
	return nil
}

// withLayout returns a job with the layout that follows from the table, and sets the order in out. The
// order that the options ask for has precedence over that of the table.
func withLayout(job compiled.Job, out *survey.Table, p *schemas.Table) (_ compiled.Job, notes model.Notes) {
	asked := job.SortWithin
	if len(p.Fields) == 0 && !job.HasLayout() {
		job.NoShuffle = true
	}
	by, orders, note := tableschema.SortColumns(out.Snapshot)
	hasOwnOrder := len(asked)+len(job.RangeBy)+len(job.ClusterBy) > 0 || job.ShuffleRows != ""
	switch {
	case len(by) == 0 && note != "":
		notes = model.Notes{model.CodeRowOrder.Note(note)}
	case len(by) == 0:
	case !hasOwnOrder:
		asked, out.Orders = by, orders
		out.Sorted = true
	case slices.Equal(asked, by) && slices.Equal(orders, job.SortOrders(asked)):
		out.Sorted = true
	default:
		notes = model.Notes{model.CodeRowOrder.Notef(
			"the new files have the order that the options ask for, and not that of the table (%s)",
			strings.Join(by, ", "))}
	}
	job.SortWithin = asked
	if !p.KeepColumns { // the files lack these columns, which have one value in each of them
		dropped := lists.Set(p.PartitionBy)
		job.SortWithin = slices.DeleteFunc(slices.Clone(asked), func(name string) bool { return dropped[name] })
	}
	return job, notes
}

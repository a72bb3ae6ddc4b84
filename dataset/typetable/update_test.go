package typetable

import (
	"encoding/binary"
	"fmt"
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet"
	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/columns/parquettest"
	"github.com/sluice-engine/sluice/columns/vector"
	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/dataset/unify"
	"github.com/sluice-engine/sluice/dataset/verify"
	pq "github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/compare"
	"github.com/sluice-engine/sluice/node/embedded"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/plan/survey"
	"github.com/sluice-engine/sluice/storage/vfs"
)

// formatIceberg stands for a table in a catalog.
const formatIceberg model.Format = "iceberg"

// TestAnUpdateChangesNothingThatItDoesNotName writes the result of SELECT * to its own input: with an upsert, or with
// an overwrite for the formats that have none.
func TestAnUpdateChangesNothingThatItDoesNotName(t *testing.T) {
	testpart.Only(t, "e2e")
	for _, f := range []model.Format{model.FormatParquet, model.FormatDelta, formatIceberg, model.FormatArrow,
		model.FormatCSV, model.FormatNDJSON} {
		t.Run(string(f), func(t *testing.T) {
			l := lake{T: t, format: f, catalog: icebergtest.NewCatalog(t)}
			all := lists.Filter(updatedSamples(f), func(s sample) bool { return l.accepts(s) })
			in := writeSamples(t, all)
			layouts := [][]string{nil, {"day(" + nameOf(sample{name: "TIMESTAMP(micros, UTC)"}) + ")"}}
			partitions := lists.Filter(all, func(s sample) bool {
				// A query reads names as text, which must be UTF-8. A task stops at digits that a name would lose.
				return s.name != "BYTE_ARRAY" && s.name != "INT96 with nanoseconds" && l.accepts(s, "c")
			})
			groups := make([][]string, 5) // as many as there are decimals, of which an Iceberg table gets only one
			for i, s := range partitions {
				groups[i%len(groups)] = append(groups[i%len(groups)], nameOf(s))
			}
			layouts = append(layouts, groups...)
			for i, by := range layouts {
				t.Run(fmt.Sprint("layout ", i), func(t *testing.T) {
					l.T = t
					before, after := l.dataset("before"), l.dataset("after")
					for _, spec := range []model.JobSpec{before, after} {
						spec.Input, spec.PartitionBy = []string{in}, by
						l.run(spec)
					}
					l.update(after, 1+i%2)
					l.wantSame(before, after)
				})
			}
		})
	}
	t.Run("directories of other programs", testUpdateOfOtherDirectories)
}

// testUpdateOfOtherDirectories has the spellings that other programs give to the values in directories.
func testUpdateOfOtherDirectories(t *testing.T) {
	l := lake{T: t, format: model.FormatParquet}
	content, err := os.ReadFile(writeSamples(t, samples()[:2]))
	l.check(err)
	values := []string{"2026-03-02T10%3A00%3A00", "2026-03-02 10%3A00%3A00.000000", "2026-03-02 10%3A00%3A00Z",
		"2026-03-02T10%3A00%3A00%2B02%3A00", "2026-03-02 10%3A00", "2026-03-02-10", "2026-03-02",
		"05", "1.50", "1e3", "True",
		"NULL", "__HIVE_DEFAULT_PARTITION__", "a b", "a%20b", "a%2Fb", "2026-03-02%2010%3A00%3A00"}
	var path string
	for i, value := range values {
		path = filepath.Join(path, fmt.Sprintf("d%d=%s", i, value))
	}
	for _, mode := range []model.Mode{model.ModeUpsert, model.ModeOverwritePartitions} {
		before, after := l.dataset("before"), l.dataset("after")
		for _, dir := range []string{before.Out, after.Out} {
			l.check(os.MkdirAll(filepath.Join(dir, path), 0o700))
			l.check(os.WriteFile(filepath.Join(dir, path, "a.parquet"), content, 0o600))
		}
		after.Mode = mode
		l.update(after, 0)
		l.wantSame(before, after)
	}
}

// updatedSamples are the types that a query can read in a format, and values that it would not read as they are
// stored.
func updatedSamples(f model.Format) []sample {
	all := slices.DeleteFunc(samples(), func(s sample) bool {
		isOldList := s.name == "LIST of two levels" || s.name == "repeated field" // no job adds today's lists to these
		return s.name == "BSON" || (s.name == "INTERVAL" && f == model.FormatArrow) ||
			(isOldList && f == model.FormatParquet)
	})
	// DuckDB would round finer times in UTC, so a query refuses them.
	all[slices.IndexFunc(all, func(s sample) bool { return s.name == "TIME(nanos)" })].values = i64(0, 86_399_000)
	text := leaf("c", schema.StringLogicalType{}, parquet.Types.ByteArray, -1)
	all = append(all, sample{"codes", text, texts("80331", "3.20")}, sample{"dates", text, texts("31.12.2025", "NA")},
		sample{"offsets", text, texts("2026-03-02T23:30:00-05:00")}, sample{"booleans", text, texts("True")})
	if f != model.FormatParquet {
		return all
	}
	int96 := leaf("c", nil, parquet.Types.Int96, -1)
	fine := append(binary.LittleEndian.AppendUint64(nil, 3_600_123_456_789), i32(2_459_455)[0]...)
	late := append(binary.LittleEndian.AppendUint64(nil, 0), i32(5_373_484)[0]...) // 9999-12-31
	return append(all, sample{"INT96 with nanoseconds", int96, [][]byte{fine}},
		sample{"late INT96", int96, [][]byte{late}})
}

// nameOf returns the name of the column of a sample in a file with several.
func nameOf(s sample) string {
	words := strings.FieldsFunc(s.name, func(r rune) bool { return strings.ContainsRune(" (),", r) })
	return "c_" + strings.Join(words, "_")
}

// writeSamples creates a Parquet file with a column for each type.
func writeSamples(t *testing.T, all []sample) string {
	fields := schema.FieldList{schema.NewInt32Node("id", parquet.Repetitions.Required, -1)}
	for _, s := range all {
		own := must(unify.Copy(s.node, s.node.RepetitionType()))
		sc, err := unify.Renamed(schemaOf(sample{node: own}), model.Renames{{From: "c", To: nameOf(s)}})
		if err != nil {
			t.Fatal(err)
		}
		fields = append(fields, must(unify.Copy(sc.Root().Field(1), own.RepetitionType())))
	}
	sc := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("schema", parquet.Repetitions.Required, fields, -1)))
	ids := i32(0, 1, 2, 3)
	leaves := []*vector.Vector{parquettest.Vector(t, sc.Column(0), ids...)}
	for _, c := range pq.Leaves(sc)[1:] {
		s := all[slices.IndexFunc(all, func(s sample) bool { return nameOf(s) == c.ColumnPath()[0] })]
		v := vector.New(c)
		for _, value := range slices.Repeat(s.values, len(ids))[:len(ids)-1] {
			v.Append(0, int(c.MaxDefinitionLevel()), value)
		}
		v.Append(0, 0, nil)
		leaves = append(leaves, v)
	}
	return writeLeaves(t, sc, leaves)
}

// lake runs jobs on datasets of one format.
type lake struct {
	*testing.T
	format  model.Format
	catalog *icebergtest.Catalog
	tables  int
}

func (l *lake) check(err error) {
	l.Helper()
	if err != nil {
		l.Fatal(err)
	}
}

// dataset returns the options of a job that writes a new dataset.
func (l *lake) dataset(name string) model.JobSpec {
	if l.format == formatIceberg {
		l.tables++
		return model.JobSpec{OutTable: fmt.Sprint("db.", name, l.tables), Catalog: l.catalog.URI}
	}
	return model.JobSpec{Out: filepath.Join(l.TempDir(), name), Format: l.format}
}

// accepts reports whether the format stores a type, in its files or in partition columns.
func (l *lake) accepts(s sample, partitionBy ...string) bool {
	spec := l.dataset("planned")
	s.node = must(unify.Copy(s.node, s.node.RepetitionType()))
	spec.Input, spec.PartitionBy = []string{writeSample(l.T, s)}, partitionBy
	spec.Normalize()
	found, err := plan.Look(l.Context(), spec, survey.Request{FS: vfs.OS})
	if err == nil {
		_, err = found.Tasks("types", "uuid", 1, model.ExecutionFused)
	}
	return usable(l.T, err) == "yes"
}

func (l *lake) run(spec model.JobSpec) {
	l.Helper()
	o := embedded.Options{TempDirs: []string{l.TempDir()}, Threads: 1, Memory: 1 << 30, NoResume: true,
		DuckDB: duckdbtest.Program(l.T).Path, Logger: slog.New(slog.DiscardHandler)}
	status, err := embedded.Run(l.Context(), o, spec, nil)
	l.check(err)
	if status.Failure != nil {
		l.Fatal(status.Failure)
	}
}

func pathOf(spec model.JobSpec) string {
	if spec.OutTable != "" {
		return model.TablePrefix + spec.OutTable
	}
	return spec.Out
}

// update writes the rows of a dataset to it again, with a query in some tasks.
func (l *lake) update(spec model.JobSpec, tasks int) {
	l.Helper()
	spec.Inputs = map[string]model.InputPaths{"t": {pathOf(spec)}}
	spec.Stages = []model.StageSpec{{Name: "result", SQL: "SELECT * FROM t WHERE id >= 0", N: tasks}}
	switch {
	case spec.Mode == model.ModeOverwritePartitions:
	case slices.Contains([]model.Format{model.FormatArrow, model.FormatCSV, model.FormatNDJSON}, l.format):
		spec.Mode = model.ModeOverwrite
	default:
		spec.Mode, spec.UniqueBy = model.ModeUpsert, []string{"id"}
	}
	l.run(spec)
}

// wantSame compares the values of two datasets, and what readers see of their files.
func (l *lake) wantSame(before, after model.JobSpec) {
	l.Helper()
	if before.Out != "" {
		want, got := l.contents(before.Out), l.contents(after.Out)
		if !slices.Equal(got, want) {
			l.Errorf("the files have\n%s\nin place of\n%s", strings.Join(lists.Without(got, want), "\n"),
				strings.Join(lists.Without(want, got), "\n"))
		}
	}
	spec := model.JobSpec{Input: []string{pathOf(before)}, Out: after.Out, OutTable: after.OutTable,
		Catalog: after.Catalog}
	r, err := compare.Run(l.Context(), vfs.OS, spec, verify.Options{})
	l.check(err)
	if !r.Equal {
		l.Errorf("the values of %q differ: %+v", r.Differ, r)
	}
}

// contents returns the directories of the data files below a directory, the lines of text and the types of Parquet.
func (l *lake) contents(dir string) (all []string) {
	l.check(filepath.WalkDir(dir, func(path string, d fs.DirEntry, err error) error {
		if err != nil || d.IsDir() || !strings.HasPrefix(d.Name(), "part-") && d.Name() != "a.parquet" {
			return err
		}
		all = append(all, strings.TrimPrefix(filepath.Dir(path), dir))
		if l.format == model.FormatCSV || l.format == model.FormatNDJSON {
			text, err := os.ReadFile(path)
			all = append(all, strings.Split(string(text), "\n")...)
			return err
		}
		if l.format == model.FormatParquet {
			sc, _ := parquettest.Read(l.T, path)
			for _, c := range pq.Leaves(sc) {
				all = append(all, c.ColumnPath()[0]+" "+pq.Describe(c.SchemaNode()))
			}
		}
		return nil
	}))
	slices.Sort(all)
	return slices.Compact(all)
}

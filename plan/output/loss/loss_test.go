package loss_test

import (
	"slices"
	"testing"

	"github.com/google/uuid"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/node/plantest"
	"github.com/sluice-engine/sluice/plan"
	"github.com/sluice-engine/sluice/storage/vfs"
)

const rows = "id bigint, v string; 1,a"

func prepare(t *testing.T, options string) (*plan.Plan, error) {
	r := plan.Request{Site: plan.Site{FS: vfs.OS, Threads: 1}, UUID: uuid.Nil.String(), Slots: 1}
	r.Search = plantest.Resources
	return plan.Prepare(t.Context(), plantest.Spec(t, options), r)
}

// notesOf returns a step that plans a job, and shows the notes that its survey lacks.
func notesOf(common string) func(*testing.T, string) (any, error) {
	return func(t *testing.T, options string) (any, error) {
		p, err := prepare(t, common+options)
		if err != nil {
			return nil, err
		}
		return lists.Filter(p.Tasks.Notes, func(n model.Note) bool {
			return !slices.Contains(p.Notes.Lines(), model.Notes{n}.Lines()[0]) && n.Code != model.CodeOtherFiles
		}), nil
	}
}

func TestAnOverwriteInPlaceLosesNothingSilently(t *testing.T) {
	plantest.Enter(t, plantest.Files{
		"in/day=1/n.parquet":  rows,
		"out/day=1/a.parquet": rows, "csv/day=1/a.csv": "id,v\n1,a\n", "json/day=1/a.ndjson": `{"id":1,"v":"a"}`,
		"lands/DE/a.parquet": rows, "lands/FR/b.parquet": rows,
		"loads/batch1/a.parquet": rows, "loads/batch2/b.parquet": rows,
		"buckets/part-00000-01234567-0123-0123-0123-0123456789ab_00001.c000.parquet": rows,
	})
	plantest.Cases{
		{"input: [out], partition_by: [day]", "[]"},
		{"input: [out]", "[]"},
		{"input: [csv]", "[warning: ...loses its partition directories: add --partition-by day to keep them]"},
		{"input: [out], n: 1, select: [id, v, day]", "[]"},
		{"input: [out], n: 1, select: [id]", "[--select drops 2 columns...no longer has day, v]"},
		{"input: [csv], out: csv, n: 1, select: [id]", "[...no longer has day, v]"},
		{"input: [json], out: json, n: 1, select: [id]", "[...no longer has day, v]"},
		{"n: 1, select: [id]", "[]"},
		{"input: [lands], out: lands", "user: the overwrite would dissolve the directories DE/, FR/ in lands..."},
		{"input: [lands], out: lands, drop_directory_names: true", "[the overwrite removes the directories ...DE/, FR/ in lands]"},
		{"input: [loads], out: loads", "[the overwrite removes the directories ...batch1/, batch2/ in loads]"},
		{"input: ['lands/{land}/*'], out: lands", "[]"},
		{"input: ['lands/{land}/a*'], out: lands", "user: ...does not select FR/b.parquet, whose rows would be lost..."},
		{"input: [buckets], out: buckets", "user: the overwrite would dissolve the buckets..."},
		{"input: [buckets], out: buckets, file_buckets: ignore", "[]"},
		{"input: [buckets], out: copy", "[]"},
	}.Check(t, notesOf("mode: overwrite, "))
}

func TestNamesThatAreDataAreKeptOrGivenUp(t *testing.T) {
	plantest.Enter(t, plantest.Files{
		"in/day=1/n.parquet": rows, "wide/day=1/n.parquet": "id double, v string; 0.5,a",
		"out/day=1/ACME.parquet": rows, "out/day=1/BOLT.parquet": rows,
		"out/day=2/part-0.parquet": rows, "out/day=2/part-7.parquet": rows, "out/day=3/alone.parquet": rows,
		"odd/day=1/backfill.parquet": rows, "odd/day=1/part-0.parquet": rows,
		"loads/batch1/ACME.parquet": rows, "loads/batch1/BOLT.parquet": rows,
		"loads/batch2/ACME.parquet": rows, "loads/batch2/BOLT.parquet": rows,
	})
	const (
		own   = "mode: overwrite, input: [out], "
		apart = "true"
		mixes = "user: the job would mix the rows of files whose names are data, such as ...--drop-file-names"
	)
	plantest.Cases{
		{own + "compression: zstd", apart},
		{own + "type: [id=double]", apart},
		{own + "select: [id, day]", apart},
		{own + "where: id > 0", apart},
		{own + "format: csv", apart},
		{own + "partition_by: [day]", apart},
		{own + "partition_by: [v]", mixes},
		{own + "select: [id]", mixes},
		{own + "sort_within: [id]", mixes},
		{own + "select: [id, v as day]", mixes},
		{own + "n: 1", mixes},
		{own + "unique_by: [id]", mixes},
		{own + "max_rows_per_file: 5", mixes},
		{own + "n: 1, drop_file_names: true", "false"},
		{own + "n: 1, file_name_column: file", "false"},
		{"mode: overwrite, input: ['out/*/{share}.parquet'], n: 1", "false"},
		{"mode: overwrite, input: [out, in]", mixes},
		{"mode: overwrite, input: [loads], out: loads", mixes},
		{"mode: overwrite, input: [odd], out: odd", apart},
		{"mode: overwrite, input: [odd], out: odd, sort_within: [id]", apart},
		{"mode: overwrite, input: [odd], out: odd, target_file_size: 1GB", apart},
		{"mode: overwrite, input: [odd], out: odd, n: 1", mixes},
		{"mode: append, input: [wide], widen: true", "user: a new type would merge ...day=1/ACME.parquet..."},
		{"mode: append, input: [wide], widen: true, file_name_column: file, merge_schema: true", "user: a new type..."},
		{"mode: append, input: [wide], widen: true, drop_file_names: true", "false"},
		{"mode: append, input: [wide], widen: true, out: odd", apart},
		{"mode: append, input: [wide], widen: true, out: odd, partition_by: [day], n: 2", "user: a new type..."},
		// These jobs write no row of the two files again, or give them their names back.
		{"mode: overwrite_partitions, input: [wide], widen: true", "false"},
		{"mode: overwrite", "false"},
		{"mode: overwrite, replace_where: day = 1", "false"},
		{"mode: upsert, unique_by: [id]", "false"},
		{"mode: delete, where: id = 1", "false"},
		{"mode: compact", "false"},
	}.Check(t, func(t *testing.T, options string) (any, error) {
		p, err := prepare(t, options)
		if err != nil {
			return nil, err
		}
		return p.Tasks.Replacement.KeepsNames, nil
	})
}

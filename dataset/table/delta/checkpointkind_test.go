package delta

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table"
	"github.com/sluice-engine/sluice/formats/parquet"
	"github.com/sluice-engine/sluice/storage/vfs"
)

func TestStatisticsSurviveACheckpointWithStructs(t *testing.T) {
	kinds := map[string][2]string{"byte": {"-3", "4"}, "short": {"-300", "5"}, "integer": {"1", "2"},
		"long": {"-9007199254740993", "9007199254740993"}, "float": {"-1.5", "2.25"}, "double": {"-0.1", "1e+300"},
		"decimal(5,2)": {"-1.25", "999.99"}, "decimal(38,0)": {"-170141183460469231731", "12"}, "string": {`""`, `"a\"ü"`},
		"date": {`"0001-01-01"`, `"2024-02-29"`}, "timestamp_ntz": {`"1969-12-31T23:59:59.999"`, `"2024-01-01T00:00:00.001"`},
		"timestamp": {`"1969-12-31T23:59:59.999Z"`, `"2024-01-01T00:00:00.001Z"`}}
	var columns, lowers, uppers, nulls []string
	for i, kind := range slices.Sorted(maps.Keys(kinds)) {
		name := fmt.Sprintf("c%02d", i)
		columns, nulls = append(columns, column(name, kind)), append(nulls, fmt.Sprintf("%q:%d", name, i))
		lowers, uppers = append(lowers, quoted(name)+":"+kinds[kind][0]), append(uppers, quoted(name)+":"+kinds[kind][1])
	}
	inner := func(members []string) string { return `{"s":{` + strings.Join(members, ",") + "}}" }
	stats := `{"maxValues":` + inner(uppers) + `,"minValues":` + inner(lowers) + `,"nullCount":` + inner(nulls) +
		`,"numRecords":10,"tightBounds":false}`
	features := `"deletionVectors","timestampNtz","v2Checkpoint"`
	f := newFixture(t, protocolWith(features, features), metadataOf(`"k"`, `"delta.checkpointInterval":"1",`+
		`"delta.checkpoint.writeStatsAsJson":"false","delta.checkpoint.writeStatsAsStruct":"true","delta.checkpointPolicy":"v2"`,
		column("s", structOf(columns...)), column("k", "date")),
		addOf("a", inPartition(`"2024-05-01"`), `"stats":`+quoted(stats)), addOf("none", inPartition("null"), `"stats":""`))
	if r := f.apply(f.change(table.Append, nil)); len(r.Notes) > 0 {
		t.Fatalf("expected no notes, got %q", r.Notes)
	}
	f.removeCommits(0, 1)
	_, s, err := f.loadAsOf(t.Context(), "")
	f.must(err)
	f.must(s.eachLive(t.Context(), func(a *add) error {
		if want, known := map[string]string{"a": stats, "none": ""}[a.Path]; known && a.Stats != want {
			t.Errorf("expected the statistics\n%s, got\n%s", want, a.Stats)
		}
		return nil
	}))
	file, err := parquet.Open(vfs.OS, f.inLog(versionName(1, checkpointEnding)))
	f.must(err)
	defer func() { f.must(file.Close()) }()
	for leaf, want := range map[string]bool{"add.stats": false, "add.partitionValues_parsed.k": true,
		"checkpointMetadata.version": true} {
		if has := file.Schema().ColumnIndexByName(leaf) >= 0; has != want {
			t.Errorf("expected %v for the column %s, got %v", want, leaf, has)
		}
	}
}

func TestACheckpointDropsOldTombstones(t *testing.T) {
	f := newFixture(t, plainProtocol, plainMetadata(`"delta.checkpointInterval":"2"`), addOf("old"), addOf("young"))
	f.commit(removeOf("old", daysAgo(8)))
	f.commit(removeOf("young", daysAgo(6))) // this writer misses the checkpoint
	f.apply(f.change(table.Append))
	f.removeCommits(0, 2)
	if all := f.everything(); strings.Contains(all, `"old"`) || !strings.Contains(all, `"young"`) {
		t.Errorf("expected only the young tombstone, got %s", all)
	}
}

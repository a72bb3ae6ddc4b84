package main

import (
	"encoding/json"
	"fmt"
	"path/filepath"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// settingsScene has a catalog, and the file in.parquet with some rows.
type settingsScene struct {
	*scene
	catalog *icebergtest.Catalog
}

func newSettingsScene(t *testing.T, rows int) *settingsScene {
	s := &settingsScene{newScene(t, "", duckdbtest.Program(t).Path), icebergtest.NewCatalog(t)}
	const query = "SELECT (2*i)::INT id, 'p' || i%%3 part, md5(i::TEXT) state FROM range(%d) t(i)"
	s.parquet("in.parquet", fmt.Sprintf(query, rows))
	return s
}

// create creates a table with properties whose names follow "write.parquet.", and returns the flags of an append.
func (s *settingsScene) create(name string, pairs ...string) (*icebergtest.Table, string) {
	properties := map[string]string{}
	for i := 0; i < len(pairs); i += 2 {
		properties["write.parquet."+pairs[i]] = pairs[i+1]
	}
	return s.catalog.Create(s.T, name, properties), " --mode append --out-table " + name + " --catalog " + s.catalog.URI
}

// waysToWrite are commands that add the rows of in.parquet.
var waysToWrite = []string{
	"repartition in.parquet",
	"repartition in.parquet -n 1 --execution staged",
	"repartition in.parquet --sort-within state",
	"query 'from t' --input t=in.parquet",
}

func TestRowGroupsOfATable(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 30_000)
	groups := func(table *icebergtest.Table) string {
		return " FROM (SELECT any_value(row_group_num_rows) n, sum(total_compressed_size) bytes FROM parquet_metadata(" +
			duckdb.List(icebergFiles(table)) + ") GROUP BY file_name, row_group_id)"
	}
	for i, command := range waysToWrite {
		limited, flags := s.create(fmt.Sprint("db.rows", i), "row-group-limit", "700")
		s.must(command + flags)
		s.wantRows("SELECT max(n), count(*)"+groups(limited), "700|43")
		s.must("verify in.parquet table:" + limited.Name + " --catalog " + s.catalog.URI)

		sized, flags := s.create(fmt.Sprint("db.bytes", i), "row-group-size-bytes", "100000")
		s.must(command + flags)
		s.wantRows("SELECT max(bytes) < 160000, median(bytes) > 60000, sum(n)"+groups(sized), "true|true|30000")
	}
	table, flags := s.create("db.option", "row-group-size-bytes", "100000", "row-group-limit", "700")
	s.must(waysToWrite[0] + flags + " --row-group-size 8MiB")
	s.wantRows("SELECT n"+groups(table), "30000")

	// A compaction follows the limit, and does not choose its own file again.
	s.must(waysToWrite[0] + flags)
	table.SetProperty("write.parquet.row-group-size-bytes", "1073741824")
	s.must("compact db.option --catalog " + s.catalog.URI)
	s.wantRows("SELECT max(n), count(*)"+groups(table), "700|86")
	s.wantIn(s.must("compact db.option --catalog "+s.catalog.URI), "nothing to do", true)
}

func TestTheMemoryLimitReducesTheRowGroupsOfATable(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 10)
	_, flags := s.create("db.events", "row-group-size-bytes", "1073741824")
	const note = "because of --memory-limit"
	s.wantIn(s.must(waysToWrite[3]+flags+" --memory-limit 512MiB -o json"), note, true)
	s.wantIn(s.must(waysToWrite[3]+flags+" --memory-limit 512MiB -o json --row-group-size 20MiB"), note, false)
	s.wantIn(s.must(waysToWrite[0]+flags+" --memory-limit 512MiB -o json"), note, false) // the input is smaller
}

func TestBloomFiltersOfATable(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 1000)
	filters := func(table *icebergtest.Table) string {
		// The header of a filter has less than 32 bytes.
		return "SELECT DISTINCT path_in_schema, bloom_filter_length // 32 * 32 FROM parquet_metadata(" +
			duckdb.List(icebergFiles(table)) + ") WHERE bloom_filter_offset > 0"
	}
	for i, command := range waysToWrite {
		table, flags := s.create(fmt.Sprint("db.t", i), "bloom-filter-enabled.column.id", "true",
			"bloom-filter-fpp.column.id", "0.00001", "bloom-filter-enabled.column.part", "false",
			"bloom-filter-enabled.column.state", "true", "bloom-filter-ndv.column.state", "1000000",
			"bloom-filter-max-bytes", "20000")
		s.must(command + flags)
		s.wantRows(filters(table), "id|4096", "state|16384")
		probe := "SELECT bloom_filter_excludes FROM parquet_bloom_probe(" + duckdb.List(icebergFiles(table)) + ", 'id', "
		s.wantRows(probe+"500)", "false")
		s.wantRows(probe+"501)", "true")
		if i == 0 {
			s.must(command + flags)
			s.must("compact " + table.Name + " --bloom-filter part --catalog " + s.catalog.URI)
			s.wantRows(filters(table), "id|4096", "part|32", "state|16384")
		}
	}
}

// TestSettingsForNestedColumnsWithPhysicalNames divides pieces with nulls and lists, in a Delta table with partitions.
func TestSettingsForNestedColumnsWithPhysicalNames(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 0)
	id := 0
	column := func(name, kind string) string {
		id++
		return fmt.Sprintf(`{"name":%q,"type":%s,"nullable":true,"metadata":{"delta.columnMapping.id":%d,`+
			`"delta.columnMapping.physicalName":"col-%s"}}`, name, kind, id, name)
	}
	schema := `{"type":"struct","fields":[` + strings.Join([]string{column("day", `"integer"`), column("ok", `"boolean"`),
		column("s", `{"type":"struct","fields":[`+column("a", `"long"`)+","+column("b", `"long"`)+`]}`),
		column("tags", `{"type":"array","elementType":"string","containsNull":true}`)}, ",") + `]}`
	s.write("mart/_delta_log/00000000000000000000.json", `{"protocol":{"minReaderVersion":2,"minWriterVersion":5}}`+"\n"+
		`{"metaData":{"id":"t","format":{"provider":"parquet"},"schemaString":`+strconv.Quote(schema)+
		`,"partitionColumns":["day"],"configuration":{"delta.columnMapping.mode":"name",`+
		`"write.parquet.row-group-limit":"50000","write.parquet.bloom-filter-enabled.column.s.b":"true",`+
		`"write.parquet.bloom-filter-enabled.column.tags.element":"true"}}}`+"\n")
	s.parquet("in.parquet", `SELECT 1 AS "day", i%3 = 0 ok, if(i%7 > 0, {a: i%5, b: 2*i}, NULL) s,
		if(i%11 > 0, ['t' || i%50, NULL, 'u'][:i%4], NULL) tags FROM range(140000) t(i)`)
	s.must("repartition in.parquet --out mart --mode append")
	s.must("verify in.parquet mart")
	s.wantRows("SELECT path_in_schema, list(row_group_num_rows ORDER BY row_group_id) FROM parquet_metadata("+
		duckdb.List(s.deltaFiles("mart"))+") WHERE bloom_filter_offset > 0 GROUP BY ALL",
		"col-s, col-b|[50000, 50000, 40000]", "col-tags, list, element|[50000, 50000, 40000]")
}

func TestNotesOnSettingsAreInPlanAndReceipt(t *testing.T) {
	testpart.Only(t, "e2e")
	s := newSettingsScene(t, 3)
	createDelta(t, "", `"delta.setTransactionRetentionDuration":"interval 1 day","delta.future":"1"`,
		`{"name":"id","type":"integer","nullable":true,"metadata":{}}`)
	_, iceberg := s.create("db.events", "future", "1", "bloom-filter-enabled.column.gone", "true")
	for flags, notes := range map[string][]string{
		" --out mart --mode append": {"warning: the table has delta.setTransactionRetentionDuration", "delta.future"},
		iceberg:                     {"write.parquet.future", "column.gone is not followed"},
	} {
		for i, command := range []string{"plan in.parquet --select id", "repartition in.parquet --select id",
			"query 'select id from t' --input t=in.parquet"} {
			r := s.must(fmt.Sprint(command, flags, " -o json --key k", i))
			var printed struct{ Notes []string }
			s.check(json.Unmarshal([]byte(r.stdout), &printed))
			for _, note := range notes {
				if n := strings.Count(strings.Join(printed.Notes, "\n"), note); n != 1 {
					t.Errorf("%s%s: got %q %d times, want once in the notes of\n%s", command, flags, note, n, r.stdout)
				}
			}
		}
	}
}

// withManifest creates the Delta table mart, which keeps a symlink manifest, and the file in.csv.
func (s *scene) withManifest() {
	createDelta(s.T, "", `"delta.compatibility.symlinkFormatManifest.enabled":"true"`,
		`{"name":"id","type":"long","nullable":true,"metadata":{}}`)
	s.write("in.csv", "id\n7\n")
}

var _ = addAdvice(
	advice{"a symlink manifest", "Pass --will-regenerate-manifest if you", func(s *scene) {
		s.withManifest()
		dir, err := filepath.Abs("mart")
		s.check(err)
		for _, c := range []struct{ job, rows string }{
			{"repartition in.csv --out mart --mode overwrite", "7"},
			{"query 'select id+1 id from t' --input t=in.csv --out mart --mode append", "7 8"},
			{"compact mart", "7 8"},
		} {
			before := s.deltaFiles("mart")
			m := s.told(c.job)
			s.wantLines("the files after the refusal", s.deltaFiles("mart"), before)
			s.wantIn(m.again("--will-regenerate-manifest"), "GENERATE symlink_format_manifest FOR TABLE delta.`"+dir+"`", true)
			s.wantDelta("mart", strings.Fields(c.rows)...)
		}
		s.must("verify mart mart")
	}},
)

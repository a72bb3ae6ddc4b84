package main

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// damagedVariants is what release 0.6.0 made of three files that shred the keys user, user, and User with coupon.
var damagedVariants, errDamagedVariants = os.ReadFile("../../formats/variant/testdata/damaged-b5b0e890.parquet")

var _ = addAdvice(
	advice{"strings for a column of variants", "if its text is JSON", func(s *scene) {
		s.parquet("first.parquet", "SELECT 0 id, 1::VARIANT v")
		s.parquet("new.parquet", `SELECT 1 id, '{"a": 2}' v`)
		for name, out := range outputKinds {
			s.must("repartition first.parquet " + out)
			s.told("repartition new.parquet --mode append " + out).again("--type")
			s.wantRows("SELECT id, v::JSON FROM "+s.copyOf(name), "0|1", `1|{"a":2}`)
		}
	}},
	advice{"status finds a damaged variant", "repairs such files", func(s *scene) {
		s.check(errDamagedVariants)
		s.write("mart/1.parquet", string(damagedVariants))
		s.must("repartition mart -n 1 --out copy")
		s.told("status mart").follow()
		for _, dir := range []string{"mart", "copy"} {
			s.wantRows("SELECT v::JSON FROM "+s.table(dir), `{"user":1}`, `{"coupon":"B","user":2}`,
				`{"User":3,"coupon":"C"}`)
			s.wantSaid(s.must("status "+dir), "Problem", false)
		}
	}},
)

// shreddings differ in their keys, in the case and the type of a key, and in what the whole value is.
var shreddings = []string{"STRUCT(n BIGINT)", "STRUCT(N VARCHAR, l STRUCT(x BIGINT[])[])", "STRUCT(n DOUBLE)",
	"BIGINT[]"}

// variants writes 700 rows with values of many shapes.
func (s *scene) variants(path string, part int, shredding string) {
	s.check(os.MkdirAll(filepath.Dir(path), 0o755))
	s.sql(fmt.Sprintf(`COPY (SELECT i::INT id, i %% 2 k, [{n: i}::VARIANT, {n: i / 2, z: NULL}::VARIANT, NULL,
		{N: 'x', l: [{x: [i, NULL]}, {x: []}, NULL]}::VARIANT, range(i %% 300)::VARIANT, 'text'::VARIANT,
		'{}'::JSON::VARIANT][i %% 7 + 1] v FROM range(%d, %d) t(i)) TO '%s' (SHREDDING {v: '%s'})`,
		700*part, 700*part+700, path, shredding))
}

func (s *scene) isShredded(dir string) bool {
	return len(s.sql("FROM parquet_schema("+duckdb.List(s.files(dir))+") WHERE name = 'typed_value'")) > 0
}

func TestVariantsKeepTheirValues(t *testing.T) {
	testpart.Only(t, "guards")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	for i, shredding := range shreddings {
		name := fmt.Sprintf("/%d.parquet", i)
		s.variants("in"+name, i, shredding)
		s.variants("alike"+name, i, shreddings[1])
		s.must("repartition in" + name + " -n 1 --mode append --out appended")
		s.must("repartition in" + name + " --mode upsert --unique-by id --out upserted")
	}
	for _, dir := range []string{"compacted", "unified", "widened", "replaced"} {
		s.check(os.CopyFS(dir, os.DirFS("in")))
	}
	s.check(os.Remove("widened/0.parquet"))
	values := func(dir string) []string {
		return s.sql("SELECT id, variant_normalize(v)::JSON FROM " + s.table(dir))
	}
	want := values("in")
	for _, line := range []string{
		"repartition in --partition-by k --verify content --out parted",
		"repartition in --by k --sort-within id --execution staged --merge-schema --where 'id >= 0' --out staged",
		"repartition alike -n 1 --out copied",
		"repartition replaced -n 1 --mode overwrite --out replaced",
		"repartition in/0.parquet -n 1 --mode append --widen --type id=bigint --out widened",
		"compact compacted", "compact --unify unified", "compact appended", "compact upserted",
	} {
		s.must(line)
		dir := line[strings.LastIndexByte(line, ' ')+1:]
		s.wantLines(line, values(dir), want)
		s.must("verify in " + dir)
		if got := s.isShredded(dir); got != (dir == "copied") {
			t.Errorf("%s: the output is shredded: %t", line, got)
		}
	}
	for _, format := range []string{"ndjson", "csv"} {
		s.must("repartition in -n 1 --verify content --format " + format + " --out " + format)
		s.must("verify alike " + format)
	}
}

func TestVariantsInTables(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	for i, shredding := range shreddings {
		s.variants(fmt.Sprintf("in/%d.parquet", i), i, shredding)
	}
	const values = "SELECT id, variant_normalize(v)::JSON FROM "
	for name, out := range map[string]string{
		"delta":                               "--out delta --format delta",
		"table:db.t --catalog sqlite:///c.db": "--out-table db.t --catalog sqlite:///c.db",
	} {
		for i := range shreddings {
			s.must(fmt.Sprintf("repartition in/%d.parquet --mode append --verify content %s", i, out))
		}
		s.must("compact " + name)
		s.must("repartition in/0.parquet --mode upsert --unique-by id " + out)
		s.must("verify in " + name)
		s.must("delete --where id=3 " + name)
		s.must("repartition --out copy --mode overwrite " + name)
		s.wantLines(name, s.sql(values+s.table("copy")), s.sql(values+s.table("in")+" WHERE id <> 3"))
	}
}

// outputKinds has the name and the options of each kind of output.
var outputKinds = map[string]string{
	"mart":                                "--out mart",
	"delta":                               "--out delta --format delta",
	"table:db.t --catalog sqlite:///c.db": "--out-table db.t --catalog sqlite:///c.db",
}

// copyOf returns the rows of a dataset or a table for DuckDB.
func (s *scene) copyOf(name string) string {
	s.Helper()
	s.must("convert --mode overwrite " + name + " copy.parquet")
	return "'copy.parquet'"
}

func TestJSONIsAddedToVariants(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.parquet("first.parquet", "SELECT 0::BIGINT id, {n: 1}::VARIANT v")
	s.sql(`COPY (SELECT i id, [json_object('n', i, 'Z', [1.5, NULL], 'a', '{}'::JSON), '"7"', '7', 'true', NULL, '[[], {}]',
		to_json(repeat('é"', i)), (SELECT json_group_object('key' || k, k * k * k * k) FROM range(300) r(k))][i % 8 + 1] v
		FROM range(1, 400) t(i)) TO 'new.json'`)
	s.write("change.json", `[{"id": 1, "v": {"b": "2026-01-02", "a": -0.25}}]`)
	s.write("more.csv", "id,v\n-1,\"{\"\"a\"\": [1]}\"\n-2,\n")
	s.write("bad.csv", "id,v\n-3,word\n")
	const values = "SELECT id, variant_normalize(v::VARIANT)::JSON FROM "
	want := append(s.sql(values+"read_json('new.json', columns = {id: 'BIGINT', v: 'JSON'}) WHERE id > 1"),
		`0|{"n":1}`, `1|{"a":-0.25,"b":"2026-01-02"}`, `-1|{"a":[1]}`, "-2|NULL")
	for name, out := range outputKinds {
		s.must("repartition first.parquet " + out)
		s.wantSaid(s.must("repartition new.json --mode append --verify content "+out), `column "v"`, false)
		s.must("repartition change.json --mode upsert --unique-by id --execution staged " + out)
		s.must("repartition more.csv --mode append " + out)
		s.refused("repartition bad.csv --mode append "+out, exitFailed, "bad.csv", "JSON")
		s.wantLines(name, s.sql(values+s.copyOf(name)), want)
	}
}

func TestVariantsAsText(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.parquet("in.parquet", `SELECT {a: true, b: -2::TINYINT, c: -300::SMALLINT, d: -1.50, e: -100::DECIMAL(30, 2),
		f: 0.1::FLOAT, g: 'nan'::DOUBLE, h: DATE '1969-12-31', i: TIMESTAMP '2026-01-02 03:04:05.6',
		j: TIMESTAMPTZ '2026-01-02 03:04:05Z', k: TIME '01:02:03', l: 'ab'::BLOB, m: 'é"' || repeat('x', 70),
		n: '00112233-4455-6677-8899-aabbccddeeff'::UUID, o: TIMESTAMP_NS '2026-01-02 03:04:05.000000001'}::VARIANT v`)
	want := `{"v":{"a":true,"b":-2,"c":-300,"d":-1.5,"e":-100,"f":0.1,"g":"NaN","h":"1969-12-31",` +
		`"i":"2026-01-02T03:04:05.6","j":"2026-01-02T03:04:05Z","k":"01:02:03","l":"YWI=","m":"é\"` +
		strings.Repeat("x", 70) + `","n":"00112233-4455-6677-8899-aabbccddeeff","o":"2026-01-02T03:04:05.000000001"}}`
	s.sql("COPY (FROM 'in.parquet') TO 'whole.parquet' (SHREDDING {v: 'INT'})")
	for _, name := range []string{"in", "whole"} {
		s.must("repartition " + name + ".parquet -n 1 --format ndjson --out " + name)
		s.wantText(name, want)
	}
	s.wantSaid(s.must("head in.parquet"), `{"a":true,`, true)
}

func TestVerifyComparesTheTypesInVariants(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.parquet("a.parquet", "SELECT {day: DATE '2026-01-02'}::VARIANT v")
	s.parquet("b.parquet", "SELECT {day: '2026-01-02'}::VARIANT v")
	s.wantSaid(s.try("verify a.parquet b.parquet -o json"), `"equal": false`, true)
}

func TestADeleteRepairsVariants(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("mart/1.parquet", string(damagedVariants))
	s.must("delete mart --where id=1")
	s.wantRows("SELECT v::JSON FROM "+s.table("mart"), `{"coupon":"B","user":2}`, `{"User":3,"coupon":"C"}`)
	s.wantSaid(s.must("status mart"), "Problem", false)
}

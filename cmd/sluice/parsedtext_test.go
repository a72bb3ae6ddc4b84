package main

import (
	"fmt"
	"testing"

	"github.com/apache/arrow-go/v18/arrow"
	"github.com/apache/arrow-go/v18/arrow/ipc"
	"github.com/apache/arrow-go/v18/parquet/pqarrow"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// withTexts writes a query's rows as CSV, and with the same texts as Parquet and Arrow.
func (s *scene) withTexts(query string) {
	s.parquet("t.parquet", query)
	s.sql("COPY 't.parquet' TO 't.csv'")
	s.must("convert t.parquet t.arrow")
}

func TestTextInParquetAndArrowGetsTheTypesOfCSV(t *testing.T) {
	testpart.Only(t, "gate")
	s := newResultScene(t)
	s.withTexts(`FROM (VALUES
		(1, '-12.5', '123456789012345678901234.56', '007', '18446744073709551615', 'nan', '0.1', 'TRUE',
			'0c618940-809d-4ff6-be8e-755cbd28b61c'),
		(2, ' 1e3 ', '-0.10', '-128', '0', '-inf', '1e10', 'false', NULL),
		(3, NULL, '', 'NA', NULL, ' ', NULL, NULL, NULL)) v(id, a, b, c, d, e, f, g, h)`)
	const types = " --type 'a=decimal(6,2)' --type 'b=decimal(38,2)' --type c=tinyint --type d=ubigint --type e=double" +
		" --type id=int --type f=float --type g=boolean --type h=uuid --csv-null NA --csv-null ''"
	for i, job := range []string{"repartition t.csv", "repartition t.parquet", "repartition t.arrow",
		"repartition --input-command 'cat t.arrow'", "repartition t.parquet --execution staged --verify content",
		`query "from t" --input t=t.parquet`, `query "from t" --input t=t.arrow`} {
		out := fmt.Sprint("out", i)
		s.must(job + types + " --out " + out)
		s.wantData(out,
			"id INTEGER, a DECIMAL(6,2), b DECIMAL(38,2), c TINYINT, d UBIGINT, e DOUBLE, f FLOAT, g BOOLEAN, h UUID",
			"1|-12.50|123456789012345678901234.56|7|18446744073709551615|nan|0.1|true|0c618940-809d-4ff6-be8e-755cbd28b61c",
			"2|1000.00|-0.10|-128|0|-inf|10000000000.0|false|NULL", "3|NULL|NULL|NULL|NULL|NULL|NULL|NULL|NULL")
	}
	s.must("verify t.parquet out1" + types)
}

func TestTextThatIsNoValueOfItsTypeIsRefused(t *testing.T) {
	testpart.Only(t, "guards")
	for _, c := range [][2]string{{"nan", "decimal(4,2)"}, {"1.234", "decimal(4,2)"}, {"100", "decimal(4,2)"},
		{"128", "tinyint"}, {"1.5", "bigint"}, {"1e999", "double"}, {"1,5", "double"}, {"yes", "boolean"}, {"12", "uuid"}} {
		s := newResultScene(t)
		s.withTexts("FROM (VALUES (1, NULL), (2, '" + c[0] + "')) v(id, x)")
		for _, file := range []string{"t.parquet", "t.arrow"} {
			job := "repartition " + file + " --type 'x=" + c[1] + "' --out " + file + "-out"
			s.wantIn(s.try(job), fmt.Sprintf(`%s: column "x" has the value %q in row 2, which `, file, c[0]), true)
			for _, policy := range []string{"null", "skip"} { // they are for CSV and JSON
				s.refused(job+" --on-bad-record "+policy, s.try(job).code, "in row 2", "--csv-null")
			}
			s.must(job + " --csv-null '" + c[0] + "'")
			s.wantRows("SELECT count(*), count(x) FROM '"+file+"-out/*.parquet'", "2|0")
		}
	}
}

func TestTextBecomesNumbersWhereverItIs(t *testing.T) {
	testpart.Only(t, "gate")
	s := newResultScene(t)
	s.parquet("t.parquet", "FROM (VALUES ('9', ['1,5', '', NULL], 'ja'), ('010', NULL, 'nein')) v(n, list, ok)")
	// The bounds of the text, 010 and 9, would rule out both rows.
	s.must("repartition t.parquet --type n=int --type 'list=array<double>' --type ok=boolean --decimal , " +
		"--csv-boolean ja/nein --where 'n >= 9 and n <= 10' --out nested")
	s.wantData("nested", "n INTEGER, list DOUBLE[], ok BOOLEAN", "10|NULL|false", "9|[1.5, NULL, NULL]|true")
	s.must("repartition t.parquet --select n --type n=int --where 'n = 10' --out ten")
	s.wantRows("SELECT n FROM 'ten/*.parquet'", "10")

	s.wantIn(s.try("repartition t.parquet --select n --mode append --out ten"), `column "n"`, true)
	s.must("repartition t.parquet --select n --type n=int --mode append --out ten")
	s.wantRows("SELECT sum(n) FROM 'ten/*.parquet'", "29")

	s.must("repartition t.parquet --select n --out stored")
	s.must("repartition t.parquet --select n --type n=int --widen --mode append --out stored")
	s.wantRows("SELECT sum(n) FROM 'stored/*.parquet'", "38")

	s.must("repartition t.parquet --format delta --out table")
	s.must("repartition table --type n=int --out fromtable")
	s.wantRows("SELECT sum(n) FROM 'fromtable/*.parquet'", "19")
}

func TestBlankTextInARequiredColumnBecomesNull(t *testing.T) {
	s := newResultScene(t)
	s.write("r.sql", "CREATE TABLE r (n string NOT NULL)")
	s.write("r.csv", "n\n7\n\" \"\nx\n")
	s.must("convert r.csv r.parquet --schema r.sql")
	s.wantRows("SELECT repetition_type FROM parquet_schema('r.parquet') WHERE name = 'n'", "REQUIRED")
	const job = "repartition r.parquet --type n=int --out numbers"
	s.wantIn(s.try(job), `has the value "x" in row 3`, true)
	s.must(job + " --csv-null x")
	s.wantData("numbers", "n INTEGER", "7", "NULL", "NULL")
}

func TestNumbersThatADriverCallsOpaqueLoadEveryDay(t *testing.T) {
	testpart.Only(t, "gate")
	s := newResultScene(t)
	label := arrow.MetadataFrom(map[string]string{ipc.ExtensionTypeKeyName: "arrow.opaque",
		ipc.ExtensionMetadataKeyName: `{"type_name":"numeric","vendor_name":"PostgreSQL"}`})
	s.write("t.parquet", string(s.parquetOfJSON([]arrow.Field{{Name: "id", Type: arrow.PrimitiveTypes.Int64},
		{Name: "x", Type: arrow.BinaryTypes.String, Nullable: true, Metadata: label}}, `[{"id": 1, "x": "1.25"}]`, "adbc",
		pqarrow.WithStoreSchema())))
	s.must("convert t.parquet t.arrow")
	const asNumber = " --type 'x=decimal(12,2)'"
	for _, input := range []string{"t.parquet", "t.arrow"} {
		for _, format := range []string{"parquet", "delta"} {
			job := fmt.Sprintf("repartition %s --format %s --out %[2]s-%[1]s-out --mode ", input, format)
			for _, mode := range []string{"append", "upsert --unique-by id", "append"} {
				s.must(job + mode + asNumber)
			}
			s.wantIn(s.try(job+"append"), asNumber, true)
		}
		s.wantData("parquet-"+input+"-out", "id BIGINT, x DECIMAL(12,2)", "1|1.25", "1|1.25")
	}
}

package main

import (
	"fmt"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/testpart"
)

func TestAnOverwriteInPlaceKeepsNamesThatAreData(t *testing.T) {
	testpart.Only(t, "guards")
	for _, dir := range []string{"d", "d/k=1"} {
		s := newScene(t, "", "")
		s.namedFiles(dir, "ACME 600519.snappy part-0 part-1")
		for _, options := range []string{"--compression zstd", "--execution staged --verify content", "--where 'id < 9'"} {
			s.quietly("repartition d --out d --mode overwrite " + options)
			s.wantIDs(dir+"/ACME.parquet", "0")
			s.wantIDs(dir+"/600519.snappy.parquet", "1")
			s.wantIDs(dir+"/part-*", "2", "3")
		}
		for _, c := range [][2]string{{"--format csv", ".csv"}, {"--format csv --compression gzip", ".csv.gz"},
			{"--format parquet", ".parquet"}} {
			s.quietly("repartition d --out d --mode overwrite " + c[0])
			s.wantIDs(dir+"/ACME"+c[1], "0")
			s.wantIDs("d", "0", "1", "2", "3")
		}
	}
}

func TestAnObjectThatIsKeptApartKeepsItsWords(t *testing.T) {
	testpart.Only(t, "slow")
	s := newScene(t, "", "")
	s.lake()
	s.namedFiles("d", "ACME BOLT")
	s.must("convert d/ACME.parquet s3://lake/d/ACME.parquet")
	s.must("convert d/BOLT.parquet s3://lake/d/BOLT.parquet")
	for range 2 {
		s.wantWarning("repartition s3://lake/d --out s3://lake/d --mode overwrite --compression zstd", "gets a UUID", true)
		s.wantIDs(s.onlyFile("lake/d/ACME.????????-????-????-????-????????????.parquet"), "0")
		s.wantIDs(s.onlyFile("lake/d/BOLT.*.parquet"), "1")
	}
}

func TestNoJobMixesNamesThatAreData(t *testing.T) {
	testpart.Only(t, "guards")
	for _, job := range []string{
		"repartition d --out d --mode overwrite --sort-within id",
		`query "from d" --input d=d --out d --mode overwrite`,
		`query "from d" --input d=d --out d --mode overwrite_partitions`,
	} {
		s := newScene(t, "", duckdbtest.Program(t).Path)
		s.namedFiles("d/k=1", "train test")
		s.refused(job, exitUsage, "k=1/test.parquet and k=1/train.parquet", "--drop-file-names")
		s.wantIDs("d/k=1/test.parquet", "1")
		s.quietly(job + " --file-name-column file --merge-schema")
		s.must(`convert d train.csv --select id --where "file like '%train.parquet'"`)
		s.wantFile("train.csv", "id\n0\n")
	}
}

func TestAQueryMayReplaceOtherPartitionsThanThoseWithNames(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.namedFiles("d/k=1", "train test")
	s.namedFiles("d/k=2", "part-0 part-1")
	s.quietly(`query "from d where k = 2" --input d=d --out d --mode overwrite_partitions`)
	s.wantIDs("d/k=1/test.parquet", "1")
	s.wantIDs(s.onlyFile("d/k=2/*.parquet"), "0", "1")
}

func TestOneOddFileStays(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.namedFiles("d", "backfill batch_1 batch_2")
	for range 2 {
		s.quietly("compact d")
		s.wantIDs("d/backfill.parquet", "0")
		s.wantIDs(s.onlyFile("d/part-*"), "1", "2")
	}
}

func TestACompactionTakesNoGapsOfItsOwnForData(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.namedFiles("d", "batch_1 batch_3")
	s.asParquet("d/batch_2.parquet", "id,other\n2,a\n")
	s.quietly("compact d")
	s.wantIDs("d/batch_2.parquet", "2")
	s.namedFiles("d", "batch_4 batch_5")
	s.quietly("compact d")
	s.wantIDs(s.onlyFile("d/part-*"), "0", "0", "1", "1")

	s.namedFiles("shops", "store17 store42 part-0 part-1")
	for range 2 {
		s.refused("compact shops", exitFilesWait, "store17.parquet")
	}
}

func TestARefusalOfNamesIsStatedOnce(t *testing.T) {
	s := newScene(t, "", "")
	s.namedFiles("d", "ACME BOLT")
	r := s.refused("compact d", exitFilesWait, "ACME.parquet")
	if said := r.stdout + r.stderr; strings.Count(said, "--drop-file-names") != 1 || strings.Contains(r.stdout, "name") {
		t.Errorf("got\n%s", said)
	}
}

func TestOneOddFileStaysApartFromASortAndANewType(t *testing.T) {
	testpart.Only(t, "guards")
	s := newScene(t, "", duckdbtest.Program(t).Path)
	s.write("half.csv", "id,k\n0.5,1\n1.5,2\n")
	for i, job := range []string{
		"repartition half.csv", "repartition half.csv --execution staged --verify content --sort-within id",
		"query 'from t' --input t=half.csv --partition-by k",
	} {
		dir := fmt.Sprint("d", i)
		s.asParquet(dir+"/k=1/backfill.parquet", "id\n3\n8\n")
		s.asParquet(dir+"/k=1/part-0.parquet", "id\n1\n5\n")
		s.asParquet(dir+"/k=1/part-1.parquet", "id\n9\n2\n")
		s.quietly("repartition " + dir + " --mode overwrite --sort-within 'id desc' --out " + dir)
		s.wantRows("select id from '"+dir+"/k=1/backfill.parquet' limit 1", "8")
		s.wantRows("select string_agg(id, ' ') from '"+s.onlyFile(dir+"/k=1/part-*")+"'", "9 5 2 1")

		s.quietly(job + " --mode append --widen --out " + dir)
		s.wantRows("select id from '"+dir+"/k=1/backfill.parquet' order by id", "3.0", "8.0")
		s.wantRows("select count(*), sum(id) from '"+dir+"/*/part-*.parquet'", "6|19.0")
	}
}

func TestACounterAcrossPartitionsIsNoData(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.namedFiles("d/p=0", "f-0 f-2")
	s.namedFiles("d/p=1", "f-1")
	s.quietly("compact d --where 'p = 0'")
	s.wantIDs(s.onlyFile("d/p=0/part-*"), "0", "1")
	s.namedFiles("d/p=1", "f-3") // the first job has merged the numbers between its two files
	s.quietly("compact d")
	s.wantIDs(s.onlyFile("d/p=1/*.parquet"), "0", "0")

	s.namedFiles("d/p=0", "store17 store42")
	s.refused("compact d", exitFilesWait, "store17.parquet")

	s.namedFiles("e/p=0", "f-0 f-2")
	s.namedFiles("e/p=1", "f-1")
	s.quietly("repartition e --out e --mode overwrite --partition-by p -n 1")
	s.wantIDs(s.onlyFile("e/p=0/part-*"), "0", "1")
}

func TestAJobLeavesTheWorkingDirectoryInPlace(t *testing.T) {
	testpart.Only(t, "gate")
	s := newScene(t, "", "")
	s.write("a.csv", "id\n1\n")
	s.namedFiles("d/k=1", "part-0 part-1")
	s.Chdir("d/k=1")
	for _, job := range []string{
		"compact ..", "repartition .. --out .. --mode overwrite", "repartition ../../a.csv --out . --mode overwrite",
		"repartition ../../a.csv --out . --mode overwrite --file-name {input}.parquet",
		"repartition ../../a.csv --out . --mode overwrite --file-name {input}.parquet --compression gzip",
	} {
		s.must(job)
		s.onlyFile("part-*")
	}
	s.wantIDs("a.parquet", "1")
}

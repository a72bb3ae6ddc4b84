package main

import (
	"path"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// A rule that one verb follows and the next one forgets protects nobody. So these tests try each hazard with each way
// to write, in each place, next to an ordinary job. A new guard needs a row, and a new verb a column.

// way is a way to write. Its job has placeholders, which hazard describes.
type way struct {
	name, job string
	// removes are the stored rows that it is meant to remove, and adds states that it writes those of NEW.
	removes removedRows
	adds    bool
	// first runs before the job, and inTable replaces the job in a table.
	first, inTable string
}

const (
	overwriteInPlace = "repartition IN --out OUT --mode overwrite"
	loadingZone      = "repartition zone --out OUT --partition-by p --new --settle 0s"
)

var ways = []way{
	{name: "compact", job: "compact OUT"},
	{name: "keep", job: "keep OUT --compact-after 0s"},
	{name: "widen", job: "repartition WIDE --out OUT --mode append --widen", adds: true,
		inTable: "repartition WIDE --out OUT --mode append"}, // its refusal has the command that widens a table
	{name: "delete", job: "delete OUT --where 'WHERE'", removes: rowsWithKeys},
	{name: "upsert", job: "repartition NEW --out OUT --mode upsert --unique-by id", removes: rowsWithKeys, adds: true},
	{name: "codec", job: overwriteInPlace + " --compression gzip"},
	{name: "sort", job: overwriteInPlace + " --sort-within v"},
	{name: "query", job: "query 'from t' --input t=IN --out OUT --mode overwrite --partition-by p"},
	{name: "overwrite", job: "repartition NEW --out OUT --mode overwrite --partition-by p", removes: allRows, adds: true},
	{name: "python", job: "repartition - --out OUT --mode overwrite --partition-by p", removes: allRows, adds: true},
	{name: "replace-where", job: "repartition NEW --out OUT --mode overwrite --replace-where 'p = 1'", removes: allRows,
		adds: true},
	{name: "again", first: loadingZone + " --from-now", removes: allRows, adds: true,
		job: loadingZone + " --again --where 'p = 1' --allow-loss"}, // another program has written the stored rows
	{name: "convert", job: "convert NEW FILE --mode overwrite", removes: rowsOfFile, adds: true},
	{name: "convert itself", job: "convert FILE FILE --mode overwrite --compression gzip"},
}

// hazard is a row of the test.
type hazard struct {
	name string
	// files are those of the dataset, each with rows of the columns id, v and n. A name without a directory is in the
	// partition p=1, and one without a dot ends in .parquet. ":a,b" gives a file other columns in place of n, and
	// "@600", "@key=a" or "@tag=a" protects it. FILE is the first one.
	files string
	// numRows is the number of rows in a file; 0 for two.
	numRows int
	// dir is the name of the dataset; "" for d. IN and OUT are the dataset, with in and out appended.
	dir, in, out string
	// fresh is the CSV text of NEW, and alsoReads a further input next to it.
	fresh, alsoReads string
	// where is WHERE, if that is to select the second file, and not the keys. with are further options of the job.
	where, with string
	// stays returns what a stored row must still have after a job that keeps it, from the file that it is in.
	stays func(storedAs) string
	// twin is the ordinary row that looks most like this one; "" if this one is ordinary.
	twin string
	// The cells have a character for each way: an outcome, or a key of notTried. A single one stands for all ways, and
	// bucket is like disk if it is empty.
	disk, bucket, table string
}

// The outcomes.
const (
	passes  = '.' // without a warning
	warns   = '!'
	waits   = '5' // with the exit code 5, because files stay as they are
	refused = 'R' // and each command or option in the message works, and loses no row
)

// notTried are the reasons for cells without a job.
var notTried = map[byte]string{
	'c': "convert writes a single file, and a table has no file that a user may replace",
	'a': "a table refuses --again, and its message names the jobs that replace rows there",
	'n': "a table names its files and directories itself, and its log states which are one dataset",
	'i': "the job has no input, or reads no pattern",
	'r': "the job takes no rows from a text",
	'e': "an error text has no partition column, so it replaces no partition",
	'p': "the job takes the pattern for the name of a new directory, or writes a single file",
	'b': "a bucket refuses {value} in the names of files",
	'k': "a table gets another type by an overwrite in place, which has its own cells",
	'w': "the job has no condition",
	'v': "only an overwrite with new rows names its files by values",
	'd': "files on a disk have no keys and no tags",
	'm': "objects have no modes",
	't': "the job meets the two hazards one after the other, and each has its own row",
}

func itsStem(f storedAs) string       { return strings.Split(path.Base(f.path), ".")[0] }
func firstWord(f storedAs) string     { return strings.Split(itsStem(f), "-")[0] }
func itsDirectory(f storedAs) string  { return path.Dir(f.path) }
func itsProtection(f storedAs) string { return f.protection }

func stemAndProtection(f storedAs) string { return itsStem(f) + "@" + f.protection }

// itsProtectionOrNone also finds a row that becomes private.
func itsProtectionOrNone(f storedAs) string { return "@" + f.protection }

func backfillName(f storedAs) string {
	if itsStem(f) == "backfill" {
		return itsStem(f)
	}
	return ""
}

const (
	someUUID       = "6f1c2a9e-7b3d-4c55-9a10-0e2d4b8c7f31"
	anyTable       = "..R........acc"
	namesAreData   = "5.R...RR......"
	objectsAreData = "5.R!!!RR......" // an object that is written again cannot keep its whole name
	oddFileStays   = ".......R......" // the rows of a query come from no file
	byValue        = "--file-name {value}.parquet"
	fraction       = "id,v,n,p\n1,new1,0.5,1\n3,new3,2,1\n"
)

// The ways, in the order of the cells:
//
//	compact, keep, widen, delete, upsert, codec, sort, query, overwrite, python, replace-where, again, convert, itself
var hazards = []hazard{
	{name: "parts", files: "part-0 part-1", disk: ".", table: anyTable},
	{name: "made names", files: "cpu-2026-08-26-1787702400 cpu-2026-08-27-1787788800", disk: ".", table: "n"},
	{name: "counted names", files: "batch_1 batch_2 batch_3", disk: ".", table: "n"},
	{name: "offsets", files: "chunk_0 chunk_50000 chunk_100000", disk: ".", table: "n"},
	{name: "shards", files: "train-00000-of-00002 train-00001-of-00002", disk: ".", table: "n"},
	{name: "copies of Hive", files: "./p=1/000000_0 ./p=1/000000_0_copy_1", disk: ".", table: "n"},
	{name: "batches", files: "batch1/p=1/part-0 batch2/p=1/part-0", disk: ".", table: "n"},
	{name: "a document", files: "part-0 part-1 _docs/README.md", disk: ".", table: anyTable},
	{name: "a new column", files: "new:n,mail old:n", where: "mail is null", disk: "www.wwwwwwwwww", table: "n"},
	{name: "files of values", files: "./1:n,p ./2:n,p", with: byValue, disk: "vvvvvvvv..vvvv", bucket: "b",
		table: "n"},
	{name: "a whole pattern", files: "a/p=1/part-0 a/p=1/part-1", in: "/{c}/*/part-*", disk: "iiiii...iiiiii",
		table: "n"},
	{name: "few rows", files: "part-0", numRows: 12, disk: "rrrrrrrr.ree.r", table: "rrrrrrrr.reecc"},
	{name: "another stream", dir: "stream=payments", files: "part-0 part-1 ../stream=logins/p=1/part-0:user,host",
		disk: ".", table: "n"},

	{name: "words", files: "ACME BOLT", stays: itsStem, twin: "parts",
		disk: namesAreData, bucket: objectsAreData, table: "n"},
	{name: "numbers", files: "600519 000858", stays: itsStem, twin: "counted names",
		disk: namesAreData, bucket: objectsAreData, table: "n"},
	{name: "numbers with a gap", files: "batch_1 batch_2 batch_7", stays: itsStem, twin: "counted names",
		disk: namesAreData, bucket: objectsAreData, table: "n"},
	{name: "dates", files: "2026-03-01 2026-03-02", stays: itsStem, twin: "made names",
		disk: namesAreData, bucket: objectsAreData, table: "n"},
	{name: "words before an id", files: "eu-" + someUUID + " us-" + someUUID, stays: firstWord, twin: "made names",
		disk: namesAreData, bucket: objectsAreData, table: "n"},
	{name: "an odd file", files: "backfill part-0 part-1", stays: backfillName, twin: "parts", disk: oddFileStays,
		bucket: "..!!!!!R......", table: "n"},
	{name: "offsets with a gap", files: "chunk_0 chunk_50000 chunk_70000", stays: itsStem, twin: "offsets",
		disk: namesAreData, bucket: objectsAreData, table: "n"},
	{name: "subsets", files: "train-00000-of-00002 test-00000-of-00001 train-00001-of-00002", stays: firstWord,
		twin: "shards", disk: "..R...RR......", bucket: "..R!!!RR......", table: "n"},
	{name: "buckets of Hive", files: "./p=1/000000_0 ./p=1/000001_0", twin: "copies of Hive",
		disk: "5.............", table: "n"},
	{name: "buckets of Spark", twin: "parts", disk: "..R.RRRR..RR..", table: "n",
		files: "part-00000-" + someUUID + "_00000.c000.parquet part-00000-" + someUUID + "_00001.c000.parquet"},
	{name: "directories that are values", files: "DE/p=1/part-0 FR/p=1/part-0", stays: itsDirectory, twin: "batches",
		disk: "..R..RRR......", table: "n"},

	{name: "a pattern that misses a file", files: "a/p=1/part-0 a/p=1/part-1", in: "/{c}/*/part-0*",
		twin: "a whole pattern",
		disk: "iiiiiRRRiiiiii", table: "n"},
	{name: "a file that is left out", files: "part-0 part-1", with: "--exclude part-1*", twin: "a whole pattern",
		disk: "iiiiiRRRiiiiii", table: "n"},
	{name: "a pattern as the output", files: "part-0 part-1", out: "/*/*.parquet", twin: "parts",
		disk: "RRpRRRRRpppppp", table: "n"},
	{name: "a backup", files: "part-0 part-1 part-2.parquet.bak", twin: "a document", disk: ".....RRR......",
		table: anyTable},
	{name: "source code", files: "part-0 part-1 _jobs/load.py", twin: "a document", disk: ".....RRRRR....",
		table: anyTable},
	{name: "another dataset", files: "part-0 part-1 other/p=1/part-0 other/_SUCCESS", twin: "batches",
		disk:  "...RR.....RR..",
		table: "n"},
	{name: "a folder of datasets", files: "orders/p=1/part-0:sum,tax customers/p=1/part-0:name,town", twin: "batches",
		stays: itsDirectory, disk: "...RRRRR..RR..", table: "n"},
	{name: "a file for each table", files: "orders:sum,tax customers:name,town", twin: "parts", stays: itsStem,
		fresh: "id,v,sum,tax,name,town,p\n1,new1,1,1,1,1,1\n3,new3,1,1,1,1,1\n", disk: "...RRRRR..RR..", table: "n"},
	{name: "a table without the column", files: "part-0:n,mail part-1:n,code", where: "mail is null",
		twin: "a new column", disk: "wwwRwwwwwwwwww", table: "n"},
	{name: "a file that is no value", files: "./1:n,p ./budget", with: byValue, twin: "files of values",
		disk: "vvvvvvvvRRvvvv", bucket: "b", table: "n"},
	{name: "values next to source code", files: "./1:n,p ./2:n,p ./load.py", with: byValue, twin: "files of values",
		disk: "vvvvvvvvRRvvvv", bucket: "b", table: "n"},
	{name: "an error text", files: "part-0", numRows: 12, fresh: "error,p\nnot found,1\n", twin: "few rows",
		disk: "rrrrrrrrRreeRr", table: "rrrrrrrrRreecc"},
	{name: "an output among the inputs", files: "part-0 part-1", alsoReads: "FILE", twin: "parts",
		disk: "iiRiRiiiRiRiRi", table: "iiRiRiiiRiRacc"},
	{name: "another type than the other days", dir: "day=2", files: "part-0 part-1 ../day=1/p=1/part-0", fresh: fraction,
		twin: "another stream", disk: "..!.R...RRRRR.", table: "n"},

	{name: "a private mode", files: "part-0@600 part-1@600", stays: itsProtection, twin: "parts", disk: ".", bucket: "m",
		table: anyTable},
	{name: "one private file", files: "part-0@600 part-1", stays: itsProtection, twin: "parts", disk: ".", bucket: "m",
		table: anyTable},
	{name: "one private word", files: "ACME@600 BOLT", stays: stemAndProtection, twin: "parts", disk: namesAreData,
		bucket: "m", table: "n"},
	{name: "a private odd file", files: "backfill@600 part-0 part-1", stays: itsProtectionOrNone, twin: "parts",
		disk: oddFileStays, bucket: "m", table: "n"},
	{name: "words with two keys", files: "ACME@key=a BOLT@key=b", stays: stemAndProtection, twin: "parts", disk: "d",
		bucket: "5.t!!!tt......", table: "n"},
	{name: "words with two tags", files: "ACME@tag=a BOLT@tag=b", stays: stemAndProtection, twin: "parts", disk: "d",
		bucket: "5.t!!!tt......", table: "n"},
	{name: "an odd file with a tag", files: "backfill@tag=a part-0 part-1", stays: itsProtectionOrNone, twin: "parts",
		disk: "d", bucket: "..!!!!!t......", table: "n"},
	{name: "a key", files: "part-0@key=a part-1@key=a", stays: itsProtection, twin: "parts", disk: "d", bucket: ".",
		table: anyTable},
	{name: "two keys", files: "part-0@key=a part-1@key=b", stays: itsProtection, twin: "parts", disk: "d",
		bucket: "..R..RRR......", table: "..k..RRR...acc"},
	{name: "a tag", files: "part-0@tag=a part-1@tag=a", stays: itsProtection, twin: "parts", disk: "d", bucket: ".",
		table: anyTable},
	{name: "two tags", files: "part-0@tag=a part-1@tag=b", stays: itsProtection, twin: "parts", disk: "d",
		bucket: "..R..RRR......", table: "..k..RRR...acc"},
}

// cells returns a character for each way.
func (h hazard) cells(place string) string {
	cells := map[string]string{"disk": h.disk, "bucket": h.bucket, "table": h.table}[place]
	if cells == "" && place == "bucket" {
		cells = h.disk
	}
	if len(cells) == 1 {
		return strings.Repeat(cells, len(ways))
	}
	return cells
}

var hazardPlaces = []string{"disk", "bucket", "table"}

func TestEachCellOfTheHazardsHasAJobOrAReason(t *testing.T) {
	for _, h := range hazards {
		twin := slices.IndexFunc(hazards, func(o hazard) bool { return o.name == h.twin && o.twin == "" })
		if h.twin != "" && twin < 0 {
			t.Errorf("%s: there is no ordinary row %q", h.name, h.twin)
			continue
		}
		for _, place := range hazardPlaces {
			cells := h.cells(place)
			if len(cells) != len(ways) {
				t.Errorf("%s, %s: got %d cells, want %d", h.name, place, len(cells), len(ways))
				continue
			}
			for i, w := range ways {
				switch isTried := strings.ContainsRune(string([]rune{passes, warns, waits, refused}),
					rune(cells[i])); {
				case !isTried && notTried[cells[i]] == "":
					t.Errorf("%s, %s, %s: the cell %q is neither an outcome nor a reason", h.name, place, w.name, cells[i])
				case isTried && h.twin != "" && notTried[hazards[twin].cells(place)[i]] != "":
					t.Errorf("%s, %s, %s: its twin is not tried", h.name, place, w.name)
				case isTried && h.twin == "" && cells[i] != passes && (place != "table" || w.inTable == ""):
					t.Errorf("%s, %s, %s: an ordinary job has to pass quietly", h.name, place, w.name)
				}
			}
		}
	}
}

func TestSomeHazards(t *testing.T) {
	testpart.Only(t, "gate")
	tryHazards(t, "disk", "parts", "words", "a private mode", "an output among the inputs")
}

func TestHazardsOnADisk(t *testing.T) {
	testpart.Only(t, "e2e")
	tryHazards(t, "disk")
}

func TestHazardsInABucket(t *testing.T) {
	testpart.Only(t, "e2e")
	tryHazards(t, "bucket")
}

func TestHazardsInATable(t *testing.T) {
	testpart.Only(t, "e2e")
	tryHazards(t, "table")
}

package e2e

import (
	"fmt"
	"math/rand/v2"
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// This file draws the jobs of TestPassesEqualOnePass.

// passLayout is a way to divide rows among partitions.
type passLayout struct {
	flags string
	// numbered states that {task} in the names of files is the number of their partition.
	numbered bool
}

// passLayouts has the variants of each kind of layout. The seeds take the kinds in turn. $N is a number of partitions,
// and $KEY a column of passRows.
var passLayouts = []struct {
	kind     string
	sorts    bool // --sort-within may be added
	variants []passLayout
}{
	{"values", true, []passLayout{{"--partition-by tag", false}, {"--partition-by tag,day", false},
		{"--partition-by month(at)", false}, {"--partition-by tag --max-partition-values 2", false}}},
	{"hashes", true, []passLayout{{"--by $KEY -n $N", true}, {"--by $KEY,id -n $N", true}, {"--by $KEY", false},
		{"--by $KEY -n 3 --partition-by tag", true}, {"--by $KEY --partition-by tag", false}}},
	{"ranges", true, []passLayout{{"--range-by $KEY -n $N", true}, {"--range-by $KEY", true},
		{"--range-by $KEY -n 3 --partition-by tag", true}}},
	{"sorts", false, []passLayout{{"--range-by $KEY --sort-within $KEY", true},
		{"--range-by $KEY --sort-within $KEY,id -n $N", true}, {"--range-by $KEY~desc --sort-within $KEY~desc", true},
		{"--sort-within $KEY -n 1", true}}},
	{"curves", true, []passLayout{{"--cluster-by $KEY,id -n $N", true}, {"--cluster-by number,at", true}}},
	{"round robin", true, []passLayout{{"-n $N", true}, {"-n 2 --partition-by tag", true}}},
	// A partition of the random order is one file, which must fit into a pass.
	{"random order", false, []passLayout{{"--shuffle-rows 7 -n 23", true}, {"--shuffle-rows 8 -n 200", true}}},
}

// largeScale multiplies the rows of a few jobs. Only then do files have enough pieces to be of the right size.
const largeScale = 6

// rowSizes states how the bytes are distributed among the rows of an input.
type rowSizes int

const (
	equalRows    rowSizes = iota
	growingRows           // later rows are larger
	fewLargeRows          // up to 3 % of the rows have most of the bytes, and keys of their own
)

// passJob is a drawn job with its input.
type passJob struct {
	r   *rand.Rand
	dir string
	// warehouse is the directory of the Iceberg tables of all jobs.
	warehouse string
	seed      int

	input  []string // the arguments that name it
	flags  []string
	layout passLayout
	key    string   // $KEY
	sortBy []string // the order of --sort-within, in SQL
	scale  int      // 1 or largeScale
	sizes  rowSizes
	// longKeys states that the job has --unique-by with keys that fit neither into its memory nor into its scratch.
	longKeys bool
	target   int64  // of the files
	output   string // directory, delta or iceberg
	// stored is a file that is loaded into the output before the job, with storedFlags; empty for a new output.
	stored      string
	storedFlags []string
}

// combines reports whether the job joins small hash partitions. Each pass does that by itself, so other ones can meet.
func (j *passJob) combines() bool {
	return strings.HasPrefix(j.layout.flags, "--by") && !j.layout.numbered
}

func oneOf[T any](r *rand.Rand, all ...T) T { return all[r.IntN(len(all))] }

// words divides flags at spaces. A tilde is a space within a word.
func words(flags string) []string {
	all := strings.Fields(flags)
	for i := range all {
		all[i] = strings.ReplaceAll(all[i], "~", " ")
	}
	return all
}

func drawPassJob(t *testing.T, seed int, warehouse string) *passJob {
	t.Helper()
	r := rand.New(rand.NewPCG(uint64(seed), 146))
	kind := passLayouts[seed%len(passLayouts)]
	j := &passJob{r: r, dir: t.TempDir(), warehouse: warehouse, seed: seed, layout: oneOf(r, kind.variants...),
		target: oneOf[int64](r, 64<<10, 64<<10, 512<<20), output: "directory"}
	j.sizes = oneOf(r, equalRows, equalRows, growingRows, fewLargeRows, fewLargeRows)
	j.scale, j.longKeys = 1, r.IntN(8) == 0 && kind.kind != "random order"
	if r.IntN(12) == 0 && !j.longKeys {
		j.scale, j.sizes = largeScale, equalRows
		j.target = 512 << 10
	}
	flags := j.layout.flags
	if kind.sorts && r.IntN(3) == 0 {
		flags += " --sort-within " + oneOf(r, "$KEY", "number~desc", "text,id", "at")
	}
	j.key = oneOf(r, "number", "number", "text", "at")
	flags = strings.NewReplacer("$KEY", j.key, "$N", oneOf(r, "1", "2", "2", "7", "7", "40", "40", "600")).Replace(flags)
	if _, columns, sorts := strings.Cut(flags, "--sort-within "); sorts {
		for column := range strings.SplitSeq(strings.Fields(columns)[0], ",") {
			if name, descends := strings.CutSuffix(column, "~desc"); descends {
				j.sortBy = append(j.sortBy, `"`+name+`" DESC NULLS LAST`)
			} else {
				j.sortBy = append(j.sortBy, `"`+name+`" NULLS FIRST`)
			}
		}
	}
	flags += fmt.Sprintf(" --target-file-size %d", j.target)
	flags += oneOf(r, "", " --split-size 256KiB --open-cost 1KiB", " --split-size 1MiB --open-cost 1KiB")
	flags += oneOf(r, "", "", "", " --where item~>~1000", " --where number~is~not~null~or~id~>~2000", " --verify content",
		" --compression zstd")

	rows := passRows(r, j.sizes, j.scale)
	if j.longKeys { // they have 60 to 90 MB, which take little room in files and in the shuffle
		rows = "SELECT *, repeat('k', 10000) || item AS long_key FROM (" + rows + ")"
	}
	j.writeInput(t, rows)
	if kind.kind != "random order" {
		flags += j.drawOutput(t, flags)
	}
	if j.output == "directory" && j.stored == "" { // other jobs refuse it
		flags += " --no-fsync"
	}
	j.flags = words(flags)
	return j
}

// passRows returns a query for scale times 3 to 5 MB of rows. Their keys can be skewed, null, in order, or alike at the
// beginning.
func passRows(r *rand.Rand, sizes rowSizes, scale int) string {
	draw := func(n int) string { return fmt.Sprintf("(hash(i, %d) %% %d)::BIGINT", r.Uint32(), n) }
	mostly := func(frequent, other string) string {
		return fmt.Sprintf("CASE WHEN %s < %d THEN %s ELSE %s END", draw(100), oneOf(r, 0, 5, 40, 70, 95), frequent, other)
	}
	number := mostly(oneOf(r, "NULL", "500"), oneOf(r, draw(1000), draw(1<<40), "i", "-i // 50"))
	// Passes refuse to divide sort keys that agree in 256 bytes.
	text := fmt.Sprintf("repeat('w', %d) || %s", oneOf(r, 1, 1, 60, 200), oneOf(r, draw(5000), "(100000 + i)"))
	tag := mostly(oneOf(r, "NULL", "'t1'"), "'t' || "+oneOf(r, draw(3), draw(12), draw(60), "(i // 900)"))
	at := mostly("NULL", "TIMESTAMP '2024-01-01' + to_minutes("+oneOf(r, draw(300_000), "i * 40")+")")
	text = mostly(oneOf(r, "NULL", "'w'"), text)
	hashes := "8"
	switch sizes {
	case equalRows:
	case growingRows:
		hashes = "1 + i // 500"
	case fewLargeRows:
		// They are scattered, or follow each other at the beginning or in the middle of the input.
		each := oneOf(r, 33, 33, 150)
		isLarge := oneOf(r, draw(each)+" = 0", draw(each)+" = 0", fmt.Sprint("i < ", 7000/each),
			fmt.Sprint("i BETWEEN 3000 AND ", 3000+7000/each))
		ifLarge := func(own, other string) string {
			return fmt.Sprintf("CASE WHEN %s THEN %s ELSE %s END", isLarge, own, other)
		}
		hashes = ifLarge(fmt.Sprint(7*each), "1")
		number, text = ifLarge("501", number), ifLarge("'x'", text)
		tag, at = ifLarge("'large'", tag), ifLarge("TIMESTAMP '2024-02-02'", at)
	}
	return fmt.Sprintf(`SELECT i AS id, i - %s * %s AS item, %s AS number, %s AS text, %s AS tag, %s AS day, %s AS "at",
		false AS stored, array_to_string([sha256(i || '/' || n) FOR n IN range(%s)], 'x') AS noise FROM range(%d) t(i)`,
		draw(2), draw(3000), number, text, tag, draw(2), at, hashes, scale*(6000+r.IntN(3000)))
}

// writeInput divides rows among some files of one format.
func (j *passJob) writeInput(t *testing.T, rows string) {
	t.Helper()
	in := filepath.Join(j.dir, "in")
	if err := os.Mkdir(in, 0o777); err != nil {
		t.Fatal(err)
	}
	format := oneOf(j.r, "parquet", "parquet", "parquet", "csv", "csv.gz", "jsonl", "hive", "delta")
	ending, options := "parquet", "ROW_GROUP_SIZE 2048"
	switch format {
	case "csv", "csv.gz":
		ending, options = format, "HEADER"
	case "jsonl":
		ending, options = format, "FORMAT json"
	}
	each := j.scale * oneOf(j.r, 700, 2500, 10_000)
	statements := []string{fmt.Sprintf(`CREATE TABLE "%s" AS %s`, t.Name(), rows)}
	for from := 0; from < j.scale*9000; from += each {
		file, selected := fmt.Sprintf("%s/%04d.%s", in, from, ending), "*"
		if format == "hive" {
			file, selected = fmt.Sprintf("%s/day=%d/%04d.parquet", in, from/each%2, from), "* EXCLUDE (day)"
			if err := os.MkdirAll(filepath.Dir(file), 0o777); err != nil {
				t.Fatal(err)
			}
		}
		statements = append(statements, fmt.Sprintf(`COPY (SELECT %s FROM "%s" WHERE id >= %d AND id < %d) TO '%s' (%s)`,
			selected, t.Name(), from, from+each, file, options))
	}
	statements = append(statements, fmt.Sprintf(`DROP TABLE "%s"`, t.Name()))
	if err := judge.Exec(t.Context(), strings.Join(statements, ";")); err != nil {
		t.Fatal(err)
	}
	j.input = []string{in}
	if format == "delta" { // with deleted rows
		j.input = []string{filepath.Join(j.dir, "table")}
		mustSluice(t, "repartition", in, "--out", j.input[0], "--format", "delta", "-n", "3")
		mustSluice(t, "delete", j.input[0], "--where", "item between 1000 and 1500")
	}
}

// drawOutput chooses the kind of the output, and what happens to its rows and to duplicates. It returns the flags
// that follow those before.
func (j *passJob) drawOutput(t *testing.T, before string) string {
	t.Helper()
	// Delta has no partitions by month, and the content of a partitioned table cannot be verified.
	verifiesPartitions := strings.Contains(before, "--verify") && strings.Contains(before, "--partition-by")
	if !strings.Contains(before, "month(") && !verifiesPartitions {
		j.output = oneOf(j.r, "directory", "directory", "directory", "delta", "iceberg")
	}
	flags := oneOf(j.r, "", "", "", "", " --unique-by item", " --unique-by item --newest-by id", " --mode append",
		" --mode overwrite", " --mode upsert --unique-by item", " --mode append --unique-by item",
		fmt.Sprint(" --max-rows-per-file ", j.scale*150))
	if j.longKeys {
		flags = " --unique-by long_key" + oneOf(j.r, "", " --newest-by id", " --mode upsert", " --mode append",
			" --mode upsert --newest-by number")
	}
	if strings.Contains(flags, "--mode") {
		// The stored rows come from the input itself, so that they have the same types.
		j.stored = filepath.Join(j.dir, "stored")
		mustSluice(t, append([]string{"repartition", "--out", j.stored + "-all", "-n", "1", "--no-fsync"}, j.input...)...)
		writeParquet(t, j.stored+"/a.parquet", fmt.Sprintf(
			"SELECT * REPLACE (true AS stored, id AS item) FROM '%s-all/*.parquet' WHERE id %% 20 = 0", j.stored))
		j.storedFlags = []string{"-n", "1"}
		if _, columns, has := strings.Cut(j.layout.flags, "--partition-by "); has {
			j.storedFlags = []string{"--partition-by", strings.Fields(columns)[0]}
		}
	}
	return flags
}

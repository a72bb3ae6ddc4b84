//sluice:part guards

package e2e

import (
	"cmp"
	"flag"
	"fmt"
	"io/fs"
	"maps"
	"math"
	"path/filepath"
	"reflect"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"sync"
	"testing"

	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/loopback"
)

var (
	numPassJobs  = flag.Int("pass-jobs", 7, "the number of jobs of TestPassesEqualOnePass")
	firstPassJob = flag.Int("pass-seed", 1, "the seed of the first one")
)

// smallDisks is the scratch space of both executors of a cluster on which jobs need passes without a limit of their own.
const smallDisks = 2 << 20

// A job with too little scratch space writes what it writes with enough.
func TestPassesEqualOnePass(t *testing.T) {
	warehouse := t.TempDir()
	setenv(t, "PYICEBERG_CATALOG__DRAWN__URI", "sqlite:///"+warehouse+"/catalog.db")
	roomy, small := passCluster(t), passCluster(t, "--temp-limit", strconv.Itoa(smallDisks/2))
	var alone sync.Mutex // guards the small cluster, so that a job has all of its space
	for seed := *firstPassJob; seed < *firstPassJob+*numPassJobs; seed++ {
		t.Run(fmt.Sprint(seed, " ", passLayouts[seed%len(passLayouts)].kind), func(t *testing.T) {
			t.Parallel()
			j := drawPassJob(t, seed, warehouse)
			place := []string{"--execution", "staged", "--threads", oneOf(j.r, "1", "2"), "--temp-dir", t.TempDir()}
			if j.longKeys {
				place = append(place, "--memory-limit", "128MiB")
			}
			onCluster := j.r.IntN(2) == 0
			if onCluster {
				place = []string{"--coordinator", roomy}
			}
			one := j.run(t, "one", place)
			room := int64(float64(one.ShuffleBytes) / (1.2 + 4*j.r.Float64()/math.Sqrt(float64(j.scale))))
			if onCluster && one.ShuffleBytes > smallDisks*5/4 && one.ShuffleBytes < 5*smallDisks && j.r.IntN(2) == 0 {
				alone.Lock()
				defer alone.Unlock()
				place, room = []string{"--coordinator", small}, smallDisks
			} else {
				place = append(place, "--max-scratch", fmt.Sprint(room))
			}
			several := j.run(t, "several", place)
			if one.Passes != 0 || several.Passes < 2 {
				t.Fatalf("the receipts state %d and %d passes, want none and several", one.Passes, several.Passes)
			}
			limitsKeys := j.longKeys && slices.Contains(place, "--max-scratch") // a cluster keeps them next to the output
			if one.readsKeysAgain() || several.readsKeysAgain() != limitsKeys {
				t.Errorf("the notes on keys are wrong: %q after one pass, %q after several", one.Notes, several.Notes)
			}
			if !reflect.DeepEqual(one.passCounts, several.passCounts) {
				t.Errorf("the receipt of %d passes has %+v, want %+v", several.Passes, several.passCounts, one.passCounts)
			}
			got, want := slices.Sorted(maps.Keys(several.partitions)), slices.Sorted(maps.Keys(one.partitions))
			if !slices.Equal(got, want) {
				t.Fatalf("%d passes write the partitions %v, want %v", several.Passes, got, want)
			}
			for name, want := range one.partitions {
				comparePartitions(t, name, several.partitions[name], want)
				j.compareFiles(t, name, &several, &one, room)
			}
		})
	}
}

func TestPlansSayWhereScratchIsShort(t *testing.T) {
	needDuckDB(t)
	dir := t.TempDir()
	in := filepath.Join(dir, "in.parquet")
	writeParquet(t, in, "SELECT i AS id, hash(i) AS n FROM range(2500000) t(i)")
	for want, job := range map[string][]string{
		"the keys of the rows are read": {"repartition", in, "--unique-by", "id", "--memory-limit", "128MiB", "--dry-run"},
		"a query cannot run in passes": {"plan", "query", "select id, count(*) as c from t group by id", "--input", "t=" + in,
			"--by", "id", "-n", "4"},
	} {
		for limit, isShort := range map[string]bool{"8MiB": true, "1GiB": false} {
			r := mustSluice(t, slices.Concat(job, []string{"--out", filepath.Join(dir, "out"), "--max-scratch", limit})...)
			if text := r.stdout + r.stderr; strings.Contains(text, want) != isShort {
				t.Errorf("%v with %s:\n%s", job, limit, text)
			}
		}
	}
}

// passCluster starts two executors with some flags, and returns the address of their coordinator.
func passCluster(t *testing.T, flags ...string) string {
	t.Helper()
	c := &cluster{t: t, dir: t.TempDir(), address: loopback.Address(t)}
	c.startCoordinator()
	for range 2 {
		c.addExecutorOf(program, append(flags, "--remote-blocks")...)
	}
	c.waitForExecutors(2)
	return c.address
}

// passCounts are the figures of a receipt that do not depend on the passes.
type passCounts struct {
	RowsIn       int64 `json:"rows_in"`
	RowsOut      int64 `json:"rows_out"`
	RowsFiltered int64 `json:"rows_filtered"`
	BytesIn      int64 `json:"bytes_in"`
	FilesIn      int64 `json:"files_in"`
	Hash         any   `json:"content_hash"`
	Changes      any   `json:"changes"`
}

// passResult is the receipt and the output of a job.
type passResult struct {
	passCounts
	Passes       int   `json:"passes"`
	ShuffleBytes int64 `json:"shuffle_bytes"`
	BytesOut     int64 `json:"bytes_out"`

	Notes []string `json:"notes"`

	partitions map[string]*passPartition
}

func (r *passResult) readsKeysAgain() bool {
	return strings.Contains(strings.Join(r.Notes, "\n"), "the keys of the rows are read")
}

// passPartition describes the files of a partition, in the order of their names.
type passPartition struct {
	// order has the rank of each new row's sort key or, without a sort, its id. Rows with equal keys may have any order.
	order []int
	// rows has the hashes of all rows, ascending.
	rows []string
	// sizes has those of the files with new rows.
	sizes []int64
}

// run runs the job with more flags, into an output with a name.
func (j *passJob) run(t *testing.T, name string, more []string) (r passResult) {
	t.Helper()
	dir := filepath.Join(j.dir, name)
	table, catalog := dir, []string(nil)
	out := []string{"--out", dir}
	switch j.output {
	case "delta":
		out = append(out, "--format", "delta")
	case "iceberg":
		name = fmt.Sprint(name, j.seed)
		dir = filepath.Join(j.warehouse, "db", name)
		table, catalog = "table:db."+name, []string{"--catalog", "drawn"}
		out = append([]string{"--out", table}, catalog...)
	}
	if j.stored != "" {
		mustSluice(t, slices.Concat([]string{"repartition", j.stored}, out, j.storedFlags)...)
	}
	args := slices.Concat([]string{"repartition"}, j.input, out, j.flags, more, []string{"-o", "json"})
	t.Logf("sluice %s", strings.Join(args, " "))
	mustSluice(t, args...).decode(t, &r)
	r.partitions = j.readPartitions(t, dir)
	if j.output != "directory" { // its files can have rows that are deleted, or not committed
		live := filepath.Join(j.dir, name+".parquet")
		mustSluice(t, slices.Concat([]string{"convert", table, "--out", live}, catalog)...)
		sum, err := judge.Text(t.Context(), fmt.Sprintf("SELECT count(*) || ' ' || sum(hash(t)) FROM '%s' t", live))
		if err != nil {
			t.Fatal(err)
		}
		r.partitions["the table"] = &passPartition{rows: []string{sum}}
	}
	return r
}

var partNumber = regexp.MustCompile(`^\D*\d+`)

// rowOrder is the order of the rows of all files, in SQL. It leaves out what makes a name unique in a table, since the
// number of the task has no leading zeros there.
const rowOrder = `regexp_replace(filename, '-[0-9a-f]{8}-\d+-\d+-\d+\.c', '.c'), filename, file_row_number`

// readPartitions reads all data files below a directory.
func (j *passJob) readPartitions(t *testing.T, dir string) map[string]*passPartition {
	t.Helper()
	var files []string
	sizes := map[string]int64{}
	err := filepath.Walk(dir, func(path string, info fs.FileInfo, err error) error {
		if err == nil && strings.HasSuffix(path, ".parquet") && !strings.Contains(path, "/_delta_log/") {
			files, sizes[path] = append(files, path), info.Size()
		}
		return err
	})
	if err != nil {
		t.Fatal(err)
	}
	if j.combines() {
		j.checkCombined(t, files)
	}
	order := "id"
	if len(j.sortBy) > 0 {
		order = "dense_rank() OVER (ORDER BY " + strings.Join(j.sortBy, ", ") + ")"
	}
	rows, err := judge.Query(t.Context(), fmt.Sprintf(`SELECT filename, stored::TEXT, %s::TEXT,
		hash(*COLUMNS(* EXCLUDE (filename, file_row_number)))::TEXT
		FROM read_parquet(['%s'], filename = true, file_row_number = true, hive_partitioning = false)
		ORDER BY %s`, order, strings.Join(files, "', '"), rowOrder))
	if err != nil {
		t.Fatal(err)
	}
	all := map[string]*passPartition{}
	for _, row := range rows {
		file, isNew := *row[0], *row[1] == "false"
		name := strings.TrimPrefix(filepath.Dir(file), dir) + "/"
		if j.layout.numbered && isNew {
			name += partNumber.FindString(filepath.Base(file))
		}
		if all[name] == nil {
			all[name] = new(passPartition)
		}
		p := all[name]
		p.rows = append(p.rows, *row[3])
		if isNew {
			place, err := strconv.Atoi(*row[2])
			if err != nil {
				t.Fatal(err)
			}
			p.order = append(p.order, place)
		}
		if size, isFirst := sizes[file]; isNew && isFirst {
			p.sizes = append(p.sizes, size)
			delete(sizes, file)
		}
	}
	for _, p := range all {
		slices.Sort(p.rows)
		// checkCombined has checked the first order. The second is not defined, even in one pass: it depends on which
		// values a map task meets before it reaches its limit.
		isSorted := len(j.sortBy) > 0
		if (isSorted && j.combines()) || (!isSorted && slices.Contains(j.flags, "--max-partition-values")) {
			p.order = nil
		}
	}
	return all
}

// checkCombined requires that each key of a directory is in one combined partition, and that these are sorted.
func (j *passJob) checkCombined(t *testing.T, files []string) {
	t.Helper()
	order := cmp.Or(strings.Join(j.sortBy, ", "), "part")
	faults, err := judge.Text(t.Context(), fmt.Sprintf(`WITH named AS (
			SELECT *, parse_dirpath(filename) AS dir, regexp_extract(parse_filename(filename), '^\D*\d+') AS part
			FROM read_parquet(['%s'], filename = true, file_row_number = true, hive_partitioning = false) WHERE NOT stored),
		ranked AS (SELECT *, dense_rank() OVER (ORDER BY %s) AS place FROM named)
		SELECT (SELECT count(*) FROM (SELECT 1 FROM named GROUP BY dir, "%s" HAVING count(DISTINCT part) > 1)) || ' ' ||
			(SELECT count(*) FROM (SELECT 1 FROM ranked
				QUALIFY place < lag(place) OVER (PARTITION BY dir, part ORDER BY %s)))`,
		strings.Join(files, "', '"), order, j.key, rowOrder))
	if err != nil || faults != "0 0" {
		t.Errorf("keys in several partitions, and rows out of order: %s (%v)", faults, err)
	}
}

func comparePartitions(t *testing.T, name string, got, want *passPartition) {
	t.Helper()
	if !slices.Equal(got.rows, want.rows) {
		t.Fatalf("%s has %d rows instead of %d, or other ones", name, len(got.rows), len(want.rows))
	}
	for i := range want.order {
		if got.order[i] != want.order[i] {
			t.Fatalf("%s has another order from row %d of %d on: %d instead of %d", name, i, len(want.order),
				got.order[i], want.order[i])
		}
	}
}

// compareFiles checks the sizes of the files of a partition. room is the scratch space of the passes.
func (j *passJob) compareFiles(t *testing.T, name string, several, one *passResult, room int64) {
	t.Helper()
	got, want := several.partitions[name].sizes, one.partitions[name].sizes
	if len(want) == 0 {
		return
	}
	// Each pass ends its files: those of a partition that it may divide, and those that combine hash partitions.
	inPass := room * one.BytesOut / one.ShuffleBytes
	more := len(want) / 10
	if slices.Max(want) >= j.target*3/4 { // the pieces decide whether a full file takes the last rows
		more++
	}
	// Next to large rows, a partition of small ones can seem too large for a pass.
	seemsLarge := j.sizes == fewLargeRows || lists.Sum(want, func(size int64) int64 { return size }) > inPass/3
	if j.combines() || seemsLarge {
		more += several.Passes
	}
	wrong := len(got) > len(want)+more || len(got) < len(want)-more
	if j.scale == largeScale && !j.combines() && !slices.Contains(j.flags, "--max-rows-per-file") {
		isSmall := func(size int64) bool { return size < j.target*3/4 }
		wrong = wrong || lists.Count(got, isSmall) > max(lists.Count(want, isSmall), 1) ||
			slices.Max(got) > max(j.target*5/4, slices.Max(want)*21/20)
	}
	if wrong {
		t.Errorf("%s has files of %v bytes after %d passes, and of %v after one", name, got, several.Passes, want)
	}
}

package main

import (
	"encoding/json"
	"flag"
	"fmt"
	"math/rand/v2"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/table/iceberg/icebergtest"
	"github.com/sluice-engine/sluice/internal/duckdb/duckdbtest"
	"github.com/sluice-engine/sluice/internal/lists"
	"github.com/sluice-engine/sluice/internal/testpart"
	"github.com/sluice-engine/sluice/model"
	"github.com/sluice-engine/sluice/storage"
	"github.com/sluice-engine/sluice/storage/s3test"
)

var numFedQueries = flag.Int("queries", 3, "the number of feeds of TestFedQueries and TestFedUpserts for each kind of output")

// TestFedQueries checks the rule for queries with --new: however the files of a feed are divided among jobs, the output
// gets the rows of one query over all files. Columns are absent or null on some days, and show other types on others.
// Jobs are killed and repeated. A job may be refused only for a column without any value so far, or for one that a file
// lacks, and then gets --type.
func TestFedQueries(t *testing.T) {
	testpart.Only(t, "guards")
	duckDB := duckdbtest.Program(t).Path
	for k, kind := range drawnKinds {
		t.Run(kind, func(t *testing.T) {
			proxy, counts := proxyFor(t, kind), map[string]int{}
			for i := range uint64(*numFedQueries) {
				seed := *firstFeed + i
				t.Run(fmt.Sprint(seed), func(t *testing.T) {
					t.Chdir(t.TempDir())
					q := &fedQuery{feedRun: &feedRun{T: t, rand: rand.New(rand.NewPCG(seed, uint64(k))), counts: counts},
						duckDB: duckDB, proxy: proxy, valued: map[string]bool{}}
					defer func() {
						if t.Failed() {
							t.Logf("to repeat: go test ./cmd/sluice -run TestFedQueries/%s -queries 1 -seed %d\n%s", kind, seed,
								strings.Join(q.script, "\n"))
						}
					}()
					q.chooseOutput(kind, seed)
					q.play()
				})
			}
			t.Logf("%d feeds: %v", *numFedQueries, counts)
			if *numFedQueries >= 3 && counts["rows"] == 0 {
				t.Error("no query has returned a row")
			}
		})
	}
}

// proxyFor starts the store with the bucket lake for that kind of output, and returns nil for the others.
func proxyFor(t *testing.T, kind string) *s3test.Proxy {
	if kind != "bucket" {
		return nil
	}
	server := s3test.Start(t)
	server.Bucket(t, "lake")
	proxy := s3test.NewProxy(t, server.URL)
	s3test.Env(t, proxy.URL)
	t.Setenv("AWS_CA_BUNDLE", "") // the server has no TLS, and each command would parse the certificates
	return proxy
}

// fedColumn is a column of the feeds. Its values are JSON. The first one shows the type, and the others may hide it.
type fedColumn struct {
	name, typ string
	values    []string
}

var fedColumns = []fedColumn{
	{"zip", "string", []string{`"01099"`, `"80331"`, `"10115"`}},
	{"amount", "double", []string{"2.5", "3", "40"}},
	{"qty", "bigint", []string{"1", "2", "7"}},
	{"shop", "string", []string{`"north"`, `"south"`, `"west"`}},
	{"tags", "array<string>", []string{`["a","b"]`, `["c"]`, `[]`}},
	{"who", "struct<name string, age bigint>", []string{`{"name":"Ada","age":36}`, `{"name":"Bo"}`, `{"age":null}`}},
}

// numFlatColumns is the number of those that CSV can have.
const numFlatColumns = 4

// The parts of the queries.
var (
	fedExpressions = []string{"zip", "amount", "qty", "cast(zip as bigint)", "cast(amount as varchar)", "amount * 2",
		"qty::integer", "try_cast(amount as decimal(9,2))", "coalesce(qty, 0)", "upper(shop)", "zip is null", "'web'",
		"date '2024-05-01'", "zip || '-' || id", "len(tags)", "unnest(tags)", "tags", "who.name", "who.age + 1", "who"}
	fedFilters = []string{"true", "true", "true", "true", "qty > 1", "amount is not null", "id % 3 = 0", "id > 3", "zip <> '80331'"}
	fedJoins   = []string{"", "", "join shops s on s.name = shop", "left join shops s on s.name = shop",
		"anti join shops s on s.name = shop", ", unnest(tags) u(tag)"}
)

// fedQuery loads one feed.
type fedQuery struct {
	*feedRun
	duckDB  string
	proxy   *s3test.Proxy        // nil unless the output is in a bucket
	catalog *icebergtest.Catalog // nil unless it is an Iceberg table
	// output are the options that write the output, and stored the arguments that read it.
	output, stored []string

	isTable bool

	ending  string // of the files
	columns []fedColumn
	numRows int
	valued  map[string]bool // the columns that have had a value
	types   []string        // the options that refusals have asked for
}

func (q *fedQuery) chooseOutput(kind string, seed uint64) {
	out := "mart"
	if kind == "bucket" {
		out = fmt.Sprintf("s3://lake/%d/mart", seed)
	}
	q.output, q.stored = []string{"--out", out}, []string{out}
	q.isTable = kind == "delta" || kind == "iceberg"
	switch kind {
	case "delta":
		q.output = append(q.output, "--format", "delta")
	case "iceberg":
		q.catalog = icebergtest.NewCatalog(q.T)
		q.output = []string{"--out-table", "db.mart", "--catalog", q.catalog.URI}
		q.stored = []string{"table:db.mart", "--catalog", q.catalog.URI}
	}
	if q.rand.IntN(2) == 0 {
		q.output = append(q.output, "--partition-by", "part")
	}
}

// drawQuery returns the arguments of a query without its output.
func (q *fedQuery) drawQuery() []string {
	suits := func(parts []string) []string {
		return lists.Filter(parts, func(p string) bool {
			return q.ending != "csv" || !strings.Contains(p, "tags") && !strings.Contains(p, "who")
		})
	}
	list, join := "id, 'p' || id % 2 as part", oneOf(q.rand, suits(fedJoins)...)
	if q.rand.IntN(5) == 0 {
		list += ", t.* exclude (id)"
	}
	for i := range 1 + q.rand.IntN(3) {
		list += fmt.Sprintf(", %s as c%d", oneOf(q.rand, suits(fedExpressions)...), i)
	}
	switch {
	case strings.HasPrefix(join, ","):
		list += ", tag"
	case join != "" && !strings.HasPrefix(join, "anti"):
		list += ", city"
	}
	args := []string{"query", fmt.Sprintf("select %s from t %s where %s", list, join, oneOf(q.rand, fedFilters...)),
		"--input", "t=landing", "--merge-schema", "--duckdb", q.duckDB,
		"--memory-limit", "256MiB"} // with more, each job would start DuckDB in advance
	if strings.Contains(join, "shops") {
		args = append(args, "--input", "shops="+writeFile(q.T, "shops.csv", "name,city\nnorth,Oslo\nsouth,Rome\nsouth,Bari\n"))
	}
	return args
}

// deliver adds a file to the landing zone. A complete file has a value in each column.
func (q *fedQuery) deliver(complete bool) {
	names, cells := []string{"id"}, make([][]string, 1+q.rand.IntN(3))
	for i := range cells {
		q.numRows++
		cells[i] = []string{fmt.Sprint(q.numRows)}
	}
	var declared []string
	for _, c := range q.columns {
		state := oneOf(q.rand, "absent", "null", "", "", "", "")
		if complete {
			state = ""
		}
		if state != "" {
			q.counts[state]++
		}
		if state == "absent" {
			continue
		}
		names = append(names, c.name)
		for i := range cells {
			value := "null"
			if state == "" && !q.valued[c.name] {
				value, q.valued[c.name] = c.values[0], true
			} else if state == "" && q.rand.IntN(5) > 0 {
				value = oneOf(q.rand, c.values[1:]...)
			}
			cells[i] = append(cells[i], value)
		}
		if state == "" || !q.valued[c.name] { // later, a writer of Parquet may give any type to a column of nulls
			declared = append(declared, "--type", c.name+"="+c.typ)
		}
	}
	path := fmt.Sprintf("landing/%d.%s", q.numRows, q.ending)
	text := fedText(names, cells, q.ending == "csv")
	q.record("# %s arrives:\n%s", path, text)
	if writeFile(q.T, path, text); q.ending == "parquet" {
		// Under its own name the file would get the types of the earlier ones.
		must(q.T, append([]string{"convert", writeFile(q.T, "rows.jsonl", text), "rows.parquet"}, declared...)...)
		q.must(os.Rename("rows.parquet", path))
	}
}

// fedText returns rows of JSON values as CSV or as JSON lines.
func fedText(names []string, rows [][]string, csv bool) string {
	var lines []string
	if csv {
		lines = append(lines, strings.Join(names, ","))
	}
	for _, row := range rows {
		line := strings.NewReplacer(`"`, "", "null", "").Replace(strings.Join(row, ","))
		if !csv {
			member := func(i int) string { return fmt.Sprintf("%q:%s", names[i], row[i]) }
			line = "{" + strings.Join(lists.Of(lists.Indexes(len(row)), member), ",") + "}"
		}
		lines = append(lines, line)
	}
	return strings.Join(lines, "\n") + "\n"
}

// play loads the files of two or three days, and compares the output with one query.
func (q *fedQuery) play() {
	q.ending, q.columns = oneOf(q.rand, "csv", "jsonl", "parquet"), fedColumns
	if q.counts[q.ending]++; q.ending == "csv" {
		q.columns = fedColumns[:numFlatColumns]
	}
	query := q.drawQuery()
	load := slices.Concat(query, q.output, []string{"--new", "--settle", "0"})
	days := oneOf(q.rand, 2, 2, 2, 3)
	killed := q.rand.IntN(2 * days) // only in half of the feeds, because a process takes most of the time
	for day := range days {
		for range oneOf(q.rand, 1, 1, 2) {
			q.deliver(false)
		}
		if day == days-1 && len(q.valued) < len(q.columns) {
			q.deliver(true)
		}
		// A table keeps the type of a column without values, and so does a directory if the query makes values of it.
		q.state(func(c fedColumn) bool {
			return !q.valued[c.name] && (q.isTable || strings.Contains(query[1], "coalesce("+c.name))
		})
		if day == killed {
			q.killJob(slices.Concat(load, q.types))
		}
		if q.load(load) && !q.wrote {
			q.counts["filtered"]++
		}
		if q.rand.IntN(2) == 0 {
			q.counts["repeats"]++
			if q.load(load) {
				q.Fatal("a repeated job has read files")
			}
		}
	}
	query = append(query, "--out", "whole")
	why := q.job(query)
	if isLacking(why) {
		q.state(func(fedColumn) bool { return true })
		why = q.job(slices.Concat(query, q.types))
	}
	if why != "" {
		q.Fatalf("one query over all files is refused: %s", why)
	}
	got, want := q.rowsOf(q.stored...), q.rowsOf("whole")
	if q.counts["rows"] += len(want); !slices.Equal(got, want) {
		q.Fatalf("got the rows\n%s\nwant\n%s", strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
}

// load runs a job, and repeats it with --type after a refusal. It reports whether the job has read files.
func (q *fedQuery) load(args []string) bool {
	args = append(slices.Clip(args), "--receipt", "receipt.json")
	for why := q.job(slices.Concat(args, q.types)); why != ""; why = q.job(slices.Concat(args, q.types)) {
		q.counts["refusals"]++
		before := len(q.types)
		q.state(func(c fedColumn) bool {
			if isLacking(why) {
				return strings.Contains(why, c.name+"=")
			}
			return !q.valued[c.name]
		})
		if !strings.Contains(why, "--type") || len(q.types) == before {
			q.Fatalf("the refusal names no --type, or --type has not helped: %s", why)
		}
	}
	r := readReceipt(q.T, "receipt.json")
	return r.State == model.JobSucceeded && r.FilesIn > 0
}

func isLacking(why string) bool { return strings.Contains(why, "lacks the column") }

// state gives the later jobs the option type for some columns.
func (q *fedQuery) state(needs func(fedColumn) bool) {
	for _, c := range q.columns {
		if option := c.name + "=" + c.typ; needs(c) && !slices.Contains(q.types, option) {
			q.types = append(q.types, "--type", option)
		}
	}
}

// killJob runs a job in a process that is killed at a change of files, of objects or of the catalog.
func (q *fedQuery) killJob(args []string) {
	kill := func() {
		if p := q.doomed.Load(); p != nil {
			_ = p.Kill() // it may have ended
		}
	}
	at := q.rand.IntN(oneOf(q.rand, 10, 25))
	switch {
	case q.proxy != nil:
		changes := []storage.Op{storage.OpPut, storage.OpDelete, storage.OpDeleteMany, storage.OpCreateUpload,
			storage.OpCompleteUpload}
		q.proxy.Add(&s3test.Rule{Ops: changes, Skip: at, Times: 1, Action: s3test.Action{Then: kill}})
		defer q.proxy.Clear()
	case q.catalog != nil && q.rand.IntN(3) == 0:
		q.catalog.SetRelay(func(r *http.Request, execute func() icebergtest.Answer) icebergtest.Answer {
			if icebergtest.IsCommit(r) {
				defer kill() // before it learns of its commit
			}
			return execute()
		})
		defer q.catalog.SetRelay(nil)
		at = -1
	}
	q.killAt(args, at)
}

// rowsOf returns the rows of a dataset as sorted JSON, whose numbers and strings show their types.
func (q *fedQuery) rowsOf(source ...string) (rows []string) {
	file := filepath.Join(q.TempDir(), "rows.jsonl")
	must(q.T, slices.Concat([]string{"convert", "--out", file}, source)...)
	all, err := os.ReadFile(file)
	q.must(err)
	for line := range strings.Lines(string(all)) {
		var row map[string]any
		d := json.NewDecoder(strings.NewReader(line))
		d.UseNumber()
		q.must(d.Decode(&row))
		text, err := json.Marshal(row)
		q.must(err)
		rows = append(rows, string(text))
	}
	slices.Sort(rows)
	return rows
}

//sluice:part e2e

package e2e

import (
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

// queries are compared with DuckDB's answer on the whole data. The tables are events and devices.
var queries = map[string]struct {
	sql string
	by  string // --partition-by
}{
	"group": {
		sql: "select type, count(*) as n, count(distinct country) as countries, sum(duration_ms) as duration from events group by type"},
	"join": {sql: "select e.event_id, e.type, e.seq, d.model from events e join devices d using (device_id)",
		by: "type"},
	"left join": {sql: "select e.event_id, d.model from events e left join devices d using (device_id)"},
	"join and group": {
		sql: "select d.model, e.platform, count(*) as n from events e join devices d using (device_id) group by all",
		by:  "platform"},
	"newest row": {
		sql: "select device_id, event_id, ts from events qualify row_number() over (partition by device_id order by ts desc, event_id) = 1"},
	"day":   {sql: "select event_id, ts from events where seq % 7 = 0", by: "day(ts)"},
	"total": {sql: "select count(*) as n, max(ts) as last from events where type <> 'purchase'"},
	"order and limit": {
		sql: "select user_id, count(*) as n from events group by user_id order by n desc, user_id limit 7"},
	"nothing is left":  {sql: "select type, count(*) as n from events where seq < 0 group by type"},
	"total of nothing": {sql: "select count(*) as n, sum(seq) as s from events where seq < 0"},
}

func queryData(t *testing.T) (events, devices string) {
	t.Helper()
	dir := t.TempDir()
	events, devices = filepath.Join(dir, "events"), filepath.Join(dir, "devices")
	mustSluice(t, "gen", "events", "--rows", "30000", "--files", "12", "--out", events)
	if err := os.Mkdir(devices, 0o777); err != nil {
		t.Fatal(err)
	}
	for i := range 2 { // some devices are missing, and some events have none
		writeParquet(t, filepath.Join(devices, fmt.Sprintf("%d.parquet", i)), fmt.Sprintf(`SELECT device_id, 'model ' || (hash(device_id) %% 20) AS model FROM read_parquet('%s/*.parquet')
			WHERE device_id IS NOT NULL AND hash(device_id) %% 10 BETWEEN %d AND %d GROUP BY device_id`, events, 4*i, 4*i+3))
	}
	return events, devices
}

func queryArgs(events, devices, sql, by string, j job) []string {
	args := []string{"query", sql, "--out", j.out, "--input", "events=" + events, "--receipt", j.receipt}
	if strings.Contains(sql, "devices") {
		args = append(args, "--input", "devices="+devices)
	}
	if by != "" {
		args = append(args, "--partition-by", by)
	}
	return args
}

// checkAnswer compares the output of a query with DuckDB's answer.
func checkAnswer(t *testing.T, events, devices, sql string, j job) {
	t.Helper()
	whole := strings.NewReplacer("from events", "from read_parquet('"+events+"/*.parquet')", "join devices",
		"join read_parquet('"+devices+"/*.parquet')").Replace(sql)
	columns := duckRows(t, "SELECT column_name FROM (DESCRIBE "+whole+")")
	list := strings.Join(columns, "::VARCHAR, ") + "::VARCHAR"
	want := duckRows(t, "SELECT "+list+" FROM ("+whole+") ORDER BY ALL")
	got := duckRows(t, "SELECT "+list+" FROM read_parquet('"+j.out+
		"/**/*.parquet', hive_partitioning = true) ORDER BY ALL")
	compareRows(t, "the answer", got, want)
}

func TestQueriesGiveTheAnswerOfDuckDB(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	events, devices := queryData(t)
	setenv(t, taskSize, "1")
	c := startCluster(t, 2)
	ways := map[string][]string{
		"one process": nil, "divided": {"--execution", "staged"}, "cluster": {"--coordinator", c.address, "-n", "3"},
		"verified": {"--verify", "content"}, "divided, verified": {"--verify", "content", "-n", "2"},
	}
	for name, q := range queries {
		for way, flags := range ways {
			t.Run(name+"/"+way, func(t *testing.T) {
				j := newJob(t)
				if way == "cluster" && strings.Contains(name, "total") {
					flags = flags[:2]
				}
				if !slices.Contains(flags, "-n") {
					setenv(t, taskSize, "")
				}
				mustSluice(t, append(queryArgs(events, devices, q.sql, q.by, j), flags...)...)
				checkAnswer(t, events, devices, q.sql, j)
				read := duckRows(t, "SELECT count(*) FROM read_parquet('"+events+"/*.parquet')")
				if strings.Contains(q.sql, "devices") {
					read = duckRows(t, fmt.Sprintf("SELECT %s + count(*) FROM read_parquet('%s/*.parquet')", read[0], devices))
				}
				if got := readReceipt(t, j.receipt).RowsIn; fmt.Sprint(got) != read[0] {
					t.Errorf("the receipt says that %d rows were read, the tables have %s", got, read[0])
				}
			})
		}
	}
}

// TestFormatsOfAResult checks that the result of a query can have every format, and that Parquet files have the codec
// of the input.
func TestFormatsOfAResult(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	rows, in := filepath.Join(t.TempDir(), "rows.parquet"), filepath.Join(t.TempDir(), "in")
	writeParquet(t, rows, "SELECT i AS id, 'g' || i % 3 AS g FROM range(90) t(i)")
	mustSluice(t, "repartition", rows, "--out", in, "-n", "2", "--compression", "gzip")
	for _, format := range []string{"parquet", "csv", "ndjson", "arrow"} {
		for _, flags := range [][]string{nil, {"-n", "2"}} {
			t.Run(fmt.Sprint(format, flags), func(t *testing.T) {
				j, back := newJob(t), newJob(t)
				mustSluice(t, append([]string{"query", "select g, count(*) as n from t group by g", "--input", "t=" + in,
					"--format", format, "--out", j.out}, flags...)...)
				back.mustRepartition(t, j.out, "-n", "1")
				got := duckRows(t, "SELECT string_agg(g || n, ',' ORDER BY g) FROM read_parquet('"+back.out+"/*.parquet')")
				if got[0] != "g030,g130,g230" {
					t.Errorf("got %s, want g030,g130,g230", got)
				}
				if format != "parquet" {
					return
				}
				if got := duckRows(t, "SELECT DISTINCT compression FROM parquet_metadata('"+j.out+"/*.parquet')"); len(got) != 1 ||
					got[0] != "GZIP" {
					t.Errorf("the codec is %s, that of the input is GZIP", got)
				}
			})
		}
	}
}

// A command gets the rows as Arrow streams. This one returns the stream that it gets.
func TestCommandInPlaceOfAQuery(t *testing.T) {
	t.Parallel()
	events, _ := queryData(t)
	few := filepath.Join(t.TempDir(), "few.parquet")
	writeParquet(t, few, "SELECT device_id, seq FROM read_parquet('"+events+"/*.parquet')")
	needDuckDB(t)
	for _, flags := range [][]string{nil, {"--execution", "staged"}, {"--by", "device_id", "-n", "3"}} {
		j := newJob(t)
		mustSluice(t, append([]string{"query", "--exec", "cat", "--columns", "device_id varchar, seq integer", "--input",
			"few=" + few, "--out", j.out}, flags...)...)
		rows := "SELECT device_id::VARCHAR, seq::VARCHAR FROM read_parquet('%s') ORDER BY ALL"
		compareRows(t, "the result", duckRows(t, fmt.Sprintf(rows, j.out+"/*.parquet")), duckRows(t, fmt.Sprintf(rows, few)))
	}
	j := newJob(t)
	times := filepath.Join(t.TempDir(), "times.parquet")
	writeParquet(t, times, "SELECT i AS id, TIMESTAMP '2024-05-01 20:00:00' + to_hours(i) AS ts FROM range(6) t(i)")
	mustSluice(t, "query", "--exec", "cat", "--columns", "id bigint, ts timestamp", "--input", "times="+times, "--out",
		j.out, "--partition-by", "day(ts)")
	if got := duckRows(t,
		"SELECT string_agg(ts_day || ' ' || id, ',' ORDER BY id) FROM read_parquet('"+j.out+
			"/*/*.parquet', hive_partitioning = true)"); got[0] !=
		"2024-05-01 0,2024-05-01 1,2024-05-01 2,2024-05-01 3,2024-05-02 4,2024-05-02 5" {
		t.Errorf("partitions by day: %s", got)
	}
	j = newJob(t)
	r := sluice(t, "query", "--exec", "echo no >&2; exit 3", "--columns", "device_id varchar", "--input", "few="+few,
		"--out", j.out)
	if r.code != 1 || !strings.Contains(r.stderr, "exit status 3") || !strings.Contains(r.stderr, "no") {
		t.Errorf("a command that fails: exit code %d\n%s", r.code, r.stderr)
	}
}

//sluice:part gate race
func TestChainOfQueries(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	events, devices := queryData(t)
	j := newJob(t)
	file := filepath.Join(t.TempDir(), "job.yaml")
	text := fmt.Sprintf(`inputs:
  events: %s
  devices: [%s]
stages:
  - name: per_device
    sql: select device_id, count(*) as n from events group by device_id
  - name: per_model
    sql: select model, sum(n)::bigint as events from per_device join devices using (device_id) group by model
out: %s
`, events, devices, j.out)
	if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
		t.Fatal(err)
	}
	for _, execution := range []string{"fused", "staged"} {
		mustSluice(t, "run", "-f", file, "--execution", execution, "--mode", "overwrite")
		checkAnswer(t, events, devices,
			"select model, count(*) as events from events join devices using (device_id) group by model", j)
	}
}

// Parquet files lack some of DuckDB's types. Results between the tasks and the stages of a query keep them.
func TestTypesBetweenTheTasksOfAQuery(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	setenv(t, taskSize, "1")
	rows := filepath.Join(t.TempDir(), "rows.parquet")
	writeParquet(t, rows,
		"SELECT i AS id, (['low', 'high', 'urgent'])[1 + i % 3] AS priority, TIMESTAMP '2026-01-01 00:00:00.25' + to_seconds(i) AS ts FROM range(12) t(i)")
	for name, c := range map[string]struct{ first, second, show, want string }{
		"order": {
			first: "SELECT id, priority::ENUM('low', 'high', 'urgent') AS p, ts::TIMESTAMP_MS AS ms FROM t ORDER BY p DESC, to_microseconds(-id) LIMIT 2",
			show:  "id || ' ' || p || ' ' || ms", want: "11 urgent 2026-01-01 00:00:11.25,8 urgent 2026-01-01 00:00:08.25",
		},
		"nested": {
			first: "SELECT id % 2 AS k, {'total': sum(9007199254740993), 'bits': [max(id::INTEGER::BIT)]} AS s FROM t GROUP BY 1 ORDER BY k",
			show:  "k || ' ' || s.total || ' ' || right(s.bits[1], 4)",
			want:  "0 54043195528445958 1010,1 54043195528445958 1011",
		},
		"stages": {
			first:  "SELECT id % 2 AS k, sum(id) AS s, max(to_microseconds(id * 250)) AS took, max('12:00:00+02'::TIMETZ) AS z FROM t GROUP BY 1",
			second: "SELECT k, s // 7 AS weeks, epoch_us(took) AS us, z::VARCHAR AS z FROM one ORDER BY s",
			show:   "k || ' ' || weeks || ' ' || us || ' ' || z", want: "0 4 2500 12:00:00+02,1 5 2750 12:00:00+02",
		},
	} {
		t.Run(name, func(t *testing.T) {
			j := newJob(t)
			file := filepath.Join(t.TempDir(), "job.yaml")
			text := fmt.Sprintf("inputs: {t: %s}\nout: %s\nstages:\n- name: one\n  sql: |\n    %s\n", rows, j.out, c.first)
			if c.second != "" {
				text += "- name: two\n  sql: |\n    " + c.second + "\n"
			}
			if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
			mustSluice(t, "run", "-f", file)
			got := duckRows(t, "SELECT "+c.show+" FROM read_parquet('"+j.out+
				"/*.parquet', file_row_number = true) ORDER BY file_row_number")
			if strings.Join(got, ",") != c.want {
				t.Errorf("got  %s\nwant %s", strings.Join(got, ","), c.want)
			}
		})
	}
	for sql, want := range map[string]string{
		"SELECT id, ts - TIMESTAMP '2026-01-01' AS took FROM t":    "column took has the type INTERVAL",
		"SELECT id, [priority::VARIANT] AS any FROM t ORDER BY id": "column any has the type VARIANT[]",
	} {
		if r := sluice(t, "query", sql, "--input", "t="+rows, "--out",
			newJob(t).out); !strings.Contains(r.stdout+r.stderr, want) {
			t.Errorf("%s: no word of %s\n%s", sql, want, r)
		}
	}
}

// Every task of a join reads the small table. Its rows are counted when they are read, because the plan only estimates
// those of text.
func TestRowsOfTextThatAQueryReads(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	setenv(t, taskSize, "4000") // some tasks for each file
	dir := t.TempDir()
	var a, b strings.Builder
	for i := range 600 {
		fmt.Fprintf(&a, "{\"id\": %d, \"city\": \"c%d\"}\n", i, i%9)
		fmt.Fprintf(&b, "{\"id\": %d, \"note\": \"%s\"}\n", i, strings.Repeat("x", i%50))
	}
	for name, text := range map[string]string{"a": a.String(), "b": b.String()} {
		if err := os.WriteFile(filepath.Join(dir, name+".ndjson"), []byte(text), 0o666); err != nil {
			t.Fatal(err)
		}
	}
	j := newJob(t)
	mustSluice(t, "query", "SELECT city, count(note) AS n FROM a JOIN b USING (id) GROUP BY city", "--input",
		"a="+dir+"/a.ndjson", "--input", "b="+dir+"/b.ndjson",
		"--out", j.out, "--receipt", j.receipt, "-n", "3")
	if got := readReceipt(t, j.receipt).RowsIn; got != 1200 {
		t.Errorf("the receipt counts %d rows, the files have 1200", got)
	}
}

// Geometries are geometries in the query, and in the files of the output.
func TestGeometriesInQueries(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	setenv(t, taskSize, "1")
	shops := filepath.Join(t.TempDir(), "shops.parquet")
	writeParquet(t, shops, "SELECT i AS id, ('POINT (' || i || ' 2)')::GEOMETRY AS place FROM range(6) t(i)")
	j := newJob(t)
	mustSluice(t, "query", "SELECT id, place FROM t WHERE ST_AsText(place) <> 'POINT (0 2)' ORDER BY id DESC LIMIT 2",
		"--input", "t="+shops, "--out", j.out, "-n", "3")
	if got := duckRows(t,
		"SELECT string_agg(ST_AsText(place), ',' ORDER BY id) FROM read_parquet('"+j.out+
			"/*.parquet')"); got[0] != "POINT (4 2),POINT (5 2)" {
		t.Errorf("got %s, want POINT (4 2),POINT (5 2)", got)
	}
}

func TestMistakesInQueries(t *testing.T) {
	t.Parallel()
	needDuckDB(t)
	events, devices := queryData(t)
	for sql, want := range map[string]string{
		"select cty, count(*) from events group by cty":           `"cty"`,
		"select count(* from events":                              "syntax error",
		"select * from orders":                                    "orders",
		"select 1; select 2":                                      "one",
		"copy events to 'x.parquet'":                              "SELECT",
		"select * from read_parquet('" + devices + "/0.parquet')": "0.parquet", // no input of the job
	} {
		j := newJob(t)
		r := sluice(t, "query", sql, "--input", "events="+events, "--out", j.out)
		if (r.code != 2 && r.code != 1) || !strings.Contains(r.stderr, want) ||
			strings.Count(strings.TrimSpace(r.stderr), "\n") > 3 {
			t.Errorf("%s: exit code %d, want an error with %s:\n%s", sql, r.code, want, r.stderr)
		}
		if _, err := os.Stat(j.out); err == nil {
			t.Errorf("%s: there is an output", sql)
		}
	}
}

// taskSize is the variable that sets the size of the tasks of queries. With 1 byte and -n N, every stage that reads a
// shuffle has N tasks, also for small data.
const taskSize = "SLUICE_TEST_TASK_SIZE"

// needDuckDB adds the program that runs queries to the PATH of all processes of the test.
func needDuckDB(t *testing.T) {
	t.Helper()
	path := os.Getenv("SLUICE_DUCKDB")
	if path == "" {
		path = "../bin/duckdb"
	}
	path, err := filepath.Abs(path)
	if err == nil {
		_, err = os.Stat(path)
	}
	if err != nil {
		if os.Getenv("CI") != "" {
			t.Fatal(err)
		}
		t.Skipf("needs DuckDB, which `make tool-duckdb` installs: %v", err)
	}
	setenv(t, "PATH", filepath.Dir(path)+":"+os.Getenv("PATH"))
}

// A query on a cluster that loses an executor in one of its stages gives the same answer. The tasks of a query can have
// other results when they are repeated; all of the output is from one set of them.
func TestQueryWithAnExecutorKilled(t *testing.T) {
	needDuckDB(t)
	in := events(t, 600_000, 60)
	const sql = "select device_id, type, count(*) as n, max(ts) as last, any_value(event_id) as one from events group by device_id, type"
	for stage, name := range []string{"events", "result", "result (files)"} {
		t.Run(name, func(t *testing.T) {
			c := startCluster(t, 3)
			j := newJob(t)
			file := filepath.Join(t.TempDir(), "job.yaml")
			text := fmt.Sprintf(
				"inputs: {events: %s}\nstages: [{name: result, n: 12, sql: '%s'}]\nout: %s\npartition_by: [type]\n"+
					"split_size: 2MiB\nopen_cost: 64KiB\ntarget_file_size: 1MiB\n", in, sql, j.out)
			if err := os.WriteFile(file, []byte(text), 0o666); err != nil {
				t.Fatal(err)
			}
			submitted := start(t, commandDeadline, "submit", "-f", file, "--coordinator", c.address, "--wait", "--receipt",
				j.receipt)
			c.waitForJob("running tasks of "+name, func(s jobStatus) bool {
				return len(s.Stages) > stage && s.Stages[stage].Done+s.Stages[stage].Running > 0 &&
					s.Stages[stage].Done < s.Stages[stage].Tasks
			})
			c.loseExecutor("an executor with a running task or the rows for one",
				func(e executorStatus) bool { return e.Running+e.MapOutputs > 0 })
			submitted.wait().mustExit(t, 0)

			const answer = "SELECT device_id, type, n::VARCHAR, last::VARCHAR FROM (%s) ORDER BY ALL"
			out := "read_parquet('" + j.out + "/**/*.parquet', hive_partitioning = true)"
			compareRows(t, "the answer", duckRows(t, fmt.Sprintf(answer, "FROM "+out)),
				duckRows(t, fmt.Sprintf(answer, strings.Replace(sql, "from events", "from read_parquet('"+in+"/*.parquet')", 1))))
			// Each group has an event of its own, whichever it is.
			wrong := duckRows(t,
				"SELECT count(*) FROM "+out+" o JOIN read_parquet('"+in+
					"/*.parquet') e ON o.one = e.event_id WHERE o.type <> e.type OR o.device_id IS DISTINCT FROM e.device_id")
			if wrong[0] != "0" {
				t.Errorf("%s groups have an event of another group", wrong[0])
			}
			if r := readReceipt(t, j.receipt); r.Retries == 0 && stage < 2 { // the last stage can have ended
				t.Error("the receipt counts no repeated attempt")
			}
			j.leftNothing(t)
		})
	}
}

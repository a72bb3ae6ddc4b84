package query

import (
	"cmp"
	"flag"
	"fmt"
	"os"
	"strconv"
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// tpch has the tables of TPC-H. The sizes are those of Parquet files at scale factor 1. The rows are few and not those
// of the benchmark, but they reference each other, and every query selects some.
func tpch(t testing.TB) *world {
	return newWorld(t, []string{"lineitem", "orders", "partsupp", "part", "customer", "supplier", "nation", "region"},
		map[string]string{
			"region": `SELECT i::INTEGER AS r_regionkey, ['AFRICA', 'AMERICA', 'ASIA', 'EUROPE', 'MIDDLE EAST'][i + 1] AS r_name, '' AS r_comment FROM range(5) r(i)`,
			"nation": `SELECT i::INTEGER AS n_nationkey, coalesce(['FRANCE', 'GERMANY', 'BRAZIL', 'CANADA', 'SAUDI ARABIA'][i + 1], 'nation ' || i) AS n_name,
			(i * 3 % 5)::INTEGER AS n_regionkey, '' AS n_comment FROM range(10) r(i)`,
			"supplier": `SELECT i AS s_suppkey, 'supplier ' || i AS s_name, 'street ' || i AS s_address, (i % 10)::INTEGER AS s_nationkey,
			'1' || (i % 9) AS s_phone, (i * 7 % 100)::DECIMAL(15,2) AS s_acctbal, if(i % 9 = 0, 'Customer Complaints', '') AS s_comment FROM range(40) r(i)`,
			"part": `SELECT i AS p_partkey, if(i % 3 = 0, 'forest green', 'red') || i AS p_name, 'm' AS p_mfgr,
			'Brand#' || [12, 23, 34, 45][i % 4 + 1] AS p_brand, ['LARGE BRASS', 'ECONOMY ANODIZED STEEL', 'PROMO X', 'MEDIUM POLISHED Y'][i % 4 + 1] AS p_type,
			if(i % 5 = 0, 15, [49, 14, 23, 3, 1][i % 5 + 1])::INTEGER AS p_size, ['SM CASE', 'MED BOX', 'LG PKG', 'X'][i % 4 + 1] AS p_container,
			i::DECIMAL(15,2) AS p_retailprice, '' AS p_comment FROM range(60) r(i)`,
			"partsupp": `SELECT i % 60 AS ps_partkey, (i * 7 + i // 60) % 40 AS ps_suppkey, 10 + i * 13 % 50 AS ps_availqty, (1 + i * 11 % 30)::DECIMAL(15,2) AS ps_supplycost,
			'' AS ps_comment FROM range(240) r(i)`,
			"customer": `SELECT i AS c_custkey, 'customer ' || i AS c_name, 'street ' || i AS c_address, (i % 10)::INTEGER AS c_nationkey,
			[13, 31, 23, 99][i % 4 + 1] || '-' || i AS c_phone, (i * 37 % 1000 - 100)::DECIMAL(15,2) AS c_acctbal,
			['BUILDING', 'MACHINERY'][i % 2 + 1] AS c_mktsegment, '' AS c_comment FROM range(100) r(i)`,
			"orders": `SELECT i AS o_orderkey, i * 7 % 70 AS o_custkey, ['F', 'O'][i % 2 + 1] AS o_orderstatus, (i * 31 % 5000)::DECIMAL(15,2) AS o_totalprice,
			DATE '1993-07-01' + (i * 11 % 1300)::INTEGER AS o_orderdate, ['1-URGENT', '2-HIGH', '3-MEDIUM'][i % 3 + 1] AS o_orderpriority,
			'c' AS o_clerk, 0 AS o_shippriority, if(i % 10 = 0, 'special requests', '') AS o_comment FROM range(500) r(i)`,
			"lineitem": `SELECT i % 500 AS l_orderkey, i * 7 % 60 AS l_partkey, (hash(i) % 40)::BIGINT AS l_suppkey, i // 500 AS l_linenumber,
			(1 + i * 17 % 150)::DECIMAL(15,2) AS l_quantity, (100 + i * 19 % 900)::DECIMAL(15,2) AS l_extendedprice, (i % 10 / 100)::DECIMAL(15,2) AS l_discount,
			0.04::DECIMAL(15,2) AS l_tax, ['R', 'A', 'N'][i % 3 + 1] AS l_returnflag, ['O', 'F'][i % 2 + 1] AS l_linestatus,
			DATE '1993-08-01' + (i * 13 % 1300)::INTEGER AS l_shipdate, DATE '1993-08-01' + (i * 13 % 1300 + i % 20)::INTEGER AS l_commitdate,
			DATE '1993-08-01' + (i * 13 % 1300 + i % 31)::INTEGER AS l_receiptdate, ['DELIVER IN PERSON', 'NONE'][i % 7 % 2 + 1] AS l_shipinstruct,
			['AIR', 'MAIL', 'SHIP'][i % 5 % 3 + 1] AS l_shipmode, '' AS l_comment FROM range(3000) r(i)`,
		}, map[string]int64{
			"lineitem": 210 << 20, "orders": 60 << 20, "partsupp": 42 << 20, "part": 7 << 20, "customer": 13 << 20,
			"supplier": 1 << 20, "nation": 3 << 10, "region": 1 << 10,
		})
}

// tpchQueries returns the queries 1 to 22.
func tpchQueries(t testing.TB) []string {
	text, err := os.ReadFile("testdata/tpch.sql")
	if err != nil {
		t.Fatal(err)
	}
	var queries []string
	for i, q := range strings.Split(string(text), "-- ")[1:] {
		number, sql, _ := strings.Cut(q, "\n")
		if number != strconv.Itoa(i+1) {
			t.Fatalf("query %s is at the place of %d", number, i+1)
		}
		queries = append(queries, strings.TrimSuffix(strings.TrimSpace(sql), ";"))
	}
	return queries
}

var rewrite = flag.Bool("rewrite", false, "write the table in bench/README.md again")

const (
	docs  = "../../bench/README.md"
	begin = "<!-- tpch: written by go test ./plan/query -run TPCH -rewrite -->\n"
	end   = "<!-- /tpch -->\n"
)

// TestTPCH runs the 22 queries on partitions, and compares what is divided with the table in the documentation.
func TestTPCH(t *testing.T) {
	testpart.Only(t, "e2e")
	w := tpch(t)
	queries := tpchQueries(t)
	lines := make([]string, len(queries))
	t.Run("queries", func(t *testing.T) {
		for i, sql := range queries {
			t.Run(strconv.Itoa(i+1), func(t *testing.T) {
				t.Parallel()
				columns, _ := w.outline(t, sql, func(w *world, s Stage, d *Division) {
					if d.Stages != nil {
						return
					}
					if rows := w.check(t, s.SQL, d); rows == 0 {
						t.Errorf("%s has no result and tests nothing", s.SQL)
					}
				})
				lines[i] = fmt.Sprintf("| %d | %s |\n", i+1, strings.Join(columns, " | "))
			})
		}
	})
	table := "| query | tables shuffled by | read by every task | last task |\n|---|---|---|---|\n" + strings.Join(lines,
		"")
	page, err := os.ReadFile(docs)
	if err != nil {
		t.Fatal(err)
	}
	before, rest, ok := strings.Cut(string(page), begin)
	old, after, ok2 := strings.Cut(rest, end)
	switch {
	case !ok || !ok2:
		t.Fatalf("%s has no place for the table", docs)
	case old == table || t.Failed():
	case !*rewrite:
		t.Fatalf("the table in %s is not what happens (go test -rewrite writes it):\n%s", docs, table)
	default:
		if err := os.WriteFile(docs, []byte(before+begin+table+end+after), 0o666); err != nil { //nolint:gosec // documentation
			t.Fatal(err)
		}
	}
}

// outline returns the columns of the table for a query, and whether one task reads more than half of the bytes. It
// calls do for the stages of the query.
func (w *world) outline(t *testing.T, sql string, do func(*world, Stage, *Division)) (columns []string, one bool) {
	var total, most int64
	stages := 0
	var reason string
	var last []string // the tables that the last stage reads
	o := Options{MaxWhole: 32 << 20, FallbackMaxWhole: 256 << 20}
	root := w.stages(t, Stage{Name: "q", SQL: sql}, o, func(w *world, s Stage, d *Division) {
		do(w, s, d)
		alone := d.bytes(w)
		if total == 0 { // the query comes first
			total = alone
		}
		if d.One == inStages || d.Stages != nil {
			return
		}
		stages++
		last = nil
		for _, u := range d.Tables {
			if !strings.HasPrefix(u.Name, "q_") {
				last = append(last, "`"+u.Name+"`")
			} else if u.Empty && d.One == "" {
				t.Errorf("%s names stage %s and does not need it", s.SQL, u.Name) // package stages does not divide it
			}
		}
		if d.One != "" && alone > most {
			most, reason = alone, d.One
		}
	})
	switch {
	case root.One == "":
		return outline(root), false
	case root.Stages != nil && most > total/10 && most <= total/2:
		share := fmt.Sprintf("one task reads %d %% of the bytes", 100*most/total)
		return []string{fmt.Sprintf("%d stages", stages), "-", share}, false
	case root.Stages != nil && most <= total/2:
		columns = []string{fmt.Sprintf("%d stages", stages), cmp.Or(strings.Join(last, ", "), "-"), "reads their results"}
		return columns, false
	}
	return []string{"one task: " + reason, "-", "-"}, true
}

// outline returns the columns for a query without stages.
func outline(d *Division) []string {
	if d.One != "" {
		return []string{"one task: " + d.One, "-", "-"}
	}
	var keys, whole []string
	for _, u := range d.Tables {
		switch {
		case u.Whole:
			whole = append(whole, "`"+u.Name+"`")
		case len(u.By) == 0:
			keys = append(keys, "not shuffled")
		default:
			keys = append(keys, "`"+strings.Join(u.By, "`, `")+"`")
		}
	}
	last := "orders the result"
	switch {
	case d.Last == "":
		last = "-"
	case strings.Contains(d.Last, "WITH merged"):
		last = "merges the groups"
	}
	return []string{strings.Join(keys, " = "), cmp.Or(strings.Join(whole, ", "), "-"), last}
}

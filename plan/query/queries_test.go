package query

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/dataset/filter"
	"github.com/sluice-engine/sluice/internal/testpart"
)

// events, devices and days have nulls and duplicates in all columns that queries compare. Fractions are multiples of
// 1/4, so that the order in which they are added does not matter.
func events(t testing.TB) *world {
	return newWorld(t, []string{"events", "devices", "cities"}, map[string]string{
		"events": `SELECT i AS id, CASE WHEN i % 11 = 0 THEN NULL ELSE (i * 7919 % 60)::INTEGER END AS device_id,
			CASE WHEN i % 13 = 0 THEN NULL ELSE 'city ' || (i * 31 % 9) END AS city, (i * 17 % 100) / 4 AS v,
			((i * 29 % 1000) / 100)::DECIMAL(12,2) AS price, TIMESTAMP '2026-01-01' + to_minutes(i * 37 % 5000) AS ts,
			(i * 3 % 20)::SMALLINT AS kind, {'os': 'os ' || i % 3, 'n': i % 5} AS info, DATE '2026-01-01' + (i % 9)::INTEGER AS day FROM range(700) r(i)`,
		"devices": `SELECT CASE WHEN i % 10 = 0 THEN NULL ELSE i * 2 % 80 END AS device_id, 'model ' || (i % 4) AS model,
			CASE WHEN i % 6 = 0 THEN NULL ELSE 'city ' || (i % 12) END AS city, (i % 5)::DOUBLE AS weight FROM range(50) r(i)`,
		"cities": `SELECT CASE WHEN i = 3 THEN NULL ELSE 'city ' || i END AS city, 'country ' || (i % 3) AS country FROM range(7) r(i)`,
	}, map[string]int64{"events": 1 << 30, "devices": 1 << 25, "cities": 1 << 10})
}

// These queries are divided. The part before the colon is the key.
var dividedQueries = []string{
	// groups
	`city: SELECT city, count(*), sum(price), avg(v), min(ts), max(id) FROM events GROUP BY city`,
	`device_id,city: SELECT city, device_id, count(*) AS n FROM events GROUP BY ALL`,
	`city: SELECT city, count(DISTINCT device_id) AS n, sum(v) FILTER (v > 3) AS s FROM events WHERE kind < 15 GROUP BY 1 HAVING count(*) > 5`,
	`city: SELECT city, device_id, count(*) AS n FROM events GROUP BY GROUPING SETS ((city), (city, device_id))`,
	`city: SELECT city, '101'::BIT AS bits FROM events GROUP BY city`, // DuckDB cannot write this constant in its plan
	`city: SELECT upper(city) || '!' AS c, max(v) + 1 AS m FROM events GROUP BY city`,
	`city: SELECT city, list(id ORDER BY id) AS ids, string_agg(kind::VARCHAR, ',' ORDER BY id) AS kinds FROM events GROUP BY city`,
	// the newest row for each key
	`device_id: SELECT * FROM events QUALIFY row_number() OVER (PARTITION BY device_id ORDER BY ts DESC, id) = 1`,
	`device_id: SELECT device_id, arg_max(id, (ts, id)) AS newest, max(ts) AS ts FROM events GROUP BY device_id`,
	`device_id: SELECT DISTINCT ON (device_id) device_id, id, ts FROM events ORDER BY device_id, ts DESC, id`,
	// distinct
	`city,kind: SELECT DISTINCT city, kind FROM events`,
	`city: SELECT DISTINCT city FROM events ORDER BY city DESC`,
	// windows
	`city: SELECT id, sum(v) OVER (PARTITION BY city ORDER BY id) AS s, rank() OVER (PARTITION BY kind, city ORDER BY v) AS r FROM events`,
	`device_id: SELECT id, lag(ts) OVER (PARTITION BY device_id ORDER BY ts, id) AS previous FROM events`,
	// joins
	`device_id: SELECT e.id, d.model FROM events e JOIN devices d USING (device_id)`,
	`device_id: SELECT e.id, d.model FROM events e LEFT JOIN devices d ON e.device_id = d.device_id AND d.weight > 1`,
	`device_id: SELECT e.id, d.model FROM events e RIGHT JOIN devices d ON e.device_id = d.device_id AND e.v > 5`,
	`device_id: SELECT device_id, e.id, d.model FROM events e FULL JOIN devices d USING (device_id)`,
	`device_id: SELECT device_id, count(e.id) AS n, max(model) AS m FROM events e FULL JOIN devices d USING (device_id) GROUP BY device_id`,
	`device_id: SELECT count(*) AS n, d.device_id FROM events e JOIN devices d ON d.device_id = e.device_id GROUP BY d.device_id`,
	`device_id: SELECT e.id FROM events e SEMI JOIN devices d USING (device_id)`,
	`device_id: SELECT e.id FROM events e ANTI JOIN devices d USING (device_id)`,
	`device_id: SELECT d.* FROM devices d ANTI JOIN events e USING (device_id)`,
	`device_id: SELECT e.id, d.model, c.country FROM events e, devices d, cities c WHERE e.device_id = d.device_id AND c.city = d.city`,
	`device_id: SELECT a.id, b.id AS other FROM events a JOIN events b ON a.device_id = b.device_id AND a.id < b.id AND a.kind = 3`,
	`device_id,city: SELECT e.id, d.model FROM events e JOIN devices d USING (device_id, city)`,
	`: SELECT e.*, c.country FROM events e LEFT JOIN cities c USING (city)`,
	`: SELECT e.id, c.country FROM cities c RIGHT JOIN events e ON c.city = e.city AND e.v > 3`,
	`: SELECT e.id, c.country FROM events e CROSS JOIN cities c WHERE e.kind = 1`,
	`: SELECT e.id, c.country FROM events e JOIN cities c ON c.city > e.city`,
	`: SELECT * FROM cities c JOIN (SELECT id, city FROM events WHERE v < 5) e USING (city)`,
	// subqueries
	`: SELECT id FROM events WHERE city IN (SELECT city FROM cities)`,
	`: SELECT id, city NOT IN (SELECT city FROM cities) AS unknown FROM events`,
	`: SELECT id FROM events WHERE city NOT IN (SELECT city FROM cities WHERE city IS NOT NULL)`,
	`: SELECT id, city IN (SELECT city FROM cities) AS known FROM events`,
	`device_id: SELECT id FROM events e WHERE device_id IN (SELECT device_id FROM devices)`,
	`device_id: SELECT id FROM events e WHERE EXISTS (SELECT 1 FROM devices d WHERE d.device_id = e.device_id AND d.weight < e.kind)`,
	`device_id: SELECT id FROM events e WHERE NOT EXISTS (SELECT 1 FROM devices d WHERE d.device_id = e.device_id)`,
	`device_id: SELECT id FROM events e WHERE v > (SELECT avg(v) FROM events f WHERE f.device_id = e.device_id)`,
	`: SELECT id, (SELECT max(country) FROM cities c WHERE c.city > e.city) AS c FROM events e`,
	`: SELECT id, EXISTS (SELECT 1 FROM cities c WHERE c.city > e.city AND length(c.country) > e.kind) AS x FROM events e`,
	`: SELECT id FROM events WHERE kind > (SELECT count(*) FROM cities)`,
	// set operations
	`city: SELECT city FROM events UNION SELECT city FROM devices`,
	`: SELECT city, v FROM events UNION ALL SELECT city, weight FROM devices`,
	`city: SELECT city FROM events INTERSECT SELECT city FROM devices`,
	`city: SELECT city FROM events EXCEPT ALL SELECT city FROM devices`,
	`city: SELECT city, count(*) AS n FROM (SELECT city FROM events UNION ALL SELECT city FROM devices) GROUP BY city`,
	// common table expressions
	`device_id: WITH a AS (SELECT device_id, count(*) AS n FROM events GROUP BY 1) SELECT a.n, b.n AS m, a.device_id FROM a JOIN a b USING (device_id)`,
	`device_id: WITH a AS MATERIALIZED (SELECT device_id, v FROM events) SELECT device_id, sum(v) AS s FROM a GROUP BY 1`,
	// order and limit
	`city: SELECT city, count(*) AS n FROM events GROUP BY city ORDER BY n DESC, city LIMIT 3`,
	`city: SELECT city FROM events GROUP BY city ORDER BY sum(v) DESC, city NULLS FIRST LIMIT 3 OFFSET 2`,
	`: SELECT id, v FROM events ORDER BY v DESC, -id LIMIT 20`,
	`: SELECT * FROM events ORDER BY kind, id`,
	`: SELECT id AS x, kind AS id FROM events ORDER BY id, x LIMIT 30`,
	`: SELECT id, unnest([1, kind]) AS u FROM events ORDER BY ALL`,
	`city: (SELECT city FROM events) UNION (SELECT city FROM cities) ORDER BY 1 LIMIT 4`,
	// totals, and groups by expressions: partial results are merged
	`: SELECT count(*) AS n, count(city) AS c, sum(v) AS v, avg(price) AS p, min(city) AS a, max(ts) AS b, sum(kind) AS k FROM events`,
	`: SELECT count(*) AS n, sum(v) AS v, avg(id) AS a FROM events WHERE v < 0`,
	`: SELECT 2 * sum(v) / count(*) + 1 AS x, bool_and(kind > 3) AS a, bool_or(kind > 3) AS o, 'text' AS t FROM events`,
	`: SELECT sum(v) FILTER (kind = 3) AS x, max(v) - min(v) AS d, sum(1) AS one FROM events HAVING count(*) > 3`,
	`: SELECT count(DISTINCT device_id) AS d, count(DISTINCT city) AS c, sum(v) AS v, count(*) AS n FROM events`,
	`: SELECT kind % 2 AS k, count(DISTINCT device_id) AS d, avg(price) AS p FROM events GROUP BY 1 HAVING count(DISTINCT city) > 2 ORDER BY 1`,
	`: SELECT kind % 2 AS k, count(DISTINCT device_id) AS d FROM events GROUP BY ALL`,
	`: SELECT count(DISTINCT device_id) AS d, count(*) AS n, sum(v) AS s FROM events WHERE v < 0`,
	`: SELECT date_trunc('day', ts) AS d, count(*) AS n, avg(kind) AS a FROM events GROUP BY d HAVING n > 100 ORDER BY n DESC, d LIMIT 5`,
	`: SELECT upper(city) AS c, kind % 3 AS k, sum(price) AS p FROM events GROUP BY 1, 2`,
	`: SELECT upper(city) || count(*) AS c, max(v) AS v FROM events GROUP BY upper(city)`,
	`: SELECT v > 5 AS big, v IS NULL AS empty, count(*) AS n FROM events GROUP BY ALL ORDER BY sum(id)`,
	`: SELECT c.country, count(*) AS n, sum(e.kind) AS k FROM events e JOIN cities c USING (city) GROUP BY c.country`,
	`device_id: SELECT sum(e.v * d.weight) AS s FROM events e JOIN devices d USING (device_id)`,
	`device_id: SELECT d.model, avg(e.v) AS a, min(e.day) AS m FROM events e JOIN devices d USING (device_id) GROUP BY d.model ORDER BY ALL`,
	`device_id: SELECT n, count(*) AS devices FROM (SELECT device_id, count(*) AS n FROM events GROUP BY device_id) GROUP BY n`,
	// windows over aggregates
	`: SELECT kind % 7 AS k, sum(price) AS s, sum(price) * 100 / sum(sum(price)) OVER () AS percent FROM events GROUP BY 1`,
	`: SELECT upper(city) AS c, day, sum(sum(v)) OVER (PARTITION BY upper(city) ORDER BY day) AS running, rank() OVER (ORDER BY sum(kind) DESC, upper(city), day) AS r FROM events GROUP BY upper(city), day ORDER BY r LIMIT 30`,
	`: SELECT kind % 7 AS k, count(*) AS n, lag(count(*), 1, 0) OVER w AS p, avg(count(DISTINCT device_id)) OVER w AS a FROM events GROUP BY k HAVING count(*) > 5 WINDOW w AS (ORDER BY kind % 7) ORDER BY k`,
	`: SELECT c.country, kind % 3 AS k, sum(price) AS s FROM events JOIN cities c USING (city) GROUP BY c.country, kind % 3 QUALIFY row_number() OVER (PARTITION BY c.country ORDER BY sum(price) DESC, k) = 1`,
	`: SELECT kind % 5 AS k, sum(v) AS s, row_number() OVER (ORDER BY sum(v), k) AS r FROM events GROUP BY kind % 5 QUALIFY r < 3 AND s > 1`,
	// totals of several sets of groups
	`: SELECT city, kind % 3 AS k, count(*) AS n, sum(price) AS s, avg(v) AS a, min(id) AS i FROM events GROUP BY ROLLUP (city, kind % 3)`,
	`: SELECT upper(city) || '!' AS c, GROUPING(city) AS g, GROUPING(k, city) AS h, kind % 3 AS k, count(DISTINCT device_id) AS d FROM events GROUP BY CUBE (city, k) HAVING count(*) > 3 ORDER BY ALL`,
	`: SELECT city, day, sum(v) AS s, rank() OVER (PARTITION BY GROUPING(city) + GROUPING(day), CASE WHEN GROUPING(day) = 0 THEN city END ORDER BY sum(v) DESC) AS r FROM events GROUP BY ROLLUP (city, day) ORDER BY GROUPING(city) + GROUPING(day) DESC, CASE WHEN GROUPING(day) = 0 THEN city END, r, s, day, city LIMIT 50`,
	`: SELECT city, kind % 2 AS k, max(city) AS m, sum(1) AS s FROM events GROUP BY GROUPING SETS ((city), (city), (2), ())`,
	`: SELECT city, sum(v) AS s FROM events WHERE v < -1 OR id IS NULL OR kind = 7 GROUP BY ROLLUP (city)`,
	`kind: SELECT c, kind, sum(s) AS s FROM (SELECT 'a' AS c, kind, sum(price) AS s FROM events GROUP BY kind UNION ALL SELECT 'b', kind, count(*) FROM events GROUP BY kind) GROUP BY ROLLUP (c, kind) ORDER BY ALL`,
	// different rows
	`: SELECT DISTINCT kind % 3 AS k, 'x' AS x, upper(city) AS c FROM events ORDER BY c, k LIMIT 20`,
	`: SELECT DISTINCT count(*) AS n FROM events GROUP BY kind % 7, day`,
	// fields of structs
	`: SELECT info.os, count(*) AS n, max(info.n) AS m FROM events WHERE info.n > 2 GROUP BY info.os`,
	`id: SELECT id, count(DISTINCT info.os) AS n, first(info) AS i FROM events WHERE info.os <> 'os 1' GROUP BY id`,
	// filters
	`: SELECT id FROM events WHERE kind IN (1, 2, 15) AND (city = 'city 1' OR price >= 2.5 OR city IS NULL) AND ts < TIMESTAMP '2026-01-03 12:00:00' AND v > 0.1`,
	`device_id: SELECT a.id, b.id AS other FROM events a JOIN events b ON a.device_id = b.device_id AND a.kind = 3 AND b.kind <> 7 AND b.day >= '2026-01-04'`,
	`: SELECT id FROM events WHERE 5 < kind AND NOT (kind = 12 OR city = 'it''s') AND price BETWEEN -0.05 AND 3 AND length(city) = 6`,
	// DuckDB gives the second column another name
	`device_id: SELECT e.id, e.device_id, d.device_id, v * 2, d.weight FROM events e JOIN devices d USING (device_id) ORDER BY ALL`,
	// rows only
	`: SELECT id, v * 2 AS w, day FROM events WHERE city LIKE 'city 1%' AND (v > 4 OR kind IN (1, 2, 3)) AND day >= DATE '2026-01-03'`,
}

// The conditions are in the language of --where.
func TestFilters(t *testing.T) {
	testpart.Only(t, "gate", "platforms")
	w := events(t)
	for sql, want := range map[string]string{
		"SELECT id FROM events WHERE kind = 3 AND city LIKE 'c%'":                                                                                  `"kind" = 3 AND ("city" >= 'c' AND "city" < 'd')`,
		"SELECT id FROM events WHERE city IN ('a', 'it''s') AND price < 2.5 AND day > DATE '2026-01-02' AND ts <= TIMESTAMP '2026-01-03 04:05:06'": `"price" < 2.50 AND "day" > '2026-01-02' AND "ts" <= '2026-01-03 04:05:06' AND "city" IN ('a', 'it''s')`,
		"SELECT id FROM events WHERE kind = 3 OR city IS NULL":                                                                                     `("kind" = 3 OR "city" IS NULL)`,
		"SELECT id FROM events WHERE kind = 3 OR upper(city) = 'X'":                                                                                "",
		"SELECT a.id AS a, b.id AS b FROM events a JOIN events b USING (id) WHERE a.kind = 3 AND b.kind = 4":                                       `("kind" = 3 OR "kind" = 4)`,
		"SELECT a.id AS a, b.id AS b FROM events a JOIN events b USING (id) WHERE a.kind = 3":                                                      "",
	} {
		d, err := w.analyse(t.Context(), sql, Options{})
		if err != nil {
			t.Fatal(err)
		}
		got := d.Tables[0].Filter
		if got != want {
			t.Errorf("%s\nfilter %s\nwant   %s", sql, got, want)
		}
		if got != "" {
			if _, err := filter.Parse(got); err != nil {
				t.Error(err)
			}
		}
	}
}

func TestDividedQueries(t *testing.T) {
	testpart.Only(t, "e2e")
	w := events(t)
	for _, q := range dividedQueries {
		key, sql, _ := strings.Cut(q, ": ")
		t.Run(sql, func(t *testing.T) {
			t.Parallel()
			d, err := w.analyse(t.Context(), sql, Options{})
			if err != nil {
				t.Fatal(err)
			}
			if d.One != "" {
				t.Fatalf("needs one task: %s", d.One)
			}
			if rows := w.check(t, sql, d); rows == 0 {
				t.Error("the query has no result and tests nothing")
			}
			for _, u := range d.Tables {
				if !u.Whole && strings.Join(u.By, ",") != key {
					t.Errorf("%s is divided by %q, want %q", u.Name, u.By, key)
				}
			}
		})
	}
}

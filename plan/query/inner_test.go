package query

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// No key suits all parts of these queries, but their aggregations can be divided.
var stagedQueries = []string{
	// totals in conditions
	`SELECT city, sum(price) AS s FROM events GROUP BY city HAVING sum(price) > (SELECT sum(price) / 20 FROM events) ORDER BY s DESC, city`,
	`SELECT kind, avg(price) AS a, (SELECT max(price) FROM events) AS m FROM events GROUP BY kind HAVING count(*) >= 30 AND EXISTS (SELECT count(*) FROM events GROUP BY city) ORDER BY kind LIMIT 7`,
	`SELECT (SELECT count(*) FROM events WHERE kind < 5) AS a, CASE WHEN (SELECT count(*) FROM events WHERE kind > 5) > 100 THEN (SELECT avg(price) FROM events WHERE kind > 7) END AS b`,
	// common table expressions that are read several times
	`WITH t AS (SELECT kind, city, sum(price) AS s FROM events GROUP BY ALL) SELECT a.kind, a.s FROM t a WHERE a.s > (SELECT avg(s) * 1.1 FROM t b WHERE b.kind % 3 = a.kind % 3) ORDER BY ALL LIMIT 20`,
	`WITH t(a, b) AS (SELECT kind, sum(price) FROM events GROUP BY kind), u AS (SELECT a % 3 AS c, max(b) AS b FROM t GROUP BY 1) SELECT t.a, u.b FROM t JOIN u ON t.b = u.b WHERE t.a > (SELECT min(a) FROM t)`,
	`WITH t AS (SELECT kind, count(*) AS n FROM events GROUP BY kind ORDER BY n DESC, kind LIMIT 5) SELECT a.kind, b.n FROM t a, t b WHERE a.n = b.n + (SELECT count(*) - 5 FROM t)`,
	// subqueries in FROM, with windows and totals
	`SELECT * FROM (SELECT kind, day, sum(price) AS s, rank() OVER (PARTITION BY kind % 2 ORDER BY sum(price) DESC, kind, day) AS r FROM events GROUP BY kind, day) WHERE r <= 5 ORDER BY kind % 2, r, kind`,
	// different rows
	`SELECT count(*) AS n FROM (SELECT kind, city FROM events WHERE v > 5 INTERSECT SELECT kind, city FROM events WHERE v < 20) WHERE kind > (SELECT avg(kind) FROM events)`,
	// groups of a join that need another key
	`SELECT d.model, c.country AS country, median(e.v) AS m, e.kind % 2 AS k, count(*) AS n, max(info.n) AS i FROM events e JOIN devices d USING (device_id) LEFT JOIN cities c ON c.city = e.city GROUP BY d.model, c.country, k HAVING n > 1 ORDER BY d.model, country, k, abs(m) LIMIT 20`,
	// names
	`WITH "q_1" AS (SELECT max(kind) AS "a b" FROM events) SELECT (SELECT min(kind) FROM events) AS x, "a b" FROM "q_1"`,
}

func TestStages(t *testing.T) {
	testpart.Only(t, "e2e")
	w := events(t)
	for _, sql := range stagedQueries {
		t.Run(sql, func(t *testing.T) {
			t.Parallel()
			var total int64
			d := w.stages(t, Stage{Name: "q", SQL: sql}, Options{}, func(w *world, s Stage, d *Division) {
				if total == 0 { // the query comes first
					total = d.bytes(w)
				}
				if d.Stages != nil {
					return
				}
				if rows := w.check(t, s.SQL, d); rows == 0 {
					t.Errorf("%s has no result and tests nothing", s.SQL)
				}
				if d.One != "" && d.One != inStages && d.bytes(w) > total/2 {
					t.Errorf("one task runs %s: %s", s.SQL, d.One)
				}
			})
			if d.Stages == nil {
				t.Errorf("the query has no stages: %s", d.One)
			}
		})
	}
}

// These queries have aggregations, too, but their stages could return other rows.
func TestQueriesWithoutStages(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	w := events(t)
	for name, sql := range map[string]string{
		"sums of fractions are compared": `SELECT city FROM (SELECT city, sum(v) AS s FROM events GROUP BY city) WHERE s = (SELECT max(s) FROM (SELECT kind, sum(v) AS s FROM events GROUP BY kind))`,
		"averages are compared":          `SELECT city FROM events GROUP BY city HAVING avg(price) = (SELECT max(a) FROM (SELECT avg(price) AS a FROM events GROUP BY city, kind // 100))`,
		"two stages choose rows":         `WITH t AS (SELECT id FROM events LIMIT 5) SELECT (SELECT sum(id) FROM t) = (SELECT sum(id) FROM t) AS same, (SELECT count(*) FROM events) AS n`,
		"a collation":                    `SELECT c, (SELECT count(*) FROM events) AS n FROM (SELECT city COLLATE nocase AS c, count(*) AS n FROM events GROUP BY 1) WHERE c = 'CITY 1'`,
		"a collation in a join":          `SELECT count(*) AS n, median(v) AS m FROM (SELECT city COLLATE nocase AS town, device_id, v FROM events) JOIN devices USING (device_id) GROUP BY town`,
		"a name in a join":               `SELECT struct_pack(model) AS s, median(v) AS m FROM events JOIN devices USING (device_id) GROUP BY model`,
		"the order of a subquery":        `SELECT list(kind) AS l FROM (SELECT kind FROM events GROUP BY kind ORDER BY sum(id))`,
		"the name of a subquery":         `SELECT to_json(s)::VARCHAR AS j FROM (SELECT (SELECT count(*) FROM events)) s`,
		"random values":                  `SELECT (SELECT count(*) FROM events WHERE random() > 2) AS n, (SELECT count(*) FROM events) AS m`,
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			w.stages(t, Stage{Name: "q", SQL: sql}, Options{}, func(w *world, s Stage, d *Division) {
				if d.Stages != nil {
					t.Errorf("the query has the stages %v", d.Stages)
				}
				w.check(t, s.SQL, d)
			})
		})
	}
}

package query

import (
	"testing"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// The answers to these queries depend on how their text is understood. They can be divided or not: the rows are those
// of the whole tables.
var subtleQueries = []string{
	// ORDER BY reads what the result does not have
	`SELECT DISTINCT city FROM events ORDER BY city, id`,
	`SELECT DISTINCT -id AS id FROM events ORDER BY abs(id) LIMIT 5`,
	`SELECT DISTINCT ON (2) id, city FROM events ORDER BY city, kind, id DESC LIMIT 4 OFFSET 1`,
	// a name of the result is that of a column, too
	`SELECT -id AS id FROM events ORDER BY abs(id) + 1, events.id LIMIT 5`,
	`SELECT id % 7 AS x, x + 1 AS y FROM events ORDER BY y, id LIMIT 5`,
	`SELECT city COLLATE nocase AS c, id FROM events ORDER BY c DESC, id LIMIT 5`,
	`SELECT city, weight FROM devices UNION ALL BY NAME SELECT id AS weight, city FROM events ORDER BY weight, city LIMIT 30`,
	`SELECT id FROM events ORDER BY id LIMIT 9223372036854775807 OFFSET 690`,
	`SELECT id FROM events ORDER BY id LIMIT 5%`,
	// macros that contain aggregates
	`SELECT kind % 2 AS k, weighted_avg(v, id) AS p, count(*) AS n FROM events GROUP BY k ORDER BY k`,
	`SELECT count(*) AS n, json_array_length(json_group_array(id)) AS c, geomean(id + 1) > 1 AS g FROM events`,
	`SELECT kind % 2 AS k, count(*) AS n FROM events GROUP BY k HAVING wavg(v, id) > 0 ORDER BY WAVG(v, id)`,
	// expressions that depend on names
	`SELECT 'EU' AS region, city, count(*) AS n FROM events GROUP BY ROLLUP (region, city)`,
	`SELECT kind + 1 AS k, count(*) AS n FROM events e GROUP BY ROLLUP (e.kind + 1, kind)`,
	`SELECT to_json(struct_pack(city, n := count(*)))::VARCHAR AS doc, sum(count(*)) OVER () AS n FROM events GROUP BY city`,
	`SELECT kind % 2 AS k, alias(count(*)) AS a, sum(id) AS s FROM events GROUP BY k`,
	`SELECT upper(city) AS user, count(*) AS n FROM events WHERE user <> 'CITY 1' GROUP BY user`,
	`SELECT current_user AS u, count(DISTINCT city) AS n FROM events WHERE v < 0`,
	// an expression that fails for the groups that HAVING removes
	`SELECT upper(city)::INTEGER AS c FROM events GROUP BY upper(city) HAVING count(*) < 0`,
	// the order of a subquery
	`WITH t AS (SELECT id, city FROM events ORDER BY id DESC) SELECT * FROM t LIMIT 3`,
	// numbers that JSON does not have
	`SELECT city, max(coalesce(v, '-infinity'::DOUBLE)) AS p FROM events WHERE v <> 'nan'::DOUBLE GROUP BY city`,
	// parts that are never true
	`SELECT id, city FROM events WHERE 1 = 0`,
	`SELECT count(*) AS n FROM events WHERE 1 = 0`,
	`SELECT city FROM events UNION SELECT city FROM devices WHERE 1 = 2`,
	`SELECT city FROM events EXCEPT ALL SELECT city FROM devices WHERE false`,
	`SELECT city FROM events UNION ALL SELECT 'x' WHERE false`,
	`SELECT e.id, d.model FROM events e LEFT JOIN devices d ON e.device_id = d.device_id AND false`,
	`SELECT e.id, d.model FROM events e FULL JOIN devices d ON e.device_id = d.device_id AND 1 = 0`,
	`SELECT id FROM events WHERE device_id NOT IN (SELECT device_id FROM devices WHERE false)`,
	`DESCRIBE events`,
	// the end of the text
	`SELECT city, sum(kind) AS s FROM events GROUP BY city; -- by city`,
}

func TestSubtleQueries(t *testing.T) {
	testpart.Only(t, "e2e")
	w := events(t)
	for _, sql := range subtleQueries {
		t.Run(sql, func(t *testing.T) {
			t.Parallel()
			d, err := w.analyse(t.Context(), sql, Options{})
			if err != nil {
				t.Fatal(err)
			}
			w.check(t, sql, d)
		})
	}
}

// A query whose tables are small is not analysed further.
func TestOneTaskIsDecided(t *testing.T) {
	w := events(t)
	const sql, reason = "SELECT city, sum(kind) AS s FROM events GROUP BY city", "small"
	d, err := w.analyse(t.Context(), sql, Options{One: reason})
	if err != nil || d.One != reason {
		t.Fatalf("one task: %q, %v", d.One, err)
	}
	w.check(t, sql, d)
}

package query

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// The value is a part of the reason, or empty if the query treats each row of events alone.
var fedQueries = map[string]string{
	"SELECT id, v::INTEGER AS n, 'x' AS c, info.os FROM events WHERE kind > 3 ORDER BY id":                  "",
	"SELECT id, now() AS loaded FROM events WHERE day < current_date":                                       "",
	"SELECT id, unnest([kind, kind + 1]) AS k FROM events":                                                  "",
	"SELECT id, k FROM events, unnest([kind, kind + 1]) AS u(k)":                                            "",
	"SELECT id, k FROM events LEFT JOIN LATERAL (SELECT unnest(range(kind)) AS k) ON true":                  "",
	"SELECT id, k FROM events, range(kind) AS r(k)":                                                         "",
	"SELECT id, (SELECT sum(k) FROM unnest(range(kind)) AS u(k)) AS s FROM events":                          "",
	"SELECT id, k, n FROM (SELECT id, range(kind) AS l FROM events), unnest(l) WITH ORDINALITY AS u(k, n)":  "",
	"SELECT id, a, b FROM (SELECT id, [kind] AS l FROM events), unnest(l) u(a), unnest(l) w(b) WHERE a > 1": "",
	"SELECT id FROM events e WHERE EXISTS (FROM devices d WHERE d.device_id > e.info.n)":                    "",
	"SELECT id, m FROM events e, (SELECT model FROM devices WHERE weight < e.v ORDER BY 1 LIMIT 1) d(m)":    "",
	"SELECT id, k FROM events JOIN (SELECT city, k FROM cities, unnest([country]) u(k)) USING (city)":       "",
	"FROM events WHERE false": "",
	"SELECT id, list_transform([kind], lambda x: x + id) AS l FROM events":                               "",
	"UNPIVOT (SELECT id, v, price FROM events) ON v, price":                                              "",
	"SELECT id, model FROM events JOIN devices USING (device_id)":                                        "",
	"SELECT id, model FROM events LEFT JOIN devices USING (device_id)":                                   "",
	"SELECT id, model FROM devices RIGHT JOIN events USING (device_id)":                                  "",
	"SELECT id, country FROM events CROSS JOIN cities":                                                   "",
	"SELECT id, d.weight FROM events e ASOF JOIN devices d ON e.v >= d.weight":                           "",
	"SELECT id FROM events ANTI JOIN devices USING (device_id)":                                          "",
	"SELECT id FROM events WHERE city NOT IN (SELECT city FROM cities)":                                  "",
	"SELECT id FROM events e WHERE EXISTS (FROM cities c WHERE c.city = e.city)":                         "",
	"SELECT id, (SELECT count(*) FROM devices d WHERE d.city = e.city) AS n FROM events e":               "",
	"SELECT id, n FROM events JOIN (SELECT city, count(*) AS n FROM devices GROUP BY city) USING (city)": "",
	"WITH e AS MATERIALIZED (FROM events WHERE v > 1) SELECT id FROM (FROM e)":                           "",
	"WITH events AS (SELECT id + 1 AS id FROM events) FROM events":                                       "",

	"SELECT city, count(*) AS n FROM events GROUP BY city":                                     "GROUP BY or an aggregate",
	"SELECT max(id) AS n FROM events":                                                          "GROUP BY or an aggregate",
	"WITH c AS (SELECT id FROM events GROUP BY id) FROM c":                                     "GROUP BY or an aggregate",
	"PIVOT events ON kind IN (1, 2) USING sum(v) GROUP BY id":                                  "GROUP BY or an aggregate",
	"SELECT k, count(*) AS n FROM (SELECT [kind] AS l FROM events), unnest(l) u(k) GROUP BY k": "GROUP BY",
	"SELECT k FROM (SELECT [row_number() OVER ()] AS l FROM events), unnest(l) u(k)":           "window",
	"SELECT k FROM (SELECT [kind] AS l FROM events), unnest(l) u(k) LIMIT 1":                   "LIMIT",
	"SELECT k FROM events CROSS JOIN range(kind) r(k) RIGHT JOIN devices ON k = weight":        "lookup",
	"SELECT model, (SELECT max(id) FROM events WHERE v > weight) AS n FROM devices":            "aggregate",
	"SELECT model FROM devices WHERE EXISTS (FROM events WHERE v > weight)":                    "lookup",
	"SELECT id, k FROM events a, (SELECT id FROM events WHERE id > a.id) b(k)":                 "twice",
	"SELECT DISTINCT * FROM events":                                                            "DISTINCT",
	"SELECT DISTINCT ON (city) * FROM events ORDER BY city, id":                                "DISTINCT",
	"SELECT id, row_number() OVER () AS n FROM events":                                         "window",
	"FROM events QUALIFY rank() OVER (PARTITION BY city ORDER BY id) = 1":                      "window",
	"FROM events LIMIT 3":                                                                     "LIMIT",
	"FROM events OFFSET 3":                                                                    "LIMIT or OFFSET",
	"FROM events LIMIT 10%":                                                                   "LIMIT",
	"FROM events LIMIT (SELECT count(*) FROM cities)":                                         "LIMIT",
	"SELECT id FROM (FROM events ORDER BY id LIMIT 3)":                                        "LIMIT",
	"FROM events USING SAMPLE 10%":                                                            "sample",
	"FROM events TABLESAMPLE 5 ROWS":                                                          "sample",
	"SELECT a.id FROM events a JOIN events b ON a.id = b.kind":                                "twice",
	"SELECT id FROM events UNION ALL SELECT kind FROM events":                                 "twice",
	"SELECT id FROM events WHERE v > (SELECT avg(v) FROM events)":                             "twice",
	"SELECT id FROM events a WHERE NOT EXISTS (FROM events b WHERE b.kind = a.id)":            "twice",
	"WITH c AS MATERIALIZED (FROM events) SELECT id FROM c UNION ALL SELECT id FROM c":        "twice",
	"WITH c AS (FROM events) SELECT id FROM c WHERE id IN (SELECT DISTINCT kind FROM c)":      "twice",
	"SELECT id, model FROM devices LEFT JOIN events USING (device_id)":                        "unmatched rows of a lookup",
	"SELECT id, model FROM events RIGHT JOIN devices USING (device_id)":                       "unmatched rows of a lookup",
	"SELECT id, model FROM events FULL JOIN devices USING (device_id)":                        "unmatched rows of a lookup",
	"SELECT model FROM devices SEMI JOIN events USING (device_id)":                            "for each row of a lookup",
	"SELECT model FROM devices WHERE device_id NOT IN (SELECT device_id FROM events)":         "for each row of a lookup",
	"SELECT model, id FROM devices d ASOF JOIN events e ON d.weight >= e.v":                   "ASOF JOIN",
	"SELECT id, country FROM events POSITIONAL JOIN cities":                                   "POSITIONAL JOIN",
	"SELECT city FROM events UNION ALL SELECT city FROM cities":                               "UNION",
	"SELECT city FROM events UNION SELECT city FROM cities WHERE false":                       "UNION",
	"SELECT city FROM events EXCEPT ALL SELECT city FROM cities":                              "EXCEPT",
	"SELECT city FROM cities INTERSECT SELECT city FROM events":                               "INTERSECT",
	"SELECT id, random() AS r FROM events":                                                    "random()",
	"SELECT id, uuid() AS r FROM events":                                                      "uuid()",
	"SELECT city FROM cities UNION ALL SELECT city FROM events WHERE false":                   "UNION",
	"WITH RECURSIVE r AS (SELECT id FROM events UNION SELECT id // 2 FROM r) SELECT * FROM r": "cannot prove",
}

func TestWhichQueriesTreatEachRowAlone(t *testing.T) {
	testpart.Only(t, "guards", "platforms")
	w := events(t)
	for sql, want := range fedQueries {
		t.Run(sql, func(t *testing.T) {
			t.Parallel()
			d, err := w.analyse(t.Context(), sql, Options{Fed: []string{"events"}, Now: time.Unix(2e9, 0)})
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(d.NotByRow, want) || (want == "") != (d.NotByRow == "") {
				t.Fatalf("got the reason %q, want %q", d.NotByRow, want)
			}
			if want == "" && !strings.Contains(sql, "now()") { // the parts of the table stand for the jobs
				uses := []Use{{Name: "events", Columns: []string{"*"}}, {Name: "devices", Columns: []string{"*"}, Whole: true},
					{Name: "cities", Columns: []string{"*"}, Whole: true}}
				w.check(t, sql, &Division{Tables: uses, Query: sql, Result: d.Result})
			}
		})
	}
}

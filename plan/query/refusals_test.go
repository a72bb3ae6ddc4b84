package query

import (
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/internal/testpart"
)

// These queries need all rows in one task.
func TestQueriesForOneTask(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	w := events(t)
	for sql, want := range map[string]string{
		"SELECT count(*) AS n FROM (SELECT * FROM events LIMIT 10)":       "LIMIT needs all rows",
		"SELECT id, row_number() OVER (ORDER BY ts) AS n FROM events":     "a window without PARTITION BY needs all rows",
		"SELECT median(v) AS m FROM events":                               "median without GROUP BY needs all rows",
		"SELECT city, median(id) AS n FROM events GROUP BY ROLLUP (city)": "median without GROUP BY needs all rows",
		"SELECT id, random() AS r FROM events":                            "random() returns other values in each task",
		"SELECT id, uuid() AS r FROM events":                              "uuid() returns other values in each task",
		"SELECT id FROM events WHERE ts < now()":                          "now() returns other values in each task",
		"SELECT id FROM events USING SAMPLE 10%":                          "SAMPLE needs all rows",
		"WITH RECURSIVE r AS (SELECT 1 AS x UNION ALL SELECT x + 1 FROM r WHERE x < 5) SELECT x, id FROM r JOIN events ON id = x": "needs all rows",
		"SELECT d.model, e.id FROM devices d LEFT JOIN events e ON d.weight > e.v":                                                "",
		"SELECT id, v FROM events POSITIONAL JOIN cities":                                                                         "POSITIONAL JOIN needs all rows",
		"SELECT lower(city COLLATE nocase) AS c, count(DISTINCT id) AS n FROM events GROUP BY city COLLATE nocase":                "",
		"SELECT city COLLATE nocase AS c, count(*) AS n FROM events GROUP BY 1":                                                   "",
		"SELECT ts - TIMESTAMP '2026-01-01' AS i, count(*) AS n FROM events GROUP BY 1":                                           "",
		"SELECT id FROM events ORDER BY id LIMIT (SELECT count(*) FROM cities)":                                                   "LIMIT is an expression",
		"SELECT city FROM events ORDER BY city COLLATE nocase":                                                                    "ORDER BY has a collation",
		"SELECT 1 AS x": "the query reads no table",
		"SELECT city, v FROM events UNION ALL SELECT 'x', 1":                                       "would repeat rows",
		"SELECT city, kind FROM events WHERE kind = (SELECT kind FROM events ORDER BY id LIMIT 1)": "",
	} {
		t.Run(sql, func(t *testing.T) {
			t.Parallel()
			d, err := w.analyse(t.Context(), sql, Options{})
			if err != nil {
				t.Fatal(err)
			}
			if !strings.Contains(d.One, want) {
				t.Errorf("reason %q, want %q", d.One, want)
			}
			if !strings.Contains(sql, "random") && !strings.Contains(sql, "uuid") && !strings.Contains(sql, "SAMPLE") {
				w.check(t, sql, d)
			}
		})
	}
}

func TestMistakesInQueries(t *testing.T) {
	testpart.Only(t, "gate", "platforms")
	w := events(t)
	for sql, want := range map[string]string{
		"SELECT id,\n  citty FROM events":          `Referenced column "citty" not found in FROM clause!`,
		"SELECT id,\n  city FROM event":            "(line 2, column 13)",
		"SELECT id FROM events WHERE":              `syntax error at or near "WHERE" (line 1, column 23)`,
		"SELECT id FROM events; SELECT 2":          "the query has 2 statements instead of one SELECT",
		"":                                         "the query has 0 statements instead of one SELECT",
		"DROP TABLE events":                        "the query is not a SELECT statement",
		"COPY events TO 'x'":                       "the query is not a SELECT statement",
		"SELECT * FROM read_parquet('/nowhere/x')": "Permission Error: Cannot access file",
		"PIVOT events ON kind USING sum(v)":        "ON year IN (2025, 2026)",
		"FROM (PIVOT events ON kind USING sum(v))": "ON year IN (2025, 2026)",
		"SET threads=1; SELECT id FROM events":     "the query is not a SELECT statement",
		"SELECT id FROM events WHERE id = ?":       "parameter",
		"SELECT rowid FROM events":                 "use row_number() OVER ()",
	} {
		if _, err := w.analyse(t.Context(), sql, Options{}); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: error %v, want %q", sql, err, want)
		}
	}
}

func TestDecisionsOfTheUser(t *testing.T) {
	testpart.Only(t, "slow", "platforms")
	w := events(t)
	for _, test := range []struct {
		sql     string
		options Options
		key     string // of events
		want    string // the error
	}{
		{"SELECT city, kind, count(*) AS n FROM events GROUP BY ALL", Options{By: []string{"kind"}}, "kind", ""},
		{"SELECT city, kind, count(*) AS n FROM events GROUP BY ALL", Options{By: []string{"CITY"}}, "city", ""},
		{"SELECT city, median(id) AS n FROM events GROUP BY ALL", Options{By: []string{"kind"}}, "",
			"cannot be divided by kind: GROUP BY city does not contain the key"},
		{"SELECT city, count(*) AS n FROM events GROUP BY ALL", Options{By: []string{"country"}}, "",
			"the key country is not a column"},
		{"SELECT id, model FROM events e JOIN devices d USING (device_id)", Options{Whole: []string{"devices"}}, "", ""},
		{"SELECT id, model FROM events e JOIN devices d USING (device_id)", Options{By: []string{"devices.device_id"}},
			"device_id", ""},
		{"SELECT id, model FROM events e RIGHT JOIN devices d USING (device_id)",
			Options{By: []string{"kind"}, Whole: []string{"devices"}}, "", "cannot be divided by kind: RIGHT JOIN would repeat"},
		{"SELECT id FROM events", Options{Whole: []string{"event"}}, "", "there is no table with this name"},
		{"SELECT id FROM events WHERE ts < now() - INTERVAL 1 DAY",
			Options{Now: time.Date(2026, 1, 3, 12, 0, 0, 0, time.UTC)}, "", ""},
	} {
		d, err := w.analyse(t.Context(), test.sql, test.options)
		if test.want != "" {
			if err == nil || !strings.Contains(err.Error(), test.want) {
				t.Errorf("%s: error %v, want %q", test.sql, err, test.want)
			}
			continue
		}
		if err != nil {
			t.Errorf("%s: %v", test.sql, err)
			continue
		}
		if got := strings.Join(d.Tables[0].By, ","); got != test.key || d.One != "" {
			t.Errorf("%s: the key is %q, want %q; one task: %s", test.sql, got, test.key, d.One)
		}
		if test.options.Now.IsZero() {
			w.check(t, test.sql, d)
		}
	}
}

package filter_test

import (
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/filter"
)

func TestFixTimes(t *testing.T) {
	now := time.Date(2024, 4, 1, 1, 30, 5, 999, time.FixedZone("", 2*3600))
	for text, want := range map[string]string{
		"ts < now() - interval '30 days' and a = 1":      "ts < utc '2024-03-01 23:30:05' and a = 1",
		"ts<CURRENT_TIMESTAMP-INTERVAL 1 MONTH":          "ts<utc '2024-02-29 23:30:05'",
		"now() + interval '1 day 2 hours' > ts":          "utc '2024-04-02 01:30:05' > ts",
		"d between current_date-7 and current_date()":    "d between utc '2024-03-24 00:00:00' and utc '2024-03-31 00:00:00'",
		"d in (current_date - interval '1' year + 1)":    "d in (utc '2023-04-01 00:00:00')",
		"now = 'now()' and current_date = 1 and utc = 2": "now = 'now()' and current_date = 1 and utc = 2",
		"ts < now() - 30":                  "",
		"ts < now() - interval '30'":       "",
		"ts < now() - interval '1.5 days'": "",
		"ts < now() - interval '6 m'":      "",
		"ts < now() - interval 3000 years": "",
	} {
		got, err := filter.FixTimes(text, now)
		if got != want || (err != nil) != (want == "") {
			t.Errorf("%s: got %q and %v, want %q", text, got, err, want)
		}
		if _, err := filter.Parse(got); want != "" && err != nil {
			t.Errorf("a task cannot read %s: %v", got, err)
		}
	}
}

package textinfer

import (
	"strings"
	"testing"

	"github.com/sluice-engine/sluice/model"
)

func TestOptionsForTimes(t *testing.T) {
	for values, want := range map[string]string{
		"1700000000|0":                      "--type ts=timestamp:s",
		"1700000000000|NA":                  "--type ts=timestamp:ms --csv-null NA",
		"2024-03-07":                        "--type ts=date",
		"3/7/2024|11/25/2024":               "--type ts=date --date-format 'M/d/yyyy'",
		"3/7/2024":                          "--type ts=date --date-format 'd/M/yyyy' (day first) or 'M/d/yyyy' (month first)",
		"12/25/98":                          "--type ts=date --date-format 'M/d/RR'",
		"May 1 2024|June 2 2024":            "--type ts=date --date-format '%B %d %Y'",
		"3/25/2024 0:00|3/25/2024":          "--type ts=timestamp_ntz --timestamp-format 'M/d/yyyy[ H:mm[:ss]]'",
		"2024-03-07 10:00:00 EST":           "", // the zone would be lost
		"45358|45359":                       "", // days of a spreadsheet
		"2024-03-07|the day after tomorrow": "",
	} {
		c := TimeColumn{Name: "ts", Format: model.FormatParquet}
		if got := c.Options(strings.Split(values, "|")); got != want {
			t.Errorf("%s: got %q, want %q", values, got, want)
		}
	}
}

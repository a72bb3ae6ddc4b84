package delta

import (
	"bytes"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/sluice-engine/sluice/dataset/table"
)

func valueOf(t *testing.T, kind, text string) table.Value {
	t.Helper()
	of, _ := primitiveType(kind)
	v, ok := parseValue(of, text)
	if !ok {
		t.Fatalf("expected %q to be a value of %s", text, kind)
	}
	return v
}

func TestPartitionValues(t *testing.T) {
	for _, c := range []struct{ kind, text, want string }{ // want is "" for a text that is no value
		{"byte", "-128", "-128"}, {"byte", "128", ""}, {"short", "32767", "32767"}, {"integer", "2147483648", ""},
		{"long", "-9223372036854775808", "-9223372036854775808"}, {"boolean", "True", "true"}, {"boolean", "1", ""},
		{"float", "0.1", "0.1"}, {"double", "1.0E10", "10000000000"}, {"double", "-Infinity", "-Infinity"},
		{"double", "NaN", "NaN"}, {"decimal(10,8)", "1E-8", "0.00000001"}, {"decimal(5,2)", "-1.28", "-1.28"},
		{"decimal(5,2)", "1.28", "1.28"}, {"decimal(5,2)", "-1.29", "-1.29"}, {"decimal(5,2)", "1.001", ""},
		{"decimal(5,2)", "1000", ""}, {"decimal(38,0)", "-99999999999999999999999999999999999999", "-99999999999999999999999999999999999999"},
		{"date", "1969-12-31", "1969-12-31"}, {"date", "+10000-01-01", "+10000-01-01"}, {"date", "2025-02-29", ""},
		{"timestamp", "2026-01-02 03:04:05", "2026-01-02T03:04:05.000000Z"},
		{"timestamp", "1970-01-01T00:00:00.5+00:30", "1969-12-31T23:30:00.500000Z"},
		{"timestamp", "1970-01-01T00:00:00-00:30", "1970-01-01T00:30:00.000000Z"},
		{"timestamp_ntz", "1900-01-01", "1900-01-01 00:00:00.000000"},
	} {
		of, _ := primitiveType(c.kind)
		var got string
		if v, ok := parseValue(of, c.text); ok {
			got, _ = formatValue(of, v)
		}
		if got != c.want {
			t.Errorf("%s %q: expected %q, got %q", c.kind, c.text, c.want, got)
		}
	}
}

func TestBoundsOfOtherWritersAreTrue(t *testing.T) {
	f := newFixture(t, plainProtocol, metadataOf("", "", column("at", "timestamp"), column("x", "double"),
		column("s", structOf(column("text", "string"))), column("big", "decimal(30,0)"),
		column("wide", "double", `"delta.typeChanges":[{"fromType":"float","toType":"double"}]`)),
		addOf("a", `"stats":`+quoted(`{"numRecords":5,"nullCount":{"s":{"text":2}},
			"minValues":{"at":"2026-01-01T00:00:00.000Z","x":1.5,"s":{"text":""},"big":1,"wide":0.1},
			"maxValues":{"at":"2026-01-01T00:00:00.123Z","x":"NaN","s":{"text":"ab\ufffd"},"big":1.2345678901234568e20,"wide":0.1}}`)))
	stats := f.read(table.ReadOptions{StatsOf: []string{"at", "x", "s", "big", "wide", "missing"}}).Files[0].Stats
	if len(stats) != 5 {
		t.Fatalf("expected statistics of 5 leaves, got %+v", stats)
	}
	at, x := stats[0], stats[1]
	text := stats[2]
	big, wide := stats[3], stats[4]
	for fact, holds := range map[string]bool{
		"a time has its microseconds":   bytes.Equal(at.Upper, valueOf(t, "timestamp", "2026-01-01 00:00:00.123999")),
		"a float may have NaN":          x.Upper == nil && x.NaNs == unknown && floatOf(x.Lower) == 1.5,
		"a cut text has all characters": string(text.Upper) > "ab\U0010FFFFz" && text.Lower != nil && text.Nulls == 2,
		"a rounded decimal is no bound": big.Upper == nil && big.Lower != nil,
		"a short float is no bound":     wide.Upper == nil && wide.Lower == nil,
	} {
		if !holds {
			t.Errorf("expected that %s, got %+v", fact, stats)
		}
	}
}

func TestStatisticsOfNewFiles(t *testing.T) {
	mapped := func(name, kind, id string) string {
		return column(name, kind, `"delta.columnMapping.id":`+id, `"delta.columnMapping.physicalName":"c`+id+`"`)
	}
	columns := []string{mapped("k", "string", "9"), mapped("price", "decimal(38,2)", "1"), mapped("x", "double", "2"),
		mapped("s", structOf(mapped("at", "timestamp", "4"), mapped("a.b", "date", "5")), "3"), mapped("last", "long", "6")}
	stats := []table.Stats{
		{ID: 1, Lower: valueOf(t, "decimal(38,2)", "-0.05"), Upper: valueOf(t, "decimal(38,2)", "123456789012345678901.23")},
		{ID: 2, Nulls: 1, NaNs: 1, Lower: valueOf(t, "double", "1"), Upper: valueOf(t, "double", "2")},
		{ID: 4, Lower: valueOf(t, "timestamp", "1969-12-31 23:59:59.9995"), Upper: valueOf(t, "timestamp", "2026-01-01 00:00:00.0001")},
		{ID: 5, Lower: valueOf(t, "date", "0001-01-01"), Upper: valueOf(t, "date", "+10000-01-01")},
		{ID: 6, Lower: valueOf(t, "long", "1"), Upper: valueOf(t, "long", "9007199254740993")},
	}
	for property, want := range map[string]string{
		`"delta.dataSkippingNumIndexedCols":"3"`: `{"numRecords":10,"minValues":{"c1":-0.05,"c3":{"c4":"1969-12-31T23:59:59.999Z"}},` +
			`"maxValues":{"c1":123456789012345678901.23,"c3":{"c4":"2026-01-01T00:00:00.001Z"}},"nullCount":{"c1":0,"c2":1,"c3":{"c4":0}}}`,
		"\"delta.dataSkippingStatsColumns\":\"LAST, s.`a.b`\"": `{"numRecords":10,"minValues":{"c3":{"c5":"0001-01-01"},"c6":1},` +
			`"maxValues":{"c6":9007199254740993},"nullCount":{"c3":{"c5":0},"c6":0}}`,
	} {
		f := newFixture(t, `{"protocol":{"minReaderVersion":2,"minWriterVersion":5}}`,
			metadataOf(`"k"`, property+`,"delta.columnMapping.mode":"name"`, columns...))
		c := f.change(table.Append, []byte("v"))
		c.Added[0].Stats = stats
		if notes := f.apply(c).Notes; (len(notes) == 1) != strings.Contains(want, `"c2"`) {
			t.Errorf("with %s got the notes %q, want one if the column with NaN has statistics", property, notes)
		}
		a := f.actionsOf(1)[1].Add
		if a.Stats != want || a.Partition.get("c9") != "v" {
			t.Errorf("with %s expected the partition c9=v and\n%s, got %v and\n%s", property, want, a.Partition, a.Stats)
		}
	}
}

func TestProperties(t *testing.T) {
	for text, want := range map[string]time.Duration{"": defaultRetention, "interval 1 week 2 days": 9 * 24 * time.Hour,
		"0 HOURS": 0, "interval 1 month": -1, "7": -1} {
		got, err := texts{retentionProperty: &text}.retention()
		if err != nil {
			got = -1
		}
		if got != want {
			t.Errorf("expected the retention %v for %q, got %v", want, text, got)
		}
	}
	for text, want := range map[string]int64{"104857600": 100 << 20, "100mb": 100 << 20, "1G": 1 << 30, "large": 0} {
		if got := (texts{targetSizeProperty: &text}).targetBytes(); got != want {
			t.Errorf("expected %d bytes for %q, got %d", want, text, got)
		}
	}
	want := [][]string{{"a"}, {"b", "c, `d"}}
	if got := columnPaths("a, b.`c, ``d`"); !slices.EqualFunc(got, want, slices.Equal) {
		t.Errorf("expected the columns %q, got %q", want, got)
	}
}

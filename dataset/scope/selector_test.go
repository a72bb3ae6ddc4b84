package scope

import (
	"strconv"
	"strings"
	"testing"

	"github.com/apache/arrow-go/v18/parquet/schema"

	"github.com/sluice-engine/sluice/dataset/hive"
)

func TestAConditionSelectsWholeDirectories(t *testing.T) {
	var fields schema.FieldList
	for _, c := range [][2]string{{"shop", "string"}, {"n", "int"}, {"d", "date"}, {"year(ts)", "int"},
		{"hour(ts)", "string"}, {"month(d)", "date"}} {
		fields = append(fields, schema.MustPrimitive(hive.Node(c[0], c[1])))
	}
	rows := schema.NewSchema(schema.MustGroup(schema.NewGroupNode("rows", fields[0].RepetitionType(), fields, -1)))
	const null = hive.DefaultPartition
	for _, c := range []struct{ by, where, dir, want string }{
		{"n", "n = 1", "n=01", "true"},
		{"n", "n = 1", "N=1.0/more", "true"},
		{"n", "n = 1", "_temporary/n=1", "false"},
		{"n", "n <> 1", "n=" + null, "false"},
		{"n", "n is null", ".", "false"},
		{"n", "n = 1", "n=x", "the partition n=x"},
		{"shop", "shop = 'a b'", "shop=a%20b", "true"},
		{"shop", "shop is null", "shop=" + null, "null or an empty text"},
		{"shop", "shop is null or shop = ''", "shop=" + null, "true"},
		{"month(d)", "d between '2024-02-01' and '2024-02-29'", "d_month=2024-02-01", "true"},
		{"month(d)", "d between '2024-02-01' and '2024-02-28'", "d_month=2024-02-01", "a part of the rows"},
		{"month(d)", "not d < '1969-12-01'", "d_month=1969-11-01", "false"},
		{"month(d)", "d is null", "d_month=" + null, "true"},
		{"year(ts)", "ts < '2025-01-01'", "ts_year=2024", "true"},
		{"year(ts)", "ts <= '2025-01-01'", "ts_year=2025", "a part of the rows"},
		{"year(ts) hour(ts)", "ts >= '2024-05-01 13:00:00'", "ts_year=2024/ts_hour=2024-05-01-13", "true"},
		{"year(ts) hour(ts)", "ts >= '2024-05-01 13:00:00'", "ts_year=2024/ts_hour=2024-05-01-12", "false"},
		{"n year(ts)", "n = 1 or ts < '2024-06-01'", "n=1/ts_year=2024", "true"},
		{"n year(ts)", "n = 1 or ts < '2024-06-01'", "n=" + null + "/ts_year=2024", "a part of the rows"},
	} {
		columns, err := OfDirectories(rows, strings.Fields(c.by), nil)
		if err != nil {
			t.Fatal(err)
		}
		condition, err := columns.WithEmptyAsNull([]string{"shop"}).Condition("replace_where", c.where)
		if err != nil {
			t.Fatal(err)
		}
		has, err := Of(condition)
		if err != nil {
			t.Fatal(err)
		}
		in, err := has(c.dir + "/file")
		got := strconv.FormatBool(in)
		if err != nil {
			got = err.Error()
		}
		if !strings.Contains(got, c.want) {
			t.Errorf("%s in %s: %s, want %s", c.where, c.dir, got, c.want)
		}
	}
}
